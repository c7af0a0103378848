// How a run handles a declared manifest that is already failing on a node after an earlier run.

import { expect } from "chai";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import { mapValues } from "../../../src/core/json";
import { advance, type Fault, injectFault, observeNode } from "../../../src/simulator";
import { appliedIn, kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";

const all = ["cp-0", "cp-1", "cp-2"];
const scheduler = { fileName: "kube-scheduler.yaml" };
const tampered = (node: string): Fault => ({
  kind: "manifest-edited",
  node,
  ...scheduler,
  from: "--leader-elect=true",
  to: "--leader-elect=false",
});
const withoutImage = (node: string): readonly Fault[] => [
  {
    kind: "image-missing",
    node,
    image: JSON.stringify(kubeadmDeclaration()).match(/[^"]+kube-scheduler:[^"]+/)?.[0] ?? "",
  },
  { kind: "power-lost", node },
  { kind: "power-back", node },
];

/** Returns the nodes with steps and the nodes that are refused. `misspeltOn` lists the nodes whose declaration has the typo. */
function outcome(faults: readonly Fault[], misspeltOn: readonly string[] = []) {
  const right = kubeadmDeclaration();
  const nodes = mapValues(right.nodes, (node, name) =>
    misspeltOn.includes(name)
      ? JSON.parse(JSON.stringify(node).replace('["kube-scheduler"', '["kube-schedulerrrr"'))
      : node,
  );
  const declared = controlPlaneSchema.parse({ ...right, nodes });
  const world = advance(faults.reduce(injectFault, kubeadmWorld()), 600);
  const observations = all.map((node) => observeNode(world, node, declared));
  const { steps, blockers } = planOnce({
    history: { ...noHistory, lastApplied: appliedIn(kubeadmWorld(), controlPlaneSchema.parse(right)) },
    controlPlane: declared,
    observations,
  });
  return {
    changed: [...new Set(steps.map(({ node }) => node))].sort(),
    held: blockers.filter(({ reason }) => reason === "manifest-unproven").map(({ where }) => where),
  };
}

describe("a declared manifest", () => {
  it("is written if it has not failed on any node", () => {
    expect(outcome([], all)).to.deep.equal({ changed: all, held: [] });
  });

  it("does not replace a running pod while it fails on one node and runs on none [guard: spread-unproven-manifest]", () => {
    expect(outcome([misspeltScheduler("cp-0")], all)).to.deep.equal({ changed: [], held: ["cp-1", "cp-2"] });
  });

  it("is not proven by a node that has a different manifest", () => {
    expect(outcome([misspeltScheduler("cp-0")], ["cp-0", "cp-1"])).to.deep.equal({ changed: [], held: ["cp-1"] });
  });

  it("is written although it fails on one node, if it runs on another", () => {
    expect(outcome([...withoutImage("cp-0"), tampered("cp-1")])).to.deep.equal({ changed: ["cp-1"], held: [] });
  });

  it("is written on a node where the pod is already down", () => {
    const faults = [...withoutImage("cp-0"), misspeltScheduler("cp-1"), tampered("cp-2")];
    expect(outcome(faults)).to.deep.equal({ changed: ["cp-1"], held: [] });
  });
});
