// A stack's directory of node files, and the commands that edit it.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { updateFiles } from "../../../src/control-plane/capture/files";
import { mapValues } from "../../../src/core/json";
import type { DeclaredFiles } from "../../../src/nodes/files/declaration";
import { arrangeTree } from "../../../src/nodes/files/tree/arrange";
import { withMovedNode, withoutNodes } from "../../../src/nodes/files/tree/change-nodes";
import { isEntryAsCaptured, isTextAsCaptured } from "../../../src/nodes/files/tree/checksums";
import { emptyTree, filesOf, indexSchema } from "../../../src/nodes/files/tree/tree";
import { captureTree } from "../../../src/project/node-files/capture";
import { applyEdits, treeEdits } from "../../../src/project/node-files/edits";
import { injectFault, observeNode, openWorldFile } from "../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../src/simulator/kubeadm-files";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const nodeAt = (index: number, address = `10.0.0.1${index + 1}`) => ({
  name: `cp-${index}`,
  values: { address },
  sharesCommon: true,
});
const nodes = [0, 1, 2].map((index) => nodeAt(index));

describe("the file tree", () => {
  const filesOn = ({ name, values: { address } }: (typeof nodes)[number], first = "10.0.0.11"): DeclaredFiles => ({
    "/etc/flags": { kind: "configuration", content: `${name} ${address} {{name}} {{ .Go }} {{"{{"}} {{{x}}}\r\n` },
    "/etc/id": { kind: "configuration", content: `id=${name.at(-1)} server=${first}` },
    "/etc/hosts": { kind: "shared", entries: { api: [first] } },
    "/etc/a.crt": { kind: "issued", subject: "/CN=a", names: [`IP:${address}`] } as DeclaredFiles[string],
  });
  const tree = arrangeTree(Object.fromEntries(nodes.map((node) => [node.name, filesOn(node)])), nodes, emptyTree);

  it("shares what the nodes agree on, and gives each node its own bytes back", () => {
    expect(indexSchema.parse(tree.index)).to.deep.equal(tree.index);
    expect(tree.contents).to.have.keys("common/etc/flags", ...nodes.map(({ name }) => `nodes/${name}/etc/id`));
    for (const node of nodes) expect(filesOf(tree, node)).to.deep.equal(filesOn(node));
  });

  it("has a moved node's old address nowhere", () => {
    const moved = withMovedNode(tree, "cp-0", "10.0.0.11", "10.0.0.21");
    for (const node of [nodeAt(0, "10.0.0.21"), nodeAt(1)])
      expect(filesOf(moved, node)).to.deep.equal(filesOn(node, "10.0.0.21"));
  });

  it("remembers edits of entries and secrets across captures, without a plain checksum of the secret", () => {
    const node = nodeAt(0);
    const files = { ...filesOn(node), "/etc/a": { kind: "configuration", content: "password=hunter22" } };
    const again = (old: typeof tree) => arrangeTree({ "cp-0": filesOf(old, node) }, [node], old);
    const asCaptured = (own: typeof tree) => [
      ...["/etc/hosts", "/etc/a.crt", "/etc/id"].map((file) => isEntryAsCaptured(own, node, file)),
      isTextAsCaptured(own, node, "/etc/a", own.contents["common/etc/a"]),
    ];
    const own = again(arrangeTree({ "cp-0": files }, [node], emptyTree));
    expect(asCaptured(own)).not.to.include(false);
    expect(own.index.checksums).not.to.have.property("common/etc/a");
    expect(own.secrets).to.deep.equal(["common/etc/a", "common/etc/a (checksum)"]);
    own.index.common["/etc/hosts"].entries.api = ["10.0.0.99"];
    own.index.common["/etc/a.crt"].subject = "/CN=b";
    own.index.common["/etc/id"].absent = true;
    own.contents["common/etc/a"] += "3";
    expect(asCaptured(again(own))).not.to.include(true);
  });

  it("remembers an edited fingerprint across captures, and takes a key without a checksum for unedited", () => {
    const node = nodeAt(0);
    const own = arrangeTree(
      { "cp-0": { "/etc/key": { kind: "key", contains: "encryption", fingerprint: "sha256:a" } } },
      [node],
      emptyTree,
    );
    expect(isEntryAsCaptured(own, node, "/etc/key")).to.equal(true);
    own.index.common["/etc/key"].fingerprint = "sha256:b";
    const again = arrangeTree({ "cp-0": filesOf(own, node) }, [node], own);
    expect(isEntryAsCaptured(again, node, "/etc/key")).to.equal(false);
    expect(isEntryAsCaptured({ ...own, index: { ...own.index, checksums: {} } }, node, "/etc/key")).to.equal(true);
  });

  it("remembers an edit of a fingerprint that is a secret, and a capture keeps it", () => {
    const [node, file] = [nodeAt(0), kubeadmPaths.auditPolicy];
    const own = arrangeTree({ "cp-0": { [file]: { kind: "key", fingerprint: "sha256:a" } } }, [node], emptyTree);
    expect(own.secrets).to.deep.equal([`common${file}`, `common${file} (checksum)`]);
    const declared = declareKubeadmFiles(etcdDeclaration({}, 1));
    const seen = observeNode(withKubeadmFiles(kubeadmWorld(1)), "cp-0", declared);
    seen.certificates = { kind: "seen", value: { canSign: true, authorities: [], certificates: [] } };
    const captured = (stored: typeof tree) => {
      const withKey = mapValues(declared.nodes, (each) => ({ ...each, files: filesOf(stored, node) }));
      const origin = {
        isIgnored: () => false,
        isEntryEdited: () => !isEntryAsCaptured(stored, node, file),
        isAsCaptured: (_node, _path, text: string) => isTextAsCaptured(stored, node, file, text),
      };
      const { files } = updateFiles({ ...declared, nodes: withKey }, [seen], { backups: [] }, () => undefined, origin);
      return files["cp-0"][file].fingerprint;
    };
    expect(captured(own)).to.match(/^sha256:\w{64}$/);
    own.contents[`common${file}`] = "sha256:b";
    expect(captured(arrangeTree({ "cp-0": filesOf(own, node) }, [node], own))).to.equal("sha256:b");
  });

  it("forgets a retired node's hosts entry", () => {
    const rest = withoutNodes(tree, ["api"]);
    expect(filesOf(rest, nodeAt(1))["/etc/hosts"].entries).to.deep.equal({});
    expect(isEntryAsCaptured(rest, nodeAt(1), "/etc/hosts")).to.equal(true);
  });

  it("is captured without a file's password if there is no passphrase, or an empty one", async () => {
    const file = kubeadmPaths.runtimeConfiguration;
    const controlPlane = declareKubeadmFiles(etcdDeclaration({}, 1));
    const fault = { kind: "file-written", node: "cp-0", path: file, text: 'password = "hunter22"\n' } as const;
    const seen = observeNode(injectFault(withKubeadmFiles(kubeadmWorld(1)), fault), "cp-0", controlPlane);
    seen.files.value.search = {
      found: [{ path: file, role: "text", services: ["containerd"], pods: [] }],
      hostNames: [],
    };
    const searched = { controlPlane, observations: [seen], healthy: ["cp-0"] };
    for (const env of [{}, { PULUMI_CONFIG_PASSPHRASE: "" }]) {
      const captured = await captureTree(
        { cwd: __dirname, stack: "new" },
        searched,
        { nodes: { "cp-0": {} } },
        { env },
      );
      expect(JSON.stringify(captured))
        .to.contain("kind: packaged")
        .and.not.to.match(/hunter22|secretFiles/);
      expect(captured.skipped.join()).to.contain("PULUMI_CONFIG_PASSPHRASE");
    }
  });

  it("declares a token file's fingerprint only with a passphrase, also in a later update", async () => {
    const file = kubeadmPaths.auditPolicy;
    const declared = declareKubeadmFiles(etcdDeclaration({}, 1));
    const seen = observeNode(withKubeadmFiles(kubeadmWorld(1)), "cp-0", declared);
    const live = seen.files.value.files.find((own) => own.path === file);
    delete live.text;
    seen.files.value.search = { found: [{ path: file, role: "key", services: [], pods: [] }], hostNames: [] };
    const searched = { controlPlane: declared, observations: [seen], healthy: ["cp-0"] };
    const capture = async (env) =>
      JSON.stringify(await captureTree({ cwd: __dirname, stack: "new" }, searched, { nodes: { "cp-0": {} } }, { env }));
    expect(await capture({}))
      .to.contain("kind: packaged")
      .and.not.to.contain(live.sha256);
    expect(await capture({ PULUMI_CONFIG_PASSPHRASE: "a" }))
      .to.contain("secretFiles")
      .and.not.to.contain(live.sha256);

    const nodes = mapValues(declared.nodes, (own) => ({ ...own, files: { [file]: { kind: "packaged" } } }));
    const origin = { isIgnored: () => false, isEntryEdited: () => false, isAsCaptured: () => true };
    const { files } = updateFiles({ ...declared, nodes }, [seen], { backups: [] }, () => undefined, origin);
    expect(files["cp-0"][file]).to.include({ kind: "key", fingerprint: `sha256:${live.sha256}` });
  });

  it("gives no files to a new node, even under a retired name", () => {
    expect(filesOf(tree, nodeAt(3))).to.equal(undefined);
    expect(filesOf(withoutNodes(tree, ["cp-1"]), nodeAt(1))).to.equal(undefined);
  });
});

