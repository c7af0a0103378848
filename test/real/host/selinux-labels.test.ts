// Observes and repairs SELinux labels with the real stat, chcon and matchpathcon. The kernel need not enforce them: a script stands in
// for getenforce, and the labels are plain extended attributes.

import { execFileSync, spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { expect } from "chai";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { declaredFilesSections } from "../../../src/control-plane/probe/files";
import { parseSections } from "../../../src/control-plane/probe/probe";
import { renderStep } from "../../../src/control-plane/text/step-command";
import { labelOf } from "../../../src/nodes/files/labels";
import { valueIn } from "../../../src/nodes/observation";
import { etcdPod, observed, seen } from "../../builders";
import { FileNode } from "../../nodes/probe/file-node";
import { skip } from "../../skip";

const matchpathcon = "/usr/sbin/matchpathcon";

describe("SELinux labels", function () {
  this.timeout(60_000);
  let node: FileNode;
  let path: string;
  const setType = (file: string, type: string) => spawnSync("chcon", [`system_u:object_r:${type}:s0`, file]).status;
  const typeOf = (file: string) => execFileSync("stat", ["-c", "%C", file], { encoding: "utf8" }).split(":")[2];
  const standIn = (tool: string, script: string) => node.write(`tools/${tool}`, `#!/bin/sh\n${script}\n`, 0o755);

  beforeEach(function () {
    if (spawnSync(matchpathcon).error !== undefined) skip(this, "matchpathcon is not installed");
    node = new FileNode();
    path = node.write("etc/app.yaml");
    if (setType(path, "etc_t") !== 0) skip(this, "cannot set a label: needs root and extended attributes");
    const contexts = node.write("file_contexts", `${node.root}(/.*)? system_u:object_r:etc_t:s0\n`);
    standIn("matchpathcon", `exec ${matchpathcon} -f ${contexts} "$@"`);
    standIn("getenforce", "echo Enforcing");
  });
  afterEach(() => node?.remove());

  function plan(entry: object = {}, staticPods = {}) {
    const plain = node.declare({ [path]: { kind: "configuration", content: "a: 1\n", ...entry } });
    const controlPlane = { ...plain, nodes: { "cp-0": { ...plain.nodes["cp-0"], staticPods } } };
    const output = node.run(declaredFilesSections(controlPlane, "cp-0")[0]);
    const { files } = parseSections(controlPlane, "cp-0", new Map([["files", output]]));
    const live = observed("cp-0", Object.values(staticPods), { files, services: seen([]), etcdData: undefined });
    return { ...planControlPlane(controlPlane, [live]), file: valueIn(files).files.find((own) => own.path === path) };
  }

  /** Runs the steps for files, and returns their kinds. */
  function repair(...declared: Parameters<typeof plan>): readonly string[] {
    const steps = plan(...declared).steps.filter((step) => "path" in step);
    for (const step of steps) expect(node.run({ text: renderStep(step) })).to.include({ exitCode: 0, stderr: "" });
    return steps.map(({ kind }) => kind);
  }

  it("are captured as the policy's, or as the type that a site has set", () => {
    expect(labelOf(plan().file)).to.equal("default");
    setType(path, "bin_t");
    expect(labelOf(plan().file)).to.equal("bin_t");
    expect(plan({ label: "bin_t" }).drifts).to.deep.equal([]);
  });

  it("are repaired by the attributes step", () => {
    for (const [entry, wrong, right] of [
      [{}, "user_tmp_t", "etc_t"],
      [{ label: "default" }, "bin_t", "etc_t"],
      [{ label: "bin_t" }, "etc_t", "bin_t"],
    ] as const) {
      setType(path, wrong);
      expect(repair(entry)).to.deep.equal(["setFileAttributes"]);
      expect([typeOf(path), plan(entry).drifts]).to.deep.equal([right, []]);
    }
  });

  it("are repaired on a manifest", () => {
    const manifest = node.write("manifests/etcd.yaml");
    setType(manifest, "admin_home_t");
    repair({}, { etcd: etcdPod() });
    expect(typeOf(manifest)).to.equal("etc_t");
  });

  it("are right after a write", () => {
    node.write("etc/app.yaml", "a: 2\n");
    setType(path, "bin_t");
    expect([repair({ label: "bin_t" }), typeOf(path)]).to.deep.equal([["writeFile"], "bin_t"]);
    node.write("etc/app.yaml", "a: 2\n");
    expect([repair({ label: "default" }), typeOf(path)]).to.deep.equal([["writeFile"], "etc_t"]);
    rmSync(path);
    // The labels of other files show that SELinux is on.
    node.write("manifests/other.yaml");
    // With SELinux, a new file has the label of its directory, which `chcon -t` needs.
    standIn("chcon", '/usr/bin/chcon system_u:object_r:etc_t:s0 new; exec /usr/bin/chcon "$@"');
    expect([repair({ label: "bin_t" }), typeOf(path)]).to.deep.equal([["writeFile"], "bin_t"]);
  });

  it("are only noted without a declared label if they may be deliberate", () => {
    setType(path, "bin_t");
    const { drifts, notes } = plan();
    expect([drifts, notes.map(({ kind }) => kind)]).to.deep.equal([[], ["file-label-undeclared"]]);
  });

  it("are unknown if the policy cannot be read, and are not read if SELinux is off", () => {
    standIn("matchpathcon", `exec ${matchpathcon} -f ${node.path("none")} "$@"`);
    expect(plan().blockers.map(({ reason }) => reason)).to.deep.equal(["observation-unknown"]);
    standIn("getenforce", "echo Disabled");
    setType(path, "user_tmp_t");
    expect(plan({ label: "bin_t" })).to.deep.include({ drifts: [], blockers: [] });
  });
});
