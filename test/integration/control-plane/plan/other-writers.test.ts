// Files that another program writes too: the evidence that the real probe collects, and what `up` does with it.

import { expect } from "chai";
import { noteHostsTemplate } from "../../../../src/control-plane/plan/changes/other-writers";
import { declaredFilesSections } from "../../../../src/control-plane/probe/files";
import { parseSections } from "../../../../src/control-plane/probe/probe";
import { arrangeTree } from "../../../../src/nodes/files/tree/arrange";
import { emptyTree, filesOf } from "../../../../src/nodes/files/tree/tree";
import { valueIn } from "../../../../src/nodes/observation";
import { diskOf, fileAt, putFile, textContent, withFile } from "../../../../src/nodes/world/disk";
import { observed } from "../../../builders";
import { FileCluster } from "../../../control-plane/converge/file-cluster";
import { FileNode } from "../../../nodes/probe/file-node";
import { skip } from "../../../skip";
import { expectWording } from "../../../wording";

describe("the evidence of another writer", () => {
  let node: FileNode;
  beforeEach(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    node = new FileNode();
  });
  afterEach(() => node?.remove());

  /** The node's directory stands in for the root of cloud-init's paths. */
  function probe(path: string, file: object, more = "") {
    const controlPlane = node.declare({ [path]: file });
    const [script] = declaredFilesSections(controlPlane, "cp-0");
    const output = node.run({ ...script, text: script.text.replace(/\/(etc|var\/lib)\/cloud/g, `${node.root}$&`) });
    const { files } = parseSections(
      controlPlane,
      "cp-0",
      new Map([["files", { ...output, stdout: more + output.stdout }]]),
    );
    return { file: valueIn(files).files[0], live: observed("cp-0", [], { files }), output };
  }

  const entry = { kind: "configuration", content: "a: 0\n", services: ["kubelet"] };

  it("is a file that again equals the copy that a step has archived", () => {
    const path = node.write("etc/a", "a: 1\n");
    const archive = (stamp: string, text: string) => {
      node.write(`archive/files${node.path("etc")}/${stamp}Z-a`, text);
      return probe(path, entry).file.changedBack?.isRepeated;
    };
    expect(archive("20200101T000000", "a: 1\n")).to.equal(false);
    expect(archive("20200102T000000", "a: 1\n")).to.equal(true);
    // After `undo`, the newest copy is the declared file.
    expect(archive("20200103T000000", "a: 0\n")).to.equal(undefined);
    // A step that was killed before it installed the new file.
    expect(archive("29990101T000000", "a: 1\n")).to.equal(undefined);
  });

  it("is a write between the start of a unit and that of its main process", () => {
    const path = node.write("etc/a");
    const script = node.write("prepare.sh");
    node.addUnit("kubelet", "/none", [
      `ExecStartPre={ path=/bin/bash ; argv[]=/bin/bash ${script} hunter2 ; ignore_errors=no }`,
      "ConditionTimestampMonotonic=5000000",
      "ExecMainStartTimestampMonotonic=15000000",
    ]);
    const written = probe(path, entry).file.changedAtSeconds;
    const startedAt = (offset: number, unit = "kubelet") =>
      `invoked ${written + offset} /run/systemd/units/invocation:${unit}.service\n`;
    const writerWith = (lines: string) => probe(path, entry, lines).file.writtenBy;
    expect(writerWith(startedAt(-5))).to.equal(`an ExecStartPre command of kubelet (${script})`);
    expect([startedAt(2), startedAt(-20), ""].map(writerWith)).to.deep.equal([undefined, undefined, undefined]);
    expect(probe(path, entry).output.stdout).not.to.include("hunter2");

    const boot = startedAt(-10, "systemd-journald") + startedAt(5);
    expect(writerWith(boot), "the first boot").to.equal(undefined);
    node.write(`archive/files${node.path("etc")}/20200101T000000Z-a`, "a: 2\n");
    expect(writerWith(boot)).to.equal("a program that runs at boot, before kubelet");
  });

  it("is cloud-init's manage_etc_hosts, until its template has the entries", () => {
    const path = node.write("hosts", "# /etc/cloud/templates/hosts.debian.tmpl\n10.0.0.1 api\n");
    const hosts = { kind: "shared", entries: { api: ["10.0.0.1"], "cp-0": ["127.0.1.1"] } };
    const notesAfter = (name: string, text: string) => {
      node.write(name, text);
      return noteHostsTemplate(probe(path, hosts).live, { [path]: hosts });
    };
    const template = "etc/cloud/templates/hosts.debian.tmpl";
    expect(notesAfter(template, "127.0.1.1 {{fqdn}} {{hostname}}\n")).to.deep.equal([]);
    const [found] = notesAfter("var/lib/cloud/instance/vendor-cloud-config.txt", "manage_etc_hosts: true\n");
    expectWording([found.cause, found.nextStep]);
    const userData = "var/lib/cloud/instance/cloud-config.txt";
    expect(notesAfter(userData, "manage_etc_hosts: localhost\n")).to.deep.equal([]);
    expect(notesAfter(userData, "manage_etc_hosts: template\n")).to.have.length(1);
    expect(notesAfter(template, "10.0.0.1 api\n")).to.deep.equal([]);
  });
});

