// What `up` and `doctor` repeat, and what they must not claim, in the middle of an outage.

import * as fs from "node:fs";
import { dirname } from "node:path";
import { expect } from "chai";
import { withoutPreviewed } from "../../../src/cli/engine/display/after-preview";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import { findStack } from "../../../src/engine/stack";
import { runResult } from "../../../src/reports/run-result";
import { advance, injectFault, memoryWorld, openWorldFile, simulatedNodes } from "../../../src/simulator";
import { pendingFileOf } from "../../../src/stack/pending-restore";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { OwnStack } from "../../stack/own-stack";

describe("in an outage", function () {
  this.timeout(120_000);
  let site: OwnStack;
  before(async () => {
    site = new OwnStack();
    await site.run(0, "stack init prod");
    await site.run(0, "up --yes --skip-preview");
  });
  after(() => site.remove());

  it("doctor mentions a restore that has not finished", async () => {
    const file = pendingFileOf(findStack({ cwd: site.cwd, env: site.env, stack: "prod" }));
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.writeFileSync(file, "{}");
    expect(await site.run(0, "doctor")).to.contain("`quorate restore` of this stack has not finished");
    fs.writeFileSync(file, JSON.stringify({ source: "the data on cp-1" }));
    expect(await site.run(0, "doctor")).to.contain("Its source is the data on cp-1.");
    fs.utimesSync(file, 86_400, 86_400);
    expect(await site.run(0, "doctor"))
      .to.contain("last ran at 1970-01-02T00:00:00.000Z. If the cluster has been repaired since then, do not resume it")
      .and.to.contain(`delete ${file}`);
    await site.run(0, "up --yes --skip-preview --node cp-0");
    expect(fs.existsSync(file), "after an up of one node").to.equal(true);
    expect(await site.run(0, "up --yes --skip-preview")).to.contain("`quorate up` does not resume it");
    expect(await site.run(0, "doctor")).to.not.contain("has not finished");
  });

  it("a refused up gives its next step once, with or without a preview", async () => {
    await openWorldFile(site.file("world.json")).change((world) => ({
      world: injectFault(world, { kind: "power-lost", node: "cp-0" }),
      result: undefined,
    }));
    for (const line of ["up --yes", "up --yes --skip-preview"])
      expect((await site.run(4, line)).match(/next: /g), line).to.have.length(1);
  });

  it("a refusal is not repeated because the revision rose, but is for another node", () => {
    const refused = (where: string, revision: number) => {
      const blocker = { reason: "etcd-forked", where, message: "forked", nextStep: `keep revision ${revision}` };
      return runResult({ command: "up", about: "prod", verdict: "", exitCode: 3, blockers: [blocker] });
    };
    expect(withoutPreviewed(refused("cp-0", 12), refused("cp-0", 9)).blockers).to.deep.equal([]);
    expect(withoutPreviewed(refused("cp-1", 9), refused("cp-0", 9)).blockers).to.have.length(1);
  });

  it("doctor does not call a declared etcd Pod undeclared when its manifest is gone", async () => {
    const controlPlane = etcdDeclaration();
    const removed = injectFault(kubeadmWorld(), { kind: "manifest-removed", node: "cp-0", fileName: "etcd.yaml" });
    const world = injectFault(advance(removed, 60), { kind: "etcd-data-lost", node: "cp-0", state: "empty" });
    const nodes = simulatedNodes(memoryWorld(world), { controlPlane });
    const seen = await Promise.all(Object.keys(controlPlane.nodes).map((node) => nodes.observe(node)));
    const kinds = (declared: typeof controlPlane) => findFaults(declared, seen).map(({ kind }) => kind);
    const withoutPods = Object.entries(controlPlane.nodes).map(([name, node]) => [name, { ...node, staticPods: {} }]);
    expect(kinds({ ...controlPlane, nodes: Object.fromEntries(withoutPods) })).to.include("etcd-pod-undeclared");
    expect(kinds(controlPlane)).to.not.be.empty.and.not.include("etcd-pod-undeclared");
  });
});
