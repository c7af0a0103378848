import { expect } from "chai";
import { assessEtcd } from "../../../src/etcd/plan/assess";
import { adviseOnRetired, retiredForkBlockers } from "../../../src/etcd/plan/members/uncounted-retired";
import { planningOf } from "../../../src/etcd/planning";
import { declare, healthyViews, lose, memberOf, membership, noHistory, peerUrl, planInput } from "./builders";

/** cp-0 is the only declared member. cp-1 is retired and unreachable, and cp-0 lists these voters. */
function planningWith(voters: readonly string[]) {
  const retired = { "cp-1": { name: memberOf("cp-1").name, peerUrl: peerUrl("cp-1"), access: { kind: "local" } } };
  const etcd = { ...declare(1), retired } as ReturnType<typeof declare>;
  const views = healthyViews(membership(voters), ["cp-0"]);
  const unreachable = lose(healthyViews(membership(["cp-1"]), ["cp-1"]), "cp-1");
  const retirement = { views: unreachable, withWriterManifest: [], inUse: {} };
  return planningOf({ ...planInput(etcd, views), retirement }, assessEtcd(etcd, views, noHistory));
}

describe("an unreachable retired member", () => {
  const bringBack = { kind: "bring-back", node: "cp-1" };

  it("gets the same next action in a fork and in an unknown state", () => {
    const planning = planningWith(["cp-0", "cp-1"]);
    const blockers = retiredForkBlockers(planning).map(({ reason, where, nextActions }) => [
      reason,
      where,
      nextActions,
    ]);
    expect(blockers).to.deep.equal([["etcd-member-unknown", "cp-1", [bringBack]]]);
    expect(adviseOnRetired(planning)?.actions).to.deep.equal([bringBack]);
  });

  it("is not reported in a fork if no server lists it", () => {
    expect(retiredForkBlockers(planningWith(["cp-0", "cp-2"]))).to.deep.equal([]);
  });
});
