import { expect } from "chai";
import { backupSchema } from "../../../src/backup/backup";
import {
  checkBackupDue,
  chooseExpired,
  collectStackFiles,
  saveRoutineSnapshot,
  type VerifiedBackup,
} from "../../../src/backup/plan/backup";
import { planSnapshot } from "../../../src/backup/plan/backup-source";
import { checkInputs } from "../../../src/core/check-inputs";
import type { JsonObject } from "../../../src/core/json";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { change, declare, fields, healthyViews, membership, nodeNames, status } from "../../etcd/plan/builders";
import { expectHolds } from "../../property/parameters";
import { expectWording } from "../../wording";
import { backup, keepsNewestBackups, nowMs } from "./backup-properties";

describe("checkBackupDue", () => {
  const cases: readonly [string, VerifiedBackup | undefined, string | undefined, readonly string[] | undefined][] = [
    ["is due when there is no backup", undefined, "c1", []],
    ["is not due while the newest backup is recent enough", backup(23.4), "c1", undefined],
    ["is due slightly early, so that a daily timer skips no day", backup(23.9), "c1", ["24 h"]],
    ["is due when the newest backup is too old", backup(24.01), "c1", ["24 h"]],
    ["is due when the running cluster is a different one", backup(1, "c2"), "c1", ["c2", "c1"]],
    ["uses only the age while no cluster responds", backup(1, "c2"), undefined, undefined],
    ["is due when the newest backup is dated in the future", backup(-2), "c1", []],
    ["tolerates a clock that is slightly ahead", backup(-0.5), "c1", undefined],
  ];
  for (const [title, newest, clusterId, values] of cases) {
    it(title, () => {
      const overdue = checkBackupDue(newest, { clusterId, answering: [], maxAgeHours: 24, nowMs });
      if (values === undefined) {
        expect(overdue).to.equal(undefined);
        return;
      }
      expect(overdue?.newest).to.equal(newest?.record.takenAt ?? "none");
      for (const value of values) expect(overdue?.because).to.contain(value);
      expectWording(overdue?.because);
    });
  }

  it("is due once per hour when the maximum age is one hour", () => {
    const checkDue = (hoursAgo: number) =>
      checkBackupDue(backup(hoursAgo), { clusterId: "c1", answering: [], maxAgeHours: 1, nowMs });
    expect(checkDue(0.7)).to.equal(undefined);
    expect(checkDue(0.9)?.because).to.contain("1 h");
    expectWording(checkDue(0.9)?.because);
  });

  it("is due when the newest backup lacks a node, but only once that node responds", () => {
    const checkDue = (...answering: readonly string[]) =>
      checkBackupDue(backup(1), { clusterId: "c1", answering, maxAgeHours: 24, nowMs });
    expect(checkDue("cp-1", "cp-2")?.because).to.contain("cp-1, cp-2");
    expectWording(checkDue("cp-1", "cp-2")?.because);
    expect(checkDue()).to.equal(undefined);
  });
});

describe("chooseExpired", () => {
  it("never expires the cluster's newest verified backups, or any backup of another cluster [guard: prune-newest-backups]", async () => {
    await expectHolds(keepsNewestBackups);
  });

  it("counts neither another cluster's backup nor one from the future [guard: prune-other-cluster-id, prune-behind-future-backup]", () => {
    const own = [backup(2), backup(3)];
    expect(chooseExpired([backup(-5), backup(1, "c2"), ...own], "c1", 1, nowMs)).to.deep.equal([own[1]]);
  });

  it("keeps the newest backup that has a node's certificates [guard: prune-last-certificates]", () => {
    const [newer, older] = [backup(2), backup(3)].map(({ record, ...rest }) => ({
      ...rest,
      record: { ...record, files: [...record.files, { ...record.files[0], role: "pki" as const }] },
    }));
    expect(chooseExpired([backup(1), newer, older], "c1", 1, nowMs)).to.deep.equal([older]);
  });
});

describe("the source of a backup", () => {
  const nodes = nodeNames(3);
  const etcd = declare(3);
  const access = (node: string) => ({ access: { kind: "ssh", host: node } });
  const declared = backupSchema.parse({
    nodes: Object.fromEntries(nodes.map((node) => [node, access(node)])),
    etcd,
    directory: "/kept",
  });
  const cluster = membership(nodes);
  const healthy = healthyViews(cluster, nodes);
  const plan = (views: readonly EtcdNodeView[]) => planSnapshot(etcd, views, {});
  const unreachable = (node: string): EtcdNodeView => ({ kind: "unreachable", node, reason: "no route" });

  it("takes the snapshot from a follower, and archives the certificates of a node", () => {
    const ready = plan(healthy);
    if (ready.kind !== "ready") throw new Error(ready.message);
    expect(cluster.leader).to.equal("cp-0");
    expect([ready.sources[0]?.node, ready.quorum.clusterId]).to.deep.equal(["cp-1", cluster.clusterId]);
    expect(collectStackFiles(declared, "cp-0", []).paths).to.include.members([
      "/etc/kubernetes",
      "/etc/ssl/etcd",
      "/etc/etcd.env",
    ]);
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
  const declared = backupSchema.parse({
    nodes: { [only]: { access: { kind: "local" } } },
    etcd: declare(1),
    directory: "/kept",
  });
  const serving = (revision: number, keys: number) =>
    change(
      healthyViews(cluster, [only]),
      only,
      status({ revision }),
      fields({ read: { kind: "seen", value: { revision } }, keyCount: { kind: "seen", value: keys } }),
    );
  const verdict = (views: readonly EtcdNodeView[], newest?: VerifiedBackup) =>
    planSnapshot(declared.etcd, views, { backups: newest && [newest.record] }).kind;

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

describe("backupSchema", () => {
  const right = {
    nodes: { "cp-0": { access: { kind: "local" } } },
    etcd: declare(1),
    directory: "/kept",
  };
  const wrong: readonly [title: string, change: object, field: RegExp][] = [
    ["a relative directory", { directory: "kept" }, /directory: /],
    ["a passphrase with two lines", { passphrase: "one\ntwo-three" }, /passphrase: /],
    ["a passphrase that is too short", { passphrase: "short" }, /passphrase: .*\b8\b/],
    ["a passphrase that openssl would truncate", { passphrase: "x".repeat(1001) }, /passphrase: /],
    ["keeping zero backups", { keep: 0 }, /keep/],
    ["a member on an undeclared node", { etcd: declare(2) }, /etcd\.members\["?cp-1"?\]: /],
    ["a path with a parent reference", { pkiPaths: ["/etc/../root"] }, /pkiPaths\[0\]: /],
  ];
  for (const [title, change, field] of wrong) {
    it(`refuses ${title}, and never shows a value`, () => {
      const checked = checkInputs(backupSchema, { ...right, ...change } as unknown as JsonObject);
      if (checked.kind === "valid") throw new Error("the input was accepted");
      expect(checked.problems.join("; ")).to.match(field).and.not.contain("two-three");
      expectWording(checked.problems);
    });
  }

  it("applies the defaults", () => {
    expect(backupSchema.parse(right)).to.include({ keep: 7, maxAgeHours: 24 });
  });
});
