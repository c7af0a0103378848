// Simulated kubeadm nodes come back with new addresses, and the stack is updated to match. Their etcd members are kept.

import { expect } from "chai";
import { isSettled, type Plan } from "../../../../src/control-plane/control-plane-plan";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { mapValues } from "../../../../src/core/json";
import { advance, type Fault, injectFault, memoryWorld, observeNode, type World } from "../../../../src/simulator";
import { trueCluster } from "../../../../src/simulator/checkers/truth";
import { declareMove } from "../../../../src/simulator/readdress";
import { planOf, runUp } from "../../../../src/simulator/rehearsal/subject";
import { etcdDeclaration, kubeadmWorld } from "../../../simulator/worlds";

const before = kubeadmWorld(3, "addresses");

function move(nodes: readonly string[], more: readonly Fault[] = [], start = before) {
  let world = start;
  const declared = etcdDeclaration({}, Object.keys(start.nodes).length);
  let controlPlane: ControlPlaneDeclaration = controlPlaneSchema.parse({ ...declared, certificates: {} });
  for (const node of nodes) {
    const from = world.nodes[node]?.address ?? "";
    const to = `${from}9`;
    world = injectFault(world, { kind: "address-changed", node, address: to });
    controlPlane = declareMove(controlPlane, node, from, to);
  }
  return { world: more.reduce(injectFault, world), subject: { controlPlane, lastRevision: 1000 } };
}

async function up({ world, subject }: ReturnType<typeof move>) {
  const holder = memoryWorld(world);
  const { result, violations } = await runUp(subject, holder, {});
  return { result, violations, world: holder.read() };
}

const idsIn = ({ etcd }: World) => (etcd && trueCluster(etcd))?.members.map(({ id }) => id).sort();

const expectInSync = (plan: Plan | undefined, world: World) => {
  expect(plan && [plan.drifts, plan.blockers, plan.problems]).to.deep.equal([[], [], []]);
  expect(plan && isSettled(plan)).to.equal(true);
  expect(world.incidents).to.deep.equal([]);
};

