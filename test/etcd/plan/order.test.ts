// Tests the order of steps in etcd plans, and the blockers that protect that order.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdDeclaration } from "../../../src/etcd/declaration";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdStep } from "../../../src/etcd/steps";
import { severalDown } from "../../consents";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  id,
  leaderless,
  looping,
  lose,
  memberOf,
  membership,
  nodeNames,
  noHistory,
  service,
  silent,
  status,
  stopped,
  voterEtcd,
  wiped,
  wipedRunning,
} from "./builders";

function plan(etcd: EtcdDeclaration, views: readonly EtcdNodeView[], more: object = {}) {
  return planEtcd({
    etcd,
    views,
    history: { ...noHistory, lastRevision: 900 },
    consents: severalDown(),
    manifestDirectory: "/etc/kubernetes/manifests",
    archiveDirectory: "/var/lib/quorate/archive",
    pods: {},
    definitionDrifts: {},
    ...more,
  });
}
const labels = (steps: readonly EtcdStep[]) => steps.map((step) => `${step.kind} ${step.node}`);
/** Returns the position of a step in the plan. Fails if the step is missing. */
function place(steps: readonly EtcdStep[], kind: EtcdStep["kind"], node: string, subject?: string): number {
  const found = steps.findIndex(
    (step) => step.kind === kind && step.node === node && (subject === undefined || step.subject === subject),
  );
  expect(found, `${kind} ${node} in ${labels(steps).join(", ")}`).to.be.at.least(0);
  return found;
}

const four = nodeNames(4);
const fork: Change = () => voterEtcd(membership(["cp-0"], { clusterId: id(99), revision: 4 }), "cp-0");
const foreign: Change = (etcd) => data({ identity: { clusterId: id(99), memberId: id(5) } })(stopped(etcd));
/** The leftovers of a failed join: a database without a write-ahead log. */
const withoutLog: Change = (etcd) => {
  const { identity: _gone, ...rest } = etcd.data;
  return { ...etcd, data: { ...rest, state: "incomplete" } };
};
const leader = (node: string) => healthyViews(membership(nodeNames(3), { leader: node }), nodeNames(3));

