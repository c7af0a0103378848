// No digest of a file that may hold a credential is stored or printed in plain text: it would confirm a guessed password.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { configurationDigest } from "../../../src/control-plane/plan/files/loaded";
import { mapValues } from "../../../src/core/json";
import { sha256Of } from "../../../src/nodes/files/record";
import { arrangeTree } from "../../../src/nodes/files/tree/arrange";
import { emptyTree, filesOf } from "../../../src/nodes/files/tree/tree";
import { applyEdits, treeEdits } from "../../../src/project/node-files/edits";
import { runResult } from "../../../src/reports/run-result";
import { bundleFiles } from "../../../src/runs/doctor/bundle";
import { runbookEntry } from "../../../src/runs/record/control-plane";
import { controlPlanePodPath, planSecrets, shownSecrets } from "../../../src/runs/record/plan-secrets";
import { markKnownSecrets } from "../../../src/runs/state/known-secrets";
import { unwrapProperties, withRecordedDigests, wrapSecrets } from "../../../src/runs/state/property-value";
import { observeNode, openWorldFile } from "../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../src/simulator/kubeadm-files";
import { secretSignature, signatureKey } from "../../../src/wire/signatures";
import { FileCluster } from "../../control-plane/converge/file-cluster";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";

const { kubeletConfiguration: config, runtimeConfiguration: runtime } = kubeadmPaths;
const names = ["cp-0", "cp-1", "cp-2"];
const nodes = names.map((name, index) => ({ name, values: { address: `10.0.0.1${index + 1}` }, sharesCommon: true }));
const tokens = "/etc/kubernetes/known_tokens.csv";
const [first, second] = ["hunter22,kim,1\n", "hunter23,kim,1\n"];
const tokenEntry = { kind: "key", fingerprint: `sha256:${sha256Of(first)}`, pods: ["kube-apiserver"] } as const;
const observe = ({ world, controlPlane }: FileCluster) => [observeNode(world, "cp-0", controlPlane)];

