// A repair that is limited to some nodes only drops steps. It never runs a step whose prerequisite was dropped.

import { expect } from "chai";
import type { Plan } from "../../../../src/control-plane/control-plane-plan";
import { planControlPlane } from "../../../../src/control-plane/plan/propose/control-plane";
import { inScope } from "../../../../src/control-plane/plan/scope";
import { advance, type Fault, injectFault, observeNode } from "../../../../src/simulator";
import { rehearse } from "../../../../src/simulator/rehearsal/node-rehearsal";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import { scenarioSchema } from "../../../../src/simulator/scenario";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../../simulator/worlds";
import { expectWording } from "../../../wording";

const limitPlan = (plan: Plan, onlyNodes: readonly string[]) =>
  inScope(plan, { controlPlane: etcdDeclaration(), observations: [], onlyNodes });

/** Returns the full plan for three nodes with these faults, and the plan limited to `nodes`. */
function limited(faults: readonly Fault[], nodes: readonly string[]): { readonly full: Plan; readonly part: Plan } {
  const world = advance(faults.reduce(injectFault, kubeadmWorld()), 60);
  const observations = ["cp-0", "cp-1", "cp-2"].map((node) => observeNode(world, node, etcdDeclaration()));
  const full = planControlPlane(etcdDeclaration(), observations);
  return { full, part: limitPlan(full, nodes) };
}

const nodesOf = ({ steps }: Plan) => [...new Set(steps.map(({ node }) => node))].sort();

describe("a plan that is limited to some nodes", () => {
  it("has only their steps, and notes the skipped steps", () => {
    const { full, part } = limited([misspeltScheduler("cp-0"), misspeltScheduler("cp-1")], ["cp-1"]);
    expect([nodesOf(full), nodesOf(part)]).to.deep.equal([["cp-0", "cp-1"], ["cp-1"]]);
    expect(part.notes.at(-1)).to.include({ kind: "steps-left-out", where: "cp-0" });
    expectWording(part.notes.at(-1)?.cause);
    expect(limitPlan(full, [])).to.deep.equal(full);
  });

  it("skips every step that follows a skipped etcd step", () => {
    const damaged: Fault = { kind: "member-fault", node: "cp-0", fault: { kind: "etcd-data-damaged", node: "cp-0" } };
    const { full, part } = limited([damaged, misspeltScheduler("cp-1")], ["cp-1"]);
    const first = full.steps.findIndex(({ kind }) => kind.startsWith("etcd"));
    expect(first, full.steps.map(({ kind }) => kind).join()).to.be.greaterThan(-1);
    for (const step of part.steps) expect(full.steps.indexOf(step)).to.be.lessThan(first);
    expect(part.notes.at(-1)?.kind).to.equal("steps-left-out");
    expectWording(part.notes.at(-1)?.cause);
  });
});

describe("a plan for a node whose peer needs an etcd restart", () => {
  it("restarts no etcd member", () => {
    const path = ["metadata", "labels"];
    const edited = { kind: "manifest-set", node: "cp-1", fileName: "etcd.yaml", path, value: { x: "y" } } as const;
    const { full, part } = limited([edited], ["cp-0"]);
    expect(nodesOf(full)).to.include("cp-1");
    expect(part.steps).to.deep.equal([]);
  });
});

describe("the rehearsal of a repair that is limited to some nodes", function () {
  this.timeout(120_000);
  const harm = ["no-harm", "quorum-kept", "one-cluster", "writes-kept", "preserve-first"];
  const topology = { kind: "etcd", runner: "static-pod", members: 3, version: "3.5.21" };
  for (const kinds of [["disk-lost", "etcd-stopped"], ["etcd-data-damaged"]])
    for (const nodes of [["cp-2"], ["cp-0"]])
      it(`does no harm to etcd: ${kinds.join(", ")} on cp-2, limited to ${nodes}`, async () => {
        const faults = kinds.map((kind) => ({ at: "0s", fault: { kind, node: "cp-2" } }));
        const { subject, world } = setUpScenario(
          scenarioSchema.parse({ version: 1, name: "x", title: "x", topology, faults }),
        );
        const planner = subject.planner ?? planControlPlane;
        const { failures } = await rehearse(
          { ...subject, planner: (...given) => limitPlan(planner(...given), nodes) },
          world,
          { sample: { casesMax: 8, seed: "limited" } },
        );
        const broken = failures.flatMap(({ violations }) => violations.map(({ checker }) => checker));
        expect(broken.filter((checker) => harm.includes(checker))).to.deep.equal([]);
      });
});
