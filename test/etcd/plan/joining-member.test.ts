// Tests plans when a member was added but has not started. If its node is not declared, it may be about to start.

import { expect } from "chai";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { severalDown } from "../../consents";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  healthyViews,
  id,
  memberOf,
  membership,
  nodeNames,
  planInput,
  silent,
  wiped,
} from "./builders";

const unstarted = (node: string) => memberOf(node, { id: id(0x77), name: "", clientUrls: [], isLearner: true });

const plan = (members: readonly ReturnType<typeof memberOf>[], ...changes: readonly Change[]) =>
  planEtcd(
    planInput(
      declare(3),
      change(healthyViews(membership(nodeNames(3), { members }), nodeNames(3)), "cp-2", ...changes),
    ),
  );

describe("planEtcd with a member that was added but has not started", () => {
  const three = nodeNames(3).map((node) => memberOf(node));

  it("keeps it if its node is undeclared, and explains how to remove it", () => {
    const { steps, blockers } = plan([...three, unstarted("cp-9")]);
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-member-undeclared"]);
    expect(blockers[0]?.nextStep.toString()).to.contain("quorate retire member-77 --peer-url https://cp-9.lab:2380");
  });

  it("does not remove a broken member that could not be added back", () => {
    const { steps, blockers } = plan([...three, unstarted("cp-9")], wiped);
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ message }) => message).join("\n")).to.contain("cp-2");
    expectWording(blockers.map(({ reason, where, message }) => `${reason} ${where}: ${message}`));
  });

  it("waits for a joining member that cannot be queried yet, and adds no other member", () => {
    const members = [memberOf("cp-0"), memberOf("cp-1", { isLearner: true })];
    const seen = healthyViews(membership(["cp-0"], { members }), nodeNames(3));
    const unasked = change(
      seen,
      "cp-1",
      silent("tool-missing", "etcdctl is not on the node"),
      data({ offline: { revision: 1002, totalKeys: 300 } }),
    );
    const { assessment, steps } = planEtcd(
      planInput(declare(3), change(unasked, "cp-2", wiped), { consents: severalDown() }),
    );
    expect(assessment.clusterState.kind).to.equal("tool-failure");
    expect(steps.map(({ kind, node }) => [kind, node])[0]).to.deep.equal(["etcdWaitForMember", "cp-1"]);
  });

  it("finishes the join if its node is declared", () => {
    const { steps, blockers } = plan([memberOf("cp-0"), memberOf("cp-1"), unstarted("cp-2")], wiped);
    expect(blockers).to.deep.equal([]);
    expect(steps.map(({ kind }) => kind)).to.include.members(["etcdStartMember", "etcdPromoteMember"]);
  });
});