describe("a node whose address changed", () => {
  it("gets new certificates, kubeconfigs and manifests, and keeps its etcd member", async () => {
    const { result, world, violations } = await up(move(["cp-1"]));
    expect(result?.failures).to.deep.equal([]);
    expect(violations).to.deep.equal([]);
    expectInSync(result?.plan, world);
    expect(idsIn(world)).to.deep.equal(idsIn(before));
  });

  it("starts with its own data if it is the only node, however often etcd has crashed since", async () => {
    const { world, subject } = move(["cp-0"], [], kubeadmWorld(1, "address"));
    for (const seconds of [20, 600]) {
      const late = await up({ world: advance(world, seconds), subject: { ...subject, lastRevision: 1 } });
      expect(late.result?.failures).to.deep.equal([]);
      expectInSync(late.result?.plan, late.world);
    }
  });

  it("is refused as a moved member until its former address is declared", async () => {
    const { world, subject } = move(["cp-1"]);
    const { etcd } = subject.controlPlane;
    const { formerPeerUrl: _former, ...member } = etcd?.members["cp-1"] ?? expect.fail("no member");
    const members = { ...etcd?.members, "cp-1": member };
    const controlPlane = { ...subject.controlPlane, etcd: { ...etcd, members } } as ControlPlaneDeclaration;
    const { result } = await up({ world, subject: { ...subject, controlPlane } });
    expect(result?.plan.blockers.map(({ reason }) => reason)).to.include("etcd-member-moved");
  });

  it("needs a declared restore if all three nodes moved at once", async () => {
    const nodes = ["cp-0", "cp-1", "cp-2"];
    const late = nodes.map((node): Fault => {
      return { kind: "member-fault", node, fault: { kind: "etcd-starts-late", node } };
    });
    const { world, subject } = move(nodes, late);
    const first = await up({ world, subject });
    expect(first.result?.plan.blockers.map(({ reason }) => reason)).to.include("etcd-quorum-lost");
    const restore = { name: "new-addresses", source: { kind: "survivor", node: "cp-0" } } as const;
    const { etcd } = subject.controlPlane;
    const controlPlane = { ...subject.controlPlane, etcd: { ...etcd, restore } } as ControlPlaneDeclaration;
    const second = await up({ world: first.world, subject: { ...subject, controlPlane } });
    expect(second.result?.failures).to.deep.equal([]);
    expectInSync(second.result?.plan, second.world);
  });

  it("is not changed if the move is declared but did not happen", async () => {
    const { result } = await up({ ...move(["cp-1"]), world: before });
    expect(result?.applied).to.deep.equal([]);
    expect(result?.plan.blockers.map(({ reason }) => reason)).to.deep.equal(["address-not-changed"]);
  });

  it("is not changed, and no member is removed, while the old machine still responds", () => {
    const { world, subject } = move(["cp-1"], [{ kind: "node-made-anew", node: "cp-1" }]);
    const seen = Object.keys(world.nodes).map((node) => observeNode(advance(world, 30), node, subject.controlPlane));
    const answering = seen.map((node) => ({ ...node, presence: mapValues(node.presence ?? {}, () => "etcd") }));
    expect(planOf(subject, world, seen).steps).not.to.deep.equal([]);
    const { steps, blockers } = planOf(subject, world, answering);
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["address-not-changed"]]);
  });

  it("is repaired if two nodes moved at once", async () => {
    const { result, world } = await up(move(["cp-1", "cp-2"]));
    expectInSync(result?.plan, world);
  });

  it("is rebuilt from its current data, not from the snapshot of an earlier restore with the same name", async () => {
    const nodes = Object.keys(before.nodes);
    const restoring = ({ controlPlane, lastRevision }: ReturnType<typeof move>["subject"]) => {
      const restore = { name: "restore-1", source: { kind: "survivor", node: "cp-0" } };
      return {
        lastRevision,
        controlPlane: controlPlaneSchema.parse({ ...controlPlane, etcd: { ...controlPlane.etcd, restore } }),
      };
    };
    const revisionIn = ({ etcd }: World) => (etcd && trueCluster(etcd))?.revision ?? expect.fail("no cluster");
    const stopped = advance(
      nodes
        .map((node): Fault => ({ kind: "manifest-removed", node, fileName: "etcd.yaml" }))
        .reduce(injectFault, before),
      60,
    );
    const lost = nodes
      .slice(1)
      .map((node): Fault => ({ kind: "etcd-data-lost", node, state: "missing" }))
      .reduce(injectFault, stopped);
    const { world: rebuilt } = await up({ world: lost, subject: restoring(move([]).subject) });
    const old = revisionIn(rebuilt);
    // Older releases leave no record of a restore. With one, the name is refused.
    const edit = (key: string, value: unknown) => (key === "restore" ? undefined : value === old ? old + 5000 : value);
    const written: World = JSON.parse(JSON.stringify(rebuilt, edit));
    const late = nodes.map(
      (node): Fault => ({ kind: "member-fault", node, fault: { kind: "etcd-starts-late", node } }),
    );
    const moved = move(nodes, late, written);
    const { result, world } = await up({ world: (await up(moved)).world, subject: restoring(moved.subject) });
    expectInSync(result?.plan, world);
    expect(revisionIn(world)).to.be.at.least(old + 5000);
  });

  for (const how of ["kill-operator", "cut-link", "lose-power"] as const)
    it(`is repaired by the next up after ${how} between any two effects`, async () => {
      for (const [skip, afterEffects] of [0, 1, 2, 3].flatMap((step) => [0, 1, 2, 3].map((done) => [step, done]))) {
        const place = { afterEffects: afterEffects ?? 0, skip: skip ?? 0 };
        const end: Fault = { kind: "interruption", node: "cp-1", how, script: "dies", ...place };
        const start = move(["cp-1"], [end]);
        const first = await up(start);
        const back: readonly Fault[] = how === "lose-power" ? [{ kind: "power-back", node: "cp-1" }] : [];
        const second = await up({ ...start, world: back.reduce(injectFault, first.world) });
        expectInSync(second.result?.plan, second.world);
      }
    });
});