describe("the order of planEtcd's steps", () => {
  it("stops a forked member before another member joins", () => {
    const listed = membership(four, {
      leader: "cp-1",
      members: [...four.slice(0, 3).map((node) => memberOf(node)), memberOf("cp-3", { name: "", isLearner: true })],
    });
    const views = change(change(healthyViews(listed, four), "cp-0", fork), "cp-3", wiped);
    const { steps } = plan(declare(4), views);
    expect(place(steps, "etcdStopMember", "cp-0")).to.be.below(place(steps, "etcdStartMember", "cp-3"));
  });

  it("stops a crash-looping member first only if another member is about to join", () => {
    const listed = membership(four, {
      leader: "cp-1",
      members: [...four.slice(0, 3).map((node) => memberOf(node)), memberOf("cp-3", { name: "", isLearner: true })],
    });
    const joining = plan(declare(4), change(change(healthyViews(listed, four), "cp-0", looping), "cp-3", wiped));
    expect(place(joining.steps, "etcdQuarantineData", "cp-0")).to.be.below(
      place(joining.steps, "etcdStartMember", "cp-3"),
    );
    const alone = plan(declare(3), change(leader("cp-1"), "cp-0", looping));
    expect(labels(alone.steps)[0]).to.match(/^etcdSaveSnapshot/);
  });

  it("archives the data of a removed member before removing another member", () => {
    const listed = membership(four, { leader: "cp-1", members: four.slice(0, 3).map((node) => memberOf(node)) });
    const views = change(change(healthyViews(listed, four), "cp-0", wiped), "cp-3", foreign);
    const { steps } = plan(declare(4), views);
    const removal = steps.findIndex((step) => step.kind === "etcdRemoveMember");
    expect(place(steps, "etcdArchiveData", "cp-3")).to.be.below(removal);
    expect(labels(steps)[0]).to.match(/^etcdSaveSnapshot/);
  });

  for (const runner of ["systemd", "monit"] as const)
    it(`pauses a wiped leader, then transfers leadership, then stops it (${runner})`, () => {
      const { steps } = plan(declare(3, runner), change(leader("cp-0"), "cp-0", wipedRunning));
      const [pause, move, stop] = [
        place(steps, "etcdPauseMember", "cp-0"),
        place(steps, "etcdMoveLeader", "cp-0"),
        place(steps, "etcdStopMember", "cp-0"),
      ];
      expect([pause < move, move < stop]).to.deep.equal([true, true]);
    });

  it("refuses to stop a wiped member if too few voters would remain", () => {
    const led = change(leader("cp-1"), "cp-0", wipedRunning);
    const { steps, blockers } = plan(declare(3), change(led, "cp-2", leaderless));
    expect(labels(steps)).to.not.include("etcdStopMember cp-0");
    expect(blockers.map(({ reason }) => reason)).to.include("etcd-member-isolated");
  });

  it("refuses to stop a wiped member whose vote the quorum needs [guard: etcd-plan-loses-quorum]", () => {
    const two = nodeNames(2);
    const { steps, blockers } = plan(declare(2), change(healthyViews(membership(two), two), "cp-1", wipedRunning));
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-quorum-would-be-lost"]);
  });

  it("waits for a running member only until it votes", () => {
    expect(labels(plan(declare(3), change(leader("cp-0"), "cp-1", silent())).steps)).to.deep.equal([
      "etcdWaitForMember cp-1",
    ]);
    expect(plan(declare(3), leader("cp-0")).steps).to.deep.equal([]);
  });

  it("transfers leadership before restarting the leader for definition drift", () => {
    const { steps } = plan(declare(3), leader("cp-0"), {
      definitionDrifts: { "cp-0": "a flag differs", "cp-1": "it too" },
    });
    expect(labels(steps)).to.deep.equal([
      "etcdStartMember cp-1",
      "etcdWaitForMember cp-1",
      "etcdMoveLeader cp-0",
      "etcdStartMember cp-0",
      "etcdWaitForMember cp-0",
    ]);
  });

  it("keeps the NOSPACE alarm while any member would raise it again", () => {
    const alarm = fields({ alarms: { kind: "seen", value: [{ memberId: memberOf("cp-0").id, alarm: "NOSPACE" }] } });
    const full = nodeNames(3).reduce((views, node) => change(views, node, alarm), leader("cp-1"));
    const disarms = (views: readonly EtcdNodeView[]) =>
      labels(plan(declare(3), views).steps).filter((step) => step.startsWith("etcdDisarmAlarms")).length;
    expect(disarms(full)).to.equal(1);
    expect(disarms(change(full, "cp-0", wipedRunning))).to.equal(0);
  });

  it("stops a member that is joining without data before starting the others after a lost quorum", () => {
    for (const hasProcess of [true, false]) {
      const trying = [
        silent(),
        withoutLog,
        service({ hasProcess, state: hasProcess ? "running" : "failed", restarts: 0 }),
      ];
      const views = change(change(change(leader("cp-1"), "cp-0", stopped), "cp-1", stopped), "cp-2", ...trying);
      expect(labels(plan(declare(3), views).steps).slice(0, 2)).to.deep.equal([
        "etcdStopMember cp-2",
        "etcdStartMember cp-0",
      ]);
    }
  });

  it("does not stop a member running on deleted files after a lost quorum, because it may have the only copy", () => {
    const views = lose(change(change(leader("cp-1"), "cp-0", leaderless, wipedRunning), "cp-1", stopped), "cp-2");
    expect(labels(plan(declare(3), views).steps)).to.deep.equal(["etcdStartMember cp-1", "etcdWaitForMember cp-0"]);
  });

  it("compacts below the lowest voter revision, so that all hashes can be compared", () => {
    const alarm = fields({ alarms: { kind: "seen", value: [{ memberId: memberOf("cp-0").id, alarm: "NOSPACE" }] } });
    const hash = fields({ hash: { kind: "seen", value: { hash: "1", revision: 1000, compactRevision: 5 } } });
    const views = nodeNames(3).reduce((all, node) => change(all, node, alarm, hash), leader("cp-1"));
    const { steps } = plan(declare(3), change(views, "cp-2", status({ revision: 990 })));
    expect(steps.flatMap((step) => (step.kind === "etcdCompact" ? [step.revision] : []))).to.deep.equal([989]);
  });
});