describe("the digest of a file that may hold a credential", function () {
  this.timeout(300_000);
  const runbookOf = (cluster: FileCluster, secrets = planSecrets(controlPlanePodPath, () => false)) =>
    runbookEntry("ControlPlane", cluster.controlPlane, cluster.preview(), secrets, observe(cluster)).text;

  it("is in a runbook only with --show-secrets, if only the live file has the password", () => {
    const cluster = new FileCluster(1);
    cluster.suffer([{ kind: "file-edited", node: "cp-0", path: runtime, from: "oom_score = 0", to: 'password = "x"' }]);
    const digest = sha256Of(cluster.accepting().texts(runtime)[0]);
    expect(runbookOf(cluster)).to.contain("--show-secrets").and.not.to.contain(digest);
    expect(runbookOf(cluster, shownSecrets)).to.contain(digest);
  });

  it("is not in the runbook step of another file, whose record covers it", () => {
    const cluster = new FileCluster(1).applied().edit(config, "110", "20");
    const digest = () => configurationDigest(cluster.controlPlane.nodes["cp-0"]);
    expect(runbookOf(cluster)).to.contain(digest());
    cluster.declare(runtime, ({ content }) => ({ content: `${content}# password = "hunter22"\n` }));
    expect(runbookOf(cluster)).not.to.contain(digest());
  });

  it("is not recorded if the password is in a comment that the declaration lacks", async () => {
    const cluster = new FileCluster(1);
    cluster.suffer([{ kind: "file-edited", node: "cp-0", path: runtime, from: "\n", to: "\n# password = hunter22\n" }]);
    await cluster.repair();
    const applied = cluster.recorded.lastApplied["cp-0"];
    expect(applied[runtime]).to.have.property("declared");
    expect(applied[runtime]).not.to.have.property("live");
    expect(applied[config]).to.have.property("live");
  });

  it("stays encrypted in the state after the declared file has lost its password", () => {
    const secret = (value) => ({ [signatureKey]: secretSignature, value });
    const outputs = (entry) => ({ lastApplied: { "cp-1": { [runtime]: entry } } });
    const entry = { declared: "0123456789abcdef", settings: "0a1b2c,3d4e5f", former: "6a7b8c,9d0e1f 2a3b4c" };
    const known = withRecordedDigests(unwrapProperties({}), unwrapProperties(outputs(mapValues(entry, secret))));
    const later = { ...entry, former: "5d6e7f 6a7b8c,9d0e1f" };
    expect(wrapSecrets(outputs(later), known)).to.deep.equal(outputs(mapValues(later, secret)));
  });

  it("is not in a support bundle, as part of a change's record", () => {
    const [seen] = observe(new FileCluster(1));
    const record = { path: config, state: "pending", restart: [], worked: [], writtenAtSeconds: 1 };
    seen.files.value.records = [{ ...record, digest: "feedfeed", manifests: { a: { digest: "feedbeef" } } }];
    const result = runResult({ command: "doctor", about: "cp-0", verdict: "", exitCode: 0 });
    expect(JSON.stringify(bundleFiles(result, [seen], { isAnonymous: false }))).not.to.match(/feedfeed|feedbeef/);
  });

  it("is a secret as a token file's fingerprint, in a project and in a program", () => {
    const tree = arrangeTree({ "cp-0": { [tokens]: tokenEntry } }, [nodes[0]], emptyTree);
    expect(JSON.stringify(tree.index)).not.to.contain(sha256Of(first));
    expect(tree.secrets).to.deep.equal(Object.keys(tree.contents));
    expect(filesOf(tree, nodes[0])).to.deep.equal({ [tokens]: tokenEntry });
    const marked = markKnownSecrets({ a: tokenEntry, b: { ...tokenEntry, contains: "certificate" } });
    expect(unwrapProperties(marked).secretPaths).to.deep.equal(["a.fingerprint"]);
  });

  it("reaches no file and no output while a token file is restored, rolled back and rotated", async () => {
    const site = createSimulatedControlPlane("prod");
    const { project } = site;
    const place = (name: string) => path.join(project.folder, "stacks", name);
    const outputs: string[] = [];
    const run = async (exitCode: number, ...words: string[]) => {
      outputs.push(expectExit(await project.run(...words, "-s", "prod"), exitCode));
      return outputs.at(-1);
    };
    const write = (node: string, text: string) =>
      site.inject(
        { kind: "file-written", node, path: tokens, text },
        { kind: "reader-restarted", node, reader: "kube-apiserver" },
      );
    try {
      await openWorldFile(site.world).change((world) => ({ world: withKubeadmFiles(world), result: undefined }));
      for (const node of names) await write(node, first);
      const declared = declareKubeadmFiles(etcdDeclaration()).nodes;
      const tree = arrangeTree(
        mapValues(declared, ({ files }) => ({ ...files, [tokens]: tokenEntry })),
        nodes,
        emptyTree,
      );
      applyEdits(treeEdits(place("files"), emptyTree, tree));
      fs.appendFileSync(place("Pulumi.prod.yaml"), "  quorate:files: files\n");
      await project.initStack("prod");
      expect(await run(1, "preview")).to.contain(`the fingerprint of ${tokens} is not in quorate:secretFiles`);
      await run(
        0,
        "config",
        "set",
        "--secret",
        "--path",
        `quorate:secretFiles["common${tokens}"]`,
        tokenEntry.fingerprint,
      );
      await run(0, "up", "--yes");

      await site.inject({ kind: "file-removed", node: "cp-0", path: tokens });
      await run(0, "runbook");
      await run(0, "up", "--yes");
      await write("cp-1", second);
      const [, consent] = /--accept ([\w-]+)/.exec(await run(3, "up", "--yes"));
      await run(0, "config", "set", "quorate:accept", JSON.stringify([consent]));
      await run(0, "up", "--yes");
      const newest = (await run(0, "history"))
        .match(/\d{8}T\d{6}Z\S*/g)
        .sort()
        .at(-1);
      expect(await run(3, "undo", newest, "--yes")).to.contain("key material");
      await write("cp-2", second);
      await run(0, "capture", "--update", "--yes");
      await run(0, "up", "--yes");

      const stored = fs
        .readdirSync(project.folder, { recursive: true, withFileTypes: true })
        .filter(
          (entry) => entry.isFile() && !/node_modules|\/dist|world\.json/.test(path.join(entry.parentPath, entry.name)),
        )
        .map((entry) => fs.readFileSync(path.join(entry.parentPath, entry.name), "utf8"));
      expect(stored.join()).to.contain("lastApplied").and.contain(`Write ${tokens}`);
      const digests = [first, second].map((text) => sha256Of(text).slice(0, 16));
      expect([...stored, ...outputs].filter((text) => digests.some((digest) => text.includes(digest)))).to.deep.equal(
        [],
      );
    } finally {
      project.remove();
    }
  });
});
