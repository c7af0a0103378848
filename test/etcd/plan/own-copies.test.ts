// The planner uses only its own cluster's copies. The twin has the same members and the same cluster ID, and a higher revision.

import { expect } from "chai";
import { newestResponder } from "../../../src/control-plane/plan/restore/request";
import type { EtcdBackup, EtcdHistory, EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdDeclaration } from "../../../src/etcd/declaration";
import type { CopyIdentity } from "../../../src/etcd/identity";
import { hashDoubtOf } from "../../../src/etcd/plan/assess/corruption";
import { generationsToRecord, withOwnCopies } from "../../../src/etcd/plan/assess/own-identity";
import { assess, planEtcd } from "../../../src/etcd/plan/plan";
import { restoreSources } from "../../../src/etcd/plan/restore/sources";
import { testConsents } from "../../consents";
import {
  change,
  data,
  declare,
  fields,
  healthyViews,
  id,
  kept,
  leaderless,
  membership,
  nodeNames,
  nowSeconds,
  planInput,
  stopped,
  wiped,
} from "./builders";

const nodes = nodeNames(3);
const cluster = membership(nodes);
const { clusterId } = cluster;
const memberIds = cluster.members.map((member) => member.id);
const createdAtSeconds = nowSeconds - 5000;
const own = { clusterId, createdBySeconds: createdAtSeconds, startedEmpty: true, marks: [createdAtSeconds] };
const twin = { ...own, createdBySeconds: 50, marks: [50] };
const recorded = { lastRevision: 1000, lastClusterId: clusterId, generations: [own] };
const afterRestore = { lastClusterId: id(77), generations: [own, { clusterId: id(77), marks: [9] }] };
const sha256 = "a".repeat(64);

const onAll = (views: readonly EtcdNodeView[], how: Parameters<typeof change>[2], which = nodes) =>
  which.reduce((changed, node) => change(changed, node, how), views);
const healthy = onAll(healthyViews(cluster, nodes), data({ createdAtSeconds }));
const lost = onAll(healthy, wiped);
const oneSurvivor = change(onAll(healthy, wiped, ["cp-1", "cp-2"]), "cp-0", leaderless);
const stored = (identity: CopyIdentity, more: Partial<EtcdBackup> = {}) => ({
  backups: [{ file: "/s/copy.db", sha256, revision: 5000, takenAtSeconds: nowSeconds - 60, identity, ...more }],
});

function inputOf(
  views: readonly EtcdNodeView[],
  more: Partial<EtcdHistory>,
  declared: object = {},
  accept: string[] = [],
) {
  const etcd: EtcdDeclaration = declare(3, "systemd", declared);
  const history = withOwnCopies({ etcd, views, history: { ...recorded, backups: [], ...more } });
  return planInput(etcd, views, { history, consents: testConsents({ accept }) });
}
const offered = (...args: Parameters<typeof inputOf>) =>
  restoreSources(assess(inputOf(...args))).map(({ kind }) => kind);
const reasons = (...args: Parameters<typeof inputOf>) =>
  planEtcd(inputOf(...args)).blockers.map(({ reason }) => reason);

describe("the copies of etcd's data", () => {
  it("raise the minimum revision only if they are the cluster's own, and it has not served since", () => {
    expect(reasons(healthy, stored(own))).to.deep.equal(["etcd-revision-went-back"]);
    expect(reasons(healthy, stored(own, { isReleased: true }))).to.deep.equal([]);
    expect(reasons(healthy, stored(twin))).to.deep.equal([]);
    expect(reasons(healthy, stored({ memberIds }))).to.deep.equal([]);
  });

  it("are matched with the running cluster if nothing is recorded", () => {
    const none = { lastRevision: undefined, lastClusterId: undefined, generations: undefined };
    expect(reasons(healthy, { ...none, ...stored(twin) })).to.deep.equal([]);
    expect(reasons(healthy, { ...none, ...stored(own) })).to.deep.equal(["etcd-revision-went-back"]);
  });

  it("are offered after a total loss only if they are its own, also from before a restore", () => {
    for (const state of [{}, afterRestore]) {
      expect(offered(lost, { ...state, ...stored(own) })).to.deep.equal(["snapshot"]);
      expect(offered(lost, { ...state, ...stored(twin) })).to.deep.equal([]);
    }
  });

  it("are offered without a label if the cluster was restored after they were taken", () => {
    expect(offered(lost, { ...afterRestore, ...stored({ memberIds }) })).to.deep.equal(["snapshot"]);
    expect(offered(lost, { ...afterRestore, ...stored({ memberIds }, { takenAtSeconds: 60 }) })).to.deep.equal([]);
    expect(offered(lost, stored({ memberIds }))).to.deep.equal([]);
  });

  it("are not offered from a node if an earlier cluster has left them there", () => {
    const file = { path: `/s/${clusterId}-r900.db`, bytes: 1, sha256, isVerified: true, revision: 900 };
    const left = (takenAtSeconds: number) =>
      change(lost, "cp-0", fields({ snapshots: kept({ ...file, takenAtSeconds }) }));
    expect(offered(left(createdAtSeconds + 1), {})).to.deep.equal(["snapshot"]);
    expect(offered(left(createdAtSeconds - 1), {})).to.deep.equal([]);
  });
});