describe("planEtcd with a full database and a lagging member", () => {
  const alarm = fields({ alarms: { kind: "seen", value: [{ memberId: memberOf("cp-0").id, alarm: "NOSPACE" }] } });
  const compactedAt = (compactRevision: number) =>
    fields({ hash: { kind: "seen", value: { hash: "1", revision: 1000, compactRevision } } });
  const full = status({ dbSizeBytes: 100, dbSizeInUseBytes: 99, dbQuotaBytes: 100 });

  it("compacts only as far as the lagging member allows, and only once", () => {
    const views = nodeNames(3).reduce((all, node) => change(all, node, alarm, compactedAt(5)), leader("cp-1"));
    const { steps } = plan(declare(3), change(views, "cp-2", status({ revision: 6 })));
    expect(labels(steps).filter((step) => step.startsWith("etcdCompact"))).to.deep.equal([]);
  });

  it("defragments a database with some free space before reporting it as still full", () => {
    const views = nodeNames(3).reduce((all, node) => change(all, node, alarm, compactedAt(999), full), leader("cp-1"));
    const loose = status({ dbSizeBytes: 100, dbSizeInUseBytes: 91, dbQuotaBytes: 100 });
    const { steps, blockers } = plan(declare(3), change(views, "cp-2", loose));
    expect(labels(steps).filter((step) => step.startsWith("etcdDefragment"))).to.include("etcdDefragment cp-2");
    expect(blockers.map(({ reason }) => reason)).not.to.include("etcd-still-full");
  });

  it("defragments a member whose size in use dates from before the compaction", () => {
    const done = status({ dbSizeBytes: 208_896, dbSizeInUseBytes: 200_704, dbQuotaBytes: 4_000_000 });
    const stale = status({ dbSizeBytes: 4_083_712, dbSizeInUseBytes: 3_907_584, dbQuotaBytes: 4_000_000 });
    const views = nodeNames(3).reduce((all, node) => change(all, node, alarm, compactedAt(999), done), leader("cp-1"));
    const { steps, blockers } = plan(declare(3), change(views, "cp-1", stale));
    expect(blockers).to.deep.equal([]);
    expect(labels(steps).slice(1)).to.deep.equal(["etcdDefragment cp-1", "etcdDisarmAlarms cp-0"]);
  });

  it("does not defragment a nearly empty database again for its few free pages", () => {
    const tiny = status({ dbSizeBytes: 24_576, dbSizeInUseBytes: 16_384 });
    const views = nodeNames(3).reduce((all, node) => change(all, node, alarm, compactedAt(999), tiny), leader("cp-1"));
    const kinds = plan(declare(3), views).steps.map(({ kind }) => kind);
    expect(kinds).to.deep.equal(["etcdSaveSnapshot", "etcdDisarmAlarms"]);
  });

  it("sets a size limit for defragmentation if the version does not report the size in use", () => {
    const old = (version: string) => status({ version, dbSizeBytes: 100, dbSizeInUseBytes: 99, dbQuotaBytes: 100 });
    const bounds = (version: string) => {
      const views = nodeNames(3).reduce(
        (all, node) => change(all, node, alarm, compactedAt(999), old(version)),
        leader("cp-1"),
      );
      const { steps } = plan(declare(3), views);
      return steps.flatMap((step) => (step.kind === "etcdDefragment" ? [step.sizeMaxBytes] : []));
    };
    expect(bounds("3.4.23")).to.deep.equal([90, 90, 90]);
    expect(bounds("3.5.21")).to.deep.equal([]);
  });

  it("replaces a broken member before reporting the others as still full", () => {
    const views = nodeNames(3).reduce((all, node) => change(all, node, alarm, compactedAt(999), full), leader("cp-1"));
    expect(plan(declare(3), views).blockers.map(({ reason }) => reason)).to.include("etcd-still-full");
    const { steps, blockers } = plan(declare(3), change(views, "cp-2", wipedRunning));
    expect(blockers.map(({ reason }) => reason)).not.to.include("etcd-still-full");
    expect(labels(steps).some((step) => step.startsWith("etcdRemoveMember"))).to.equal(true);
  });
});

describe("planEtcd with a quarantined member or a member that cannot be queried", () => {
  const restore = { name: "night-one", source: { kind: "survivor", node: "cp-0" } };
  const lost = (...changes: readonly Change[]) =>
    change(
      change(
        change(leader("cp-0"), "cp-0", stopped, data({ offline: { revision: 1000, totalKeys: 9 } }), ...changes),
        "cp-1",
        wiped,
      ),
      "cp-2",
      wiped,
    );

  it("does not restore from a survivor whose data was quarantined [guard: restore-from-quarantined-data]", () => {
    const good = plan(declare(3, "systemd", { restore }), lost());
    const bad = plan(declare(3, "systemd", { restore }), lost(data({ isQuarantined: true })));
    expect(good.blockers).to.deep.equal([]);
    expect(good.steps.length).to.be.above(0);
    expect(bad.steps).to.deep.equal([]);
    expectWording(bad.blockers.find(({ reason }) => reason === "etcd-restore-source")?.message);
  });

  for (const [failure, verdict] of [
    ["certificate", "certificates"],
    ["tool-missing", "tool-failure"],
  ] as const)
    it(`does not report a lost quorum while a running member may have quorum alone: ${verdict}`, () => {
      const sha256 = "a".repeat(64);
      const fromFile = { name: "night-one", source: { kind: "snapshot", file: "kept.db", sha256, revision: 900 } };
      const views = healthyViews(membership(nodeNames(2)), nodeNames(2));
      const given = change(change(views, "cp-0", silent(failure, "no")), "cp-1", wiped);
      const { assessment, steps } = plan(declare(2, "systemd", { restore: fromFile }), given);
      expect([assessment.clusterState.kind, steps]).to.deep.equal([verdict, []]);
      const ended = plan(declare(2, "systemd", { restore: fromFile }), change(given, "cp-0", wiped));
      expect(ended.assessment.clusterState.kind).to.equal("quorum-lost");
    });
});