describe("a file that another program writes", function () {
  this.timeout(60_000);
  const path = "/var/lib/kubelet/config.yaml";
  const writtenBy = "an ExecStartPre command of kubelet (/opt/prepare.sh)";
  const valid = (text: string) => `${text}containerLogMaxFiles: 9\n`;

  /** Changes the file on cp-0. By default, that was before its kubelet started. */
  function changed(edit: (text: string) => string, evidence: object = {}, isLoaded = true): FileCluster {
    const cluster = new FileCluster(1);
    const { text, changedAtSeconds } = fileAt(cluster.world, "cp-0", path);
    const world = putFile(cluster.world, "cp-0", path, { ...textContent(edit(text)), ...evidence });
    const file = diskOf(world, "cp-0").files[path];
    cluster.world = isLoaded ? withFile(world, "cp-0", { ...file, changedAtSeconds }) : world;
    return cluster;
  }

  it("is not reverted while it works, and the refusal names the writer [guard: revert-rewritten-file]", () => {
    const backs = [
      { afterSeconds: 900, isRepeated: true },
      { afterSeconds: 3, isRepeated: false },
    ];
    for (const evidence of [{ writtenBy }, ...backs.map((changedBack) => ({ changedBack }))]) {
      const { steps, blockers } = changed(valid, evidence).preview();
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason }) => reason)).to.deep.equal(["file-has-other-writer"]);
      expectWording(blockers[0].message);
    }
  });

  it("is repaired, with a note, if it is damaged or has changed back only once", async () => {
    const once = { changedBack: { afterSeconds: 900, isRepeated: false } };
    for (const cluster of [changed(() => "", { writtenBy }), changed(valid, once)]) {
      expect(cluster.preview().notes.map(({ kind }) => kind)).to.include("file-has-other-writer");
      expect(await cluster.repair()).to.include("cp-0 writeFile config.yaml");
    }
  });

  it("is no drift with `writtenBy`, also for a kubelet that is only stopped", async () => {
    const cluster = changed(valid).declare(path, () => ({ writtenBy }));
    const { drifts, notes } = cluster.preview();
    expect(drifts).to.deep.equal([]);
    expectWording(notes.filter(({ kind }) => kind === "file-has-other-writer").map(({ cause }) => cause));
    cluster.suffer([{ kind: "service-stopped", node: "cp-0", service: "kubelet" }]);
    expect(await cluster.repair()).not.to.include("cp-0 writeFile config.yaml");
  });

  it("is drift with `writtenBy` if it is invalid, or was changed after its reader started", async () => {
    for (const cluster of [changed(() => "a: [\n"), changed(valid, {}, false)])
      expect(await cluster.declare(path, () => ({ writtenBy })).repair()).to.include("cp-0 writeFile config.yaml");
  });

  it("loses `writtenBy` while its text in the project has an edit", () => {
    const node = { name: "cp-0", values: {}, sharesCommon: true };
    const files = { [path]: { kind: "configuration", content: "a: 1\n", writtenBy } };
    const tree = arrangeTree({ "cp-0": files }, [node], emptyTree);
    expect(filesOf(tree, node)).to.deep.equal(files);
    expect(filesOf({ ...tree, contents: { [`common${path}`]: "a: 2\n" } }, node)[path]).not.to.have.property(
      "writtenBy",
    );
  });
});
