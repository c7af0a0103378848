// Tests the plan for members that run on deleted files.

import { expect } from "chai";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { change, declare, healthyViews, membership, nodeNames, planInput, wipedRunning } from "./builders";

describe("members that run on deleted files", () => {
  const names = nodeNames(3);
  const wiped = (count: number) =>
    names
      .slice(0, count)
      .reduce((views, node) => change(views, node, wipedRunning), healthyViews(membership(names), names));

  it("get no step and no consent to ask for if they are all", () => {
    const { steps, blockers } = planEtcd(planInput(declare(3), wiped(3)));
    expect([steps, blockers.map(({ reason, risks }) => [reason, risks])]).to.deep.equal([
      [],
      [["etcd-quorum-would-be-lost", undefined]],
    ]);
  });

  it("get a snapshot from a retired voter that has its files", () => {
    const { members, ...etcd } = declare(3);
    const { "cp-2": last, ...kept } = members;
    const declared = { ...etcd, members: kept, retired: { "cp-2": { ...last, access: { kind: "local" } } } };
    const retirement = { views: wiped(2).slice(2), withWriterManifest: [] };
    const { steps } = planEtcd({ ...planInput(declared, wiped(2).slice(0, 2)), retirement });
    expect(steps.map(({ kind, node }) => `${kind} ${node}`)).to.deep.equal(["etcdSaveSnapshot cp-2"]);
  });
});
