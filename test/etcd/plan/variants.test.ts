// When the members' data differ, each variant is copied off the nodes before any is replaced.

import { expect } from "chai";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { etcdStepKind } from "../../../src/etcd/steps";
import { changeNode } from "../../../src/etcd/world/etcd-world";
import { printedIds } from "../../printed-ids";
import { expectWording } from "../../wording";
import { clusterOf, inputOf, runCluster, withFaults } from "./run-cluster";

const corrupt = { kind: "etcd-data-corrupt", node: "cp-1" } as const;
const differing = withFaults(clusterOf("systemd", "3.5.21"), corrupt);

/** Expects two different copies, both collected before the member was removed, and neither kept as a backup. */
function expectBothKept({ world, effects, plan }: ReturnType<typeof runCluster>): void {
  expect(plan.assessment.clusterState.kind).to.equal("healthy");
  const variants = world.variants ?? [];
  expect(variants.map(({ node }) => node === "cp-1")).to.deep.equal([false, true]);
  expect(variants[0]?.sha256).not.to.equal(variants[1]?.sha256);
  const removal = effects.findIndex((effect) => effect.startsWith("removeEtcdMember"));
  expect(effects.findLastIndex((effect) => effect.startsWith("collectEtcdSnapshot"))).to.be.within(0, removal);
  expect(world.backups).to.deep.equal([]);
}

describe("planEtcd for a member whose data differs from the majority's", () => {
  it("explains in the plan why both variants are kept", () => {
    const copies = planEtcd(inputOf(differing)).steps.filter(({ kind }) => kind === "etcdCollectSnapshot");
    expect(copies).to.have.length(2);
    expectWording(copies.map((step) => etcdStepKind(step).describe(step)));
  });

  it("keeps both variants, even if the run is killed at any point", () => {
    for (const afterEffect of runCluster(differing).effects.keys())
      expectBothKept(runCluster(differing, { crash: { afterEffect, kind: "killed" } }));
  });

  it("copies the files of a member that fails etcd's corruption check at startup", () => {
    const startError = '{"level":"fatal","msg":"discovery failed","error":"f7a9 found data inconsistency with peers"}';
    const failing = withFaults(changeNode(differing, "cp-1", { startError }), { kind: "etcd-killed", node: "cp-1" });
    expectBothKept(runCluster(failing));
  });

  it("refuses without disk space for the copy, until the replacement is accepted [guard: replace-variant-without-copy]", () => {
    const cramped = withFaults(differing, { kind: "etcd-data-mounted", node: "cp-1" });
    const refused = runCluster(cramped);
    expect(refused.effects).to.deep.equal([]);
    expect(refused.plan.blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-disk-full"]);
    const { plan } = runCluster(cramped, { accept: printedIds(String(refused.plan.blockers[0].nextStep)) });
    expect(plan.assessment.clusterState.kind).to.equal("healthy");
  });

  it("seeds no new member from a leader whose data differs", () => {
    const faults = ["cp-0", "cp-4"].map((node) => ({ ...corrupt, node }));
    const { plan, refusals } = runCluster(withFaults(clusterOf("systemd", "3.5.21", 5), ...faults), {
      repairSeveral: true,
    });
    expect(refusals).to.deep.equal([]);
    expect(plan.assessment.clusterState.kind).to.equal("healthy");
  });

  it("does not replace a second time when the rebuilt member differs again [guard: trust-suspect-majority]", () => {
    const again = runCluster(withFaults(runCluster(differing).world, corrupt));
    expect(again.effects).to.deep.equal([]);
    expect(again.plan.blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-majority-suspect"]);
  });

  it("keeps every member's data and replaces none when no variant has a majority [guard: repair-corrupt-without-majority]", () => {
    const { world, effects, plan } = runCluster(withFaults(clusterOf("systemd", "3.5.21", 2), corrupt));
    expect(world.variants?.map(({ node }) => node)).to.deep.equal(["cp-0", "cp-1"]);
    expect(effects.filter((effect) => !effect.includes("EtcdSnapshot"))).to.deep.equal([]);
    expect(plan.blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-corrupt-no-majority"]);
  });
});