describe("a stack with files, on simulated nodes", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  const place = (name: string) => path.join(site.project.folder, "stacks", name);
  const read = (name: string) => fs.readFileSync(place(name), "utf8");
  const update = () => site.project.run("capture", "--update", "-s", "prod", "--yes");
  const { kubeletConfiguration: config, runtimeConfiguration: runtime } = kubeadmPaths;
  const change = (node: string, file: string, reader: string, from: string, to: string) =>
    site.inject({ kind: "file-edited", node, path: file, from, to }, { kind: "reader-restarted", node, reader });

  beforeEach(async () => {
    site = createSimulatedControlPlane("prod");
    await openWorldFile(site.world).change((world) => ({ world: withKubeadmFiles(world), result: undefined }));
    const files = mapValues(declareKubeadmFiles(etcdDeclaration()).nodes, (node) => node.files);
    applyEdits(treeEdits(place("files"), emptyTree, arrangeTree(files, nodes, emptyTree)));
    fs.appendFileSync(place("Pulumi.prod.yaml"), "  quorate:files: files\n");
    fs.appendFileSync(place("files/index.yaml"), "# Reviewed.\n");
    await site.project.initStack("prod");
  });
  afterEach(() => site.project.remove());

  it("adopts a change node by node, and keeps comments and an edit that no up has seen", async () => {
    await change("cp-0", config, "kubelet", "110", "20");
    fs.appendFileSync(place(`files/common${runtime}`), 'state = "/run/other"\n');
    const output = expectExit(await update(), 0);
    expect(output).to.contain("+ maxPods: 20").and.contain("not applied yet");
    expect(read(`files/nodes/cp-0${config}`)).to.contain("maxPods: 20");
    for (const node of ["cp-1", "cp-2"]) await change(node, config, "kubelet", "110", "20");
    await change("cp-1", runtime, "containerd", "oom_score = 0", "oom_score = 1");
    expect(expectExit(await update(), 2)).to.contain("both in the project and on the node");
    expect(fs.existsSync(place("files/nodes"))).to.equal(false);
    expect(read(`files/common${runtime}`)).to.contain("/run/other");
    expect(read("files/index.yaml")).to.contain("# Reviewed.");
  });

  it("warns of a text without an entry and of an unknown node, and refuses a misspelled placeholder", async () => {
    const preview = () => site.project.run("preview", "-s", "prod");
    expect(expectExit(await preview(), 0)).not.to.contain("warning");
    for (const name of ["extra.toml", "config.toml~"])
      fs.writeFileSync(place(`files/common/etc/containerd/${name}`), "");
    fs.writeFileSync(place("files/index.yaml"), read("files/index.yaml").replace("  cp-1:", "  cp1:"));
    expect(expectExit(await preview(), 0))
      .to.contain("extra.toml is not used")
      .and.to.contain("cp1 is not a declared node")
      .and.not.to.contain("config.toml~");
    fs.appendFileSync(place(`files/common${runtime}`), 'a = "{{adress}} {{other}}"\n');
    const { exitCode, output } = await preview();
    expect(exitCode).not.to.equal(0);
    expect(output).to.contain("did you mean {{address}}?").and.not.to.contain("{{other}}");
  });

  it("keeps an edited entry before the first up, and other nodes' texts without a passphrase", async () => {
    const index = read("files/index.yaml");
    fs.writeFileSync(place("files/index.yaml"), index.replace(`${config}:\n`, "$&    absent: true\n"));
    fs.writeFileSync(place("Pulumi.prod.yaml"), read("Pulumi.prod.yaml").replace(/^encryptionsalt:.*\n/m, ""));
    await change("cp-0", runtime, "containerd", "oom_score = 0", 'password = "hunter22"');
    expect(expectExit(await update(), 0))
      .to.contain("no passphrase")
      .and.not.to.contain("hunter22");
    expect(read("files/index.yaml")).to.contain(`${config}:\n    absent: true`);
    expect(fs.existsSync(place(`files/nodes/cp-0${runtime}`))).to.equal(false);
    expect(read(`files/nodes/cp-1${runtime}`)).to.contain("oom_score = 0");
  });

  it("warns of a password in plain text, and the printed command encrypts the file and keeps the edit", async () => {
    fs.appendFileSync(place(`files/common${runtime}`), 'password = "hunter22"\n');
    const text = read(`files/common${runtime}`);
    // Before the first `up`, an edit needs consent.
    const warned = expectExit(await site.project.preview(), 3);
    const [, command = ""] = /plain text in \S+config.toml; run `quorate (.*)`/.exec(warned) ?? [];
    expect(await site.project.succeed(...command.split(" "), "--yes")).to.contain("in 1 file were encrypted");
    expect(fs.existsSync(place(`files/common${runtime}`))).to.equal(false);
    const key = `quorate:secretFiles["common${runtime}"]`;
    expect(await site.project.succeed("config", "get", "-s", "prod", "--path", key)).to.contain(text);
    expect(expectExit(await update(), 0)).to.contain("not applied yet");
  });

  it("encrypts a file that gains a password, and replaces an address in it", async () => {
    await change("cp-0", runtime, "containerd", "oom_score = 0", 'password = "hunter22"\nmirror = "10.0.0.12"');
    expect(expectExit(await update(), 0)).not.to.contain("hunter22");
    expect(read("Pulumi.prod.yaml")).not.to.contain("hunter22");
    expect(fs.existsSync(place(`files/nodes/cp-0${runtime}`))).to.equal(false);
    expect(expectExit(await update(), 0)).to.contain("up to date");
    await site.project.succeed("readdress", "-s", "prod", "cp-1=10.0.0.22");
    const key = `quorate:secretFiles["nodes/cp-0${runtime}"]`;
    expect(await site.project.succeed("config", "get", "-s", "prod", "--path", key)).to.contain('"10.0.0.22"');
  });
});