describe("a declared restore", () => {
  const snapshot = {
    restore: { name: "night", source: { kind: "snapshot", file: "/s/copy.db", sha256, revision: 5000 } },
  };
  const survivor = { restore: { name: "night", source: { kind: "survivor", node: "cp-0" } } };

  it("of a twin's snapshot needs consent on empty nodes [guard: restore-other-clusters-data]", () => {
    const { steps, blockers } = planEtcd(inputOf(lost, stored(twin), snapshot));
    const risks = blockers.flatMap((blocker) => blocker.risks ?? []);
    expect([steps, risks.map(({ kind }) => kind)]).to.deep.equal([[], ["foreign-source"]]);
    expect(risks[0]?.summary).to.contain(`${clusterId}@50`);
    const accept = risks.map((risk) => risk.id);
    expect(reasons(lost, stored(twin), snapshot, accept)).to.deep.equal([]);
    expect(reasons(lost, stored({ ...twin, createdBySeconds: 51 }), snapshot, accept)).to.have.length(1);
    expect(reasons(lost, stored(own), snapshot)).to.deep.equal([]);
  });

  it("of a twin's member needs consent, and is not advised", () => {
    const views = change(oneSurvivor, "cp-0", data({ createdAtSeconds: 50 }));
    expect(offered(oneSurvivor, {})).to.deep.equal(["survivor"]);
    expect(offered(views, {})).to.deep.equal([]);
    const { blockers } = planEtcd(inputOf(views, {}, survivor));
    expect(blockers.flatMap(({ risks = [] }) => risks.map(({ kind }) => kind))).to.contain("foreign-source");
  });

  it("of a survivor changes nothing if this machine has no space for its snapshot [guard: restore-survivor-to-full-disk]", () => {
    const disks = (freeBytes: number) => ({ disks: [{ directory: "/home/me", freeBytes, copies: 2 }] });
    const { steps, blockers } = planEtcd(inputOf(oneSurvivor, disks(15e6), survivor));
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["local-disk-full"]]);
    expect(blockers[0]?.message).to.contain("/home/me");
    expect(reasons(oneSurvivor, disks(30e6), survivor)).to.deep.equal([]);
  });
});

describe("generationsToRecord", () => {
  const quorum = assess(inputOf(healthy, {})).assessment.quorum ?? expect.fail("no quorum");
  const idsAfter = (more: object) => generationsToRecord(recorded, { ...quorum, ...more }).map(({ marks }) => marks);

  it("keeps the marks of replaced members and of restored clusters, but not those of an emptied one", () => {
    expect(idsAfter({ marks: [createdAtSeconds, 7] })).to.deep.equal([[createdAtSeconds, 7]]);
    expect(idsAfter({ clusterId: id(77), createdAtSeconds: undefined, marks: [9] })).to.deep.equal([own.marks, [9]]);
    expect(idsAfter({ createdAtSeconds: nowSeconds, marks: [nowSeconds] })).to.deep.equal([[nowSeconds]]);
  });
});

