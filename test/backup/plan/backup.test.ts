import { expect } from "chai";
import type { BackupRecord } from "../../../src/backup/backup";
import { saveRoutineSnapshot, type VerifiedBackup } from "../../../src/backup/plan/backup";
import { planSnapshot } from "../../../src/backup/plan/backup-source";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { change, declare, fields, healthyViews, membership, nodeNames, status } from "../../etcd/plan/builders";
import { expectWording } from "../../wording";

const hourMs = 3_600_000;
const nowMs = Date.parse("2026-11-21T12:00:00Z");
const sum = "a".repeat(64);

/** A verified backup of a cluster. */
function backup(hoursAgo: number, clusterId = "c1"): VerifiedBackup {
  const takenAt = new Date(nowMs - hoursAgo * hourMs).toISOString();
  const file = { name: "snapshot.db", role: "snapshot", node: "cp-0", sha256: sum, dataSha256: sum, bytes: 1 } as const;
  const record: BackupRecord = {
    version: 1,
    takenAt,
    clusterId,
    revision: 7,
    isEncrypted: false,
    files: [file],
    missingNodes: [],
  };
  return { kind: "recorded", folder: `/kept/${takenAt}`, record };
}

describe("the source of a backup", () => {
  const nodes = nodeNames(3);
  const etcd = declare(3);
  const cluster = membership(nodes);
  const healthy = healthyViews(cluster, nodes);
  const plan = (views: readonly EtcdNodeView[]) => planSnapshot(etcd, views, {});
  const unreachable = (node: string): EtcdNodeView => ({ kind: "unreachable", node, reason: "no route" });

  it("takes the snapshot from a follower", () => {
    const ready = plan(healthy);
    if (ready.kind !== "ready") throw new Error(ready.message);
    expect(cluster.leader).to.equal("cp-0");
    expect([ready.sources[0]?.node, ready.quorum.clusterId]).to.deep.equal(["cp-1", cluster.clusterId]);
  });

  it("names the snapshot so that a later repair plan recognizes it", () => {
    const ready = plan(healthy);
    if (ready.kind !== "ready") throw new Error(ready.message);
    expect(saveRoutineSnapshot(ready.planning, "cp-1", cluster.clusterId).path).to.equal(
      `/var/lib/etcd-snapshots/${cluster.clusterId}-routine.db`,
    );
  });

  it("prefers a healthy member, and falls back to a member whose hash timed out", () => {
    const late = fields({ hash: { kind: "failed", failure: "tool-hung", message: "late" } });
    const one = plan(change(healthy, "cp-1", late));
    expect(one.kind === "ready" && one.sources[0]?.node).to.equal("cp-2");
    const all = plan(nodes.reduce((views, node) => change(views, node, late), healthy));
    expect(all.kind).to.equal("ready");
  });

  it("uses the other follower when the first is unreachable, and is blocked without quorum", () => {
    const two = plan(healthy.map((view) => (view.node === "cp-1" ? unreachable("cp-1") : view)));
    expect(two.kind === "ready" && two.sources[0]?.node).to.equal("cp-2");
    const one = plan(healthy.map((view) => (view.node === "cp-0" ? view : unreachable(view.node))));
    expect(one).to.have.property("kind", "blocked");
    expectWording(one.kind === "ready" ? undefined : one.message);
  });
});

describe("the rule for a single member", () => {
  const [only = ""] = nodeNames(1);
  const cluster = membership([only]);
  const serving = (revision: number, keys: number) =>
    change(
      healthyViews(cluster, [only]),
      only,
      status({ revision }),
      fields({ read: { kind: "seen", value: { revision } }, keyCount: { kind: "seen", value: keys } }),
    );
  const verdict = (views: readonly EtcdNodeView[], newest?: VerifiedBackup) =>
    planSnapshot(declare(1), views, { backups: newest && [newest.record] }).kind;

  it("accepts a single member that has no backup yet", () => {
    expect(verdict(serving(1000, 300))).to.equal("ready");
  });

  it("takes no backup of a single member with an empty store", () => {
    expect(verdict(serving(1, 0))).to.equal("blocked");
  });

  it("takes no backup of a single member whose keys cannot be counted and that was never written to", () => {
    const uncounted = fields({
      keyCount: { kind: "failed", failure: "tool-hung", message: "context deadline exceeded" },
    });
    expect(verdict(change(serving(1, 0), only, uncounted))).to.equal("blocked");
  });

  it("takes no backup of a member whose revision is behind the newest backup", () => {
    const newest = backup(30, cluster.clusterId);
    expect(newest.record.revision).to.equal(7);
    expect(verdict(serving(6, 3), newest)).to.equal("blocked");
    expect(verdict(serving(7, 3), newest)).to.equal("ready");
  });

  it("accepts a new cluster ID only at the revision of the newest backup or above", () => {
    expect(verdict(serving(6, 3), backup(30, "c0ffee"))).to.equal("blocked");
    expect(verdict(serving(7, 3), backup(30, "c0ffee"))).to.equal("ready");
  });
});
