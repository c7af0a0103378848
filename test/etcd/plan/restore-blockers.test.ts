// Each case has exactly one reason to refuse a restore, so that no other check can hide a missing one.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { assessEtcd } from "../../../src/etcd/plan/assess";
import { restoreQuorum } from "../../../src/etcd/plan/restore";
import { restoreGoal } from "../../../src/etcd/plan/restore/goal";
import { planningOf } from "../../../src/etcd/planning";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  id,
  memberOf,
  membership,
  nodeNames,
  noHistory,
  planInput,
  service,
  stopped,
  wiped,
} from "./builders";

const names = nodeNames(3);
const healthy = healthyViews(membership(names), names);
const lastMember = change(change(healthy, "cp-1", wiped), "cp-2", wiped);
const stoppedAt =
  (revision: number): Change =>
  (etcd) =>
    data({ offline: { revision, totalKeys: 9 } })(stopped(etcd));
const lost = change(lastMember, "cp-0", stoppedAt(1000));
const survivor = { kind: "survivor", node: "cp-0" };
const snapshot = { kind: "snapshot", file: "kept.db", sha256: "a".repeat(64), revision: 900 };

function restore(source: object, views: readonly EtcdNodeView[], history = noHistory) {
  const etcd = declare(3, "systemd", { restore: { name: "night-one", source } });
  const planning = planningOf(planInput(etcd, views, { history }), assessEtcd(etcd, views, history));
  return { ...restoreQuorum(planning, etcd.restore), goal: restoreGoal(planning, etcd.restore) };
}

function expectRefusal({ steps, blockers }: ReturnType<typeof restore>, reason = "etcd-restore-source"): void {
  expect(steps).to.deep.equal([]);
  expect(blockers.map((blocker) => blocker.reason)).to.deep.equal([reason]);
  expectWording(blockers[0].message);
}

describe("restoreQuorum", () => {
  it("restores from the only member that has data", () => {
    expect(restore(survivor, lost).steps.map(({ kind }) => kind)).to.include("etcdRestoreSnapshot");
  });

  it("refuses a survivor that is serving [guard: restore-from-serving-survivor]", () => {
    expectRefusal(restore(survivor, lastMember));
  });

  it("refuses a survivor whose peers have a quorum [guard: restore-over-serving-peers]", () => {
    expectRefusal(restore(survivor, change(healthy, "cp-0", stoppedAt(1000))));
  });

  it("refuses a survivor with a damaged database [guard: restore-from-damaged-data]", () => {
    expectRefusal(restore(survivor, change(lost, "cp-0", data({ damage: "page 7 is invalid" }))));
  });

  it("refuses a source that is behind a stopped member [guard: restore-from-source-behind]", () => {
    expectRefusal(restore(snapshot, lost));
    expectRefusal(restore(survivor, change(lost.with(1, healthy[1]), "cp-1", stoppedAt(1600))));
  });

  it("refuses a snapshot that is behind a serving member", () => {
    expectRefusal(restore(snapshot, lost.with(0, healthyViews(membership(["cp-0"]), ["cp-0"])[0])));
  });

  it("refuses to replace a stopped member whose revision is unknown [guard: restore-over-unread-data]", () => {
    const unread = [stopped, data({ offline: undefined }), service({ isPaused: true })];
    expectRefusal(restore(survivor, change(lost.with(1, healthy[1]), "cp-1", ...unread)));
  });

  it("refuses a survivor that has dropped the members that have data [guard: restore-across-fork]", () => {
    const listing = (nodes: readonly string[]) => fields({ loggedMembers: nodes.map((node) => memberOf(node)) });
    const views = change(lost.with(1, healthy[1]), "cp-1", stoppedAt(900), listing(names));
    expect(restore(survivor, change(views, "cp-0", listing(names))).blockers).to.deep.equal([]);
    expectRefusal(restore(survivor, change(views, "cp-0", listing(["cp-0"]))));
  });

  it("refuses to stop another cluster that is in use [guard: restore-over-other-cluster]", () => {
    const others = names.slice(1);
    expectRefusal(restore(survivor, [lost[0], ...healthyViews(membership(others, { clusterId: id(88) }), others)]));
  });

  it("refuses while a member that denies reads has a leader [guard: restore-over-leader]", () => {
    const denied = fields({ read: { kind: "failed", failure: "denied", message: "user name is empty" } });
    expectRefusal(restore({ ...snapshot, revision: 1000 }, change(lastMember, "cp-0", denied)));
  });

  it("refuses a restore that has already been run [guard: restore-twice]", () => {
    const lastClusterId = restore(survivor, lost).goal.clusterId;
    expectRefusal(restore(survivor, lost, { ...noHistory, lastClusterId }), "etcd-restore-used");
  });
});