describe("a source that nothing links to the cluster", () => {
  it("needs consent if it has another cluster ID [guard: restore-unlinked-source]", () => {
    const restored = { lastClusterId: id(77), generations: [{ clusterId: id(77), marks: [9] }] };
    const restore = { name: "night", source: { kind: "snapshot", file: "/s/copy.db", sha256, revision: 5000 } };
    const risksWith = (identity: CopyIdentity, history: object) =>
      planEtcd(inputOf(lost, { ...history, ...stored(identity) }, { restore })).blockers.flatMap(({ risks = [] }) =>
        risks.map(({ kind }) => kind),
      );
    expect(risksWith(twin, restored)).to.deep.equal(["foreign-source"]);
    const withoutUid = { ...restored, generations: undefined };
    expect(risksWith({ ...twin, kubeSystem: { uid: "u" } }, withoutUid)).to.deep.equal(["foreign-source"]);
    expect(risksWith({ ...twin, replacedBy: [id(77)] }, restored)).to.deep.equal([]);
    expect(risksWith(own, afterRestore)).to.deep.equal([]);
  });

  it("needs consent on empty nodes if it has nothing but the cluster's ID [guard: restore-unconfirmed-source]", () => {
    const restore = { name: "night", source: { kind: "snapshot", file: "/s/cron.db", sha256, revision: 5000 } };
    const risksWith = (identity: CopyIdentity, more = {}) =>
      planEtcd(inputOf(lost, { sourceComparison: { identity, members: {}, ...more } }, { restore })).blockers.flatMap(
        ({ risks = [] }) => risks.map(({ kind }) => kind),
      );
    expect(risksWith({ memberIds })).to.deep.equal(["foreign-source"]);
    expect(risksWith({ memberIds }, { sharesHistory: true })).to.deep.equal([]);
    expect(risksWith(own)).to.deep.equal([]);
    expect(risksWith({}, { isUnreadable: true })).to.deep.equal(["foreign-source"]);
  });
});

describe("a declared snapshot that cannot be read", () => {
  it("does not keep stopped members from being started", () => {
    const restore = { name: "night", source: { kind: "snapshot", file: "/s/cron.db", sha256, revision: 10 } };
    const sourceComparison = { snapshot: { revision: 10, kubeSystem: {} }, isUnreadable: true, members: {} };
    const views = healthy.reduce((all, { node }) => change(all, node, stopped), healthy);
    const { steps } = planEtcd(inputOf(views, { sourceComparison }, { restore }));
    expect(steps.map(({ kind }) => kind))
      .to.include("etcdStartMember")
      .and.not.to.include("etcdArchiveData");
  });
});

describe("a rollback of a cluster with a corrupt member", () => {
  it("quarantines it before any stop, and saves another member's data [guard: keep-corrupt-data-as-way-back]", () => {
    const hash = { kind: "seen", value: { hash: "1", revision: cluster.revision, compactRevision: 900 } };
    const views = change(healthy, "cp-0", fields({ hash }));
    const source = { kind: "snapshot", file: "/s/copy.db", sha256, revision: 10, aboveRevision: 5000 };
    const restore = { name: "back", source: { ...source, replacesClusters: [clusterId] } };
    const { steps } = planEtcd(inputOf(views, {}, { restore }));
    const first = steps.find(({ kind }) => kind === "etcdQuarantineData" || kind === "etcdStopMember");
    expect(first).to.include({ kind: "etcdQuarantineData", node: "cp-0" });
    expect([healthy, views].map(newestResponder)).to.deep.equal(["cp-0", "cp-1"]);
  });
});

describe("hashDoubtOf", () => {
  const hashOf = (hash: string, revision = cluster.revision) =>
    fields({ hash: { kind: "seen", value: { hash, revision, compactRevision: 900 } } });
  const unread = fields({ hash: { kind: "not-requested" } });
  const doubts = (views) => ["cp-0", "cp-1", "cp-2"].map((node) => hashDoubtOf(views, node));

  it("trusts a member only if a peer has the same hash", () => {
    expect(doubts(healthy)).to.deep.equal([undefined, undefined, undefined]);
    expect(doubts(change(healthy, "cp-0", unread))).to.deep.equal(["uncompared", undefined, undefined]);
    expect(doubts(change(healthy, "cp-0", hashOf("1", 7)))).to.deep.equal(["uncompared", undefined, undefined]);
    expect(doubts(change(healthy, "cp-0", hashOf("1")))).to.deep.equal(["disputed", undefined, undefined]);
    const two = change(change(healthy, "cp-0", hashOf("1")), "cp-2", unread);
    expect(doubts(two)).to.deep.equal(["disputed", "disputed", "uncompared"]);
  });
});
