// Tests the identity of an etcd without Kubernetes, and the adoption of a cluster whose identity is not recorded.

import { expect } from "chai";
import { type EtcdHistory, observedViews } from "../../../src/etcd/assessment";
import { bootstrapClusterId, idsRestoredUnder, offeredRestoreNames } from "../../../src/etcd/cluster-id";
import { identityToDeclare, originToRecord, withDeclaredIdentity } from "../../../src/etcd/plan/assess/emptied";
import { servingClusters } from "../../../src/etcd/plan/assess/votes";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { etcdStateOutputs, recordedState } from "../../../src/runs/state/etcd-history";
import { expectWording } from "../../wording";
import { planAdopted } from "./adopted";
import {
  type Change,
  change,
  data,
  day,
  declare,
  fields,
  healthyViews,
  id,
  membership,
  noHistory,
  nowSeconds,
  peerUrl,
  planInput,
  status,
} from "./builders";

const alone = membership(["cp-0"], { revision: 5000 });
const { clusterId } = alone;
const longAgo = nowSeconds - 90 * day;
const justNow = nowSeconds - 60;
const uid = "22222222-2222-4222-8222-222222222222";
const bare = fields({ kubeSystem: {} });
const created = (createdAtSeconds: number): Change => data({ createdAtSeconds });
const namespace = (createdAtSeconds: number): Change => fields({ kubeSystem: { uid, createdAtSeconds } });
const viewsOf = (changes: readonly Change[]) => change(healthyViews(alone, ["cp-0"]), "cp-0", bare, ...changes);

const newStack: EtcdHistory = { ...recordedState({}), backups: [] };
const oldState: EtcdHistory = { ...recordedState({ etcdLastRevision: 1000, etcdLastCluster: clusterId }), backups: [] };
const recorded: EtcdHistory = { ...oldState, lastCreatedBySeconds: longAgo };

function plan(history: EtcdHistory, changes: readonly Change[], declared: object = {}) {
  return planEtcd(planInput(declare(1, "systemd", declared), viewsOf(changes), { history }));
}

const refusals = (...args: Parameters<typeof plan>) => plan(...args).blockers.map(({ reason }) => reason);

const onceAdopted = (history: EtcdHistory, changes: readonly Change[]) =>
  planAdopted(planInput(declare(1, "systemd"), viewsOf(changes), { history })).assessment.clusterState.kind;

function serving(...changes: readonly Change[]) {
  const views = observedViews(viewsOf(changes));
  return [views, servingClusters(declare(1), views)[0] ?? expect.fail("no cluster serves")] as const;
}

const createdBy = (...args: Parameters<typeof originToRecord>) => originToRecord(...args).lastCreatedBySeconds;

describe("an etcd without Kubernetes", () => {
  it("is refused if it was created again, above the recorded revision [guard: trust-cluster-created-again]", () => {
    const { assessment, steps, blockers } = plan(recorded, [created(justNow)]);
    expect([assessment.quorum, steps, blockers[0]?.reason]).to.deep.equal([undefined, [], "etcd-forked"]);
    expectWording(`${blockers[0]?.message}\n${blockers[0]?.nextStep}`);
  });

  it("is refused if it started empty with the ID of a restore that the state lacks [guard: trust-emptied-successor]", () => {
    const etcd = declare(1, "systemd");
    const [successor] = idsRestoredUnder(etcd, offeredRestoreNames(clusterId)[0]);
    const reasonsWith = (...changes: readonly Change[]) => {
      const views = change(healthyViews({ ...alone, clusterId: successor }, ["cp-0"]), "cp-0", bare, ...changes);
      return planEtcd(planInput(etcd, views, { history: recorded })).blockers.map(({ reason }) => reason);
    };
    expect([reasonsWith(), reasonsWith(created(justNow))]).to.deep.equal([[], ["etcd-forked"]]);
  });

  it("is healthy with its first log, and with a log that was purged or restored", () => {
    for (const changes of [[created(longAgo)], []])
      expect(plan(recorded, changes).assessment.clusterState.kind).to.equal("healthy");
  });

  describe("whose log is purged", () => {
    const purged = (directoryCreatedAtSeconds?: number) => data({ isLogPurged: true, directoryCreatedAtSeconds });

    it("needs consent if all directories are new [guard: trust-cluster-of-new-directories]", () => {
      expect(refusals(recorded, [purged(longAgo)])).to.deep.equal([]);
      const { blockers } = plan(recorded, [purged(justNow)]);
      const name = `${clusterId}@${justNow}`;
      expect(blockers[0]?.message).to.contain("may have started empty");
      expect(blockers[0]?.risks?.[0]?.summary).to.contain(`cluster ${name}`);
      expect(onceAdopted(recorded, [purged(justNow), status({ revision: 5 })])).to.equal("healthy");
    });

    it("is still proven after its members were replaced or restored", () => {
      const replaced = data({ directoryCreatedAtSeconds: justNow });
      expect(refusals(recorded, [replaced])).to.deep.equal([]);
      const lastCreatedBySeconds = createdBy(...serving(replaced, created(longAgo)), recorded) ?? 0;
      expect(refusals({ ...recorded, lastCreatedBySeconds }, [purged(justNow)])).to.deep.equal([]);
    });

    const marked = (...directoryMarks: number[]) => data({ isLogPurged: true, directoryMarks });

    it("needs consent once if nothing shows its age [guard: trust-cluster-of-unknown-age]", () => {
      const name = `${clusterId}@77`;
      expect(plan(recorded, [marked(77)]).blockers[0]?.risks?.[0]?.summary).to.contain(`cluster ${name}`);
      expect(onceAdopted(recorded, [marked(77)])).to.equal("healthy");
      const outputs = etcdStateOutputs({ ...recorded, ...originToRecord(...serving(marked(77)), recorded) });
      expect(refusals({ ...recordedState(outputs), backups: [] }, [marked(77)])).to.deep.equal([]);
    });

    it("is identified by its marks from init on", () => {
      const identity = identityToDeclare(...serving(marked(77)));
      const history = withDeclaredIdentity(declare(1, "systemd", { identity }), newStack);
      expect([77, 78].map((mark) => refusals(history, [marked(mark)]))).to.deep.equal([[], ["etcd-forked"]]);
    });
  });

  it("is refused if it was emptied with the clock set back [guard: trust-cluster-without-recorded-mark]", () => {
    const history = { ...recorded, lastMarks: [77, longAgo] };
    const before = longAgo - day;
    const purged = data({ isLogPurged: true, directoryCreatedAtSeconds: before, directoryMarks: [78, before] });
    for (const emptied of [created(before), purged]) {
      expect(refusals(history, [emptied])).to.deep.equal(["etcd-forked"]);
      expect(onceAdopted(history, [emptied])).to.equal("healthy");
    }
    const copied = data({ createdAtSeconds: longAgo, directoryMarks: [78] });
    const restored = data({ directoryMarks: [78] });
    expect(refusals(history, [copied])).to.deep.equal([]);
    expect(refusals(history, [data({ state: "empty", isDeletedUnderProcess: true })])).to.deep.equal([
      "etcd-quorum-would-be-lost",
    ]);
    // An emptied cluster looks like this too, once all its members were replaced.
    expect(refusals(history, [restored])).to.deep.equal(["etcd-forked"]);
    expect(plan(history, [restored]).blockers[0]?.risks?.[0]?.summary).to.contain(`cluster ${clusterId}@78`);
    expect(onceAdopted(history, [restored])).to.equal("healthy");
  });

  it("is kept with consent at any revision", () => {
    expect(onceAdopted(recorded, [created(justNow), status({ revision: 5 })])).to.equal("healthy");
  });

  it("is not taken for the declared restore, whose token gives it that restore's ID", () => {
    const restore = { name: "night", source: { kind: "snapshot", file: "a.db", sha256: "a".repeat(64), revision: 9 } };
    const restored = status({ clusterId: bootstrapClusterId([peerUrl("cp-0")], "quorate-night") });
    expect(plan(recorded, [restored], { restore }).assessment.quorum?.isRestored).to.equal(true);
    expect(plan(recorded, [restored, created(justNow)], { restore }).assessment.quorum).to.equal(undefined);
  });

  it("is identified from init on", () => {
    const identity = identityToDeclare(...serving(created(longAgo)));
    expect(identity).to.equal(`${clusterId}@${longAgo}+${longAgo}`);
    const history = withDeclaredIdentity(declare(1, "systemd", { identity }), newStack);
    expect([longAgo, justNow].map((time) => refusals(history, [created(time)]))).to.deep.equal([[], ["etcd-forked"]]);
  });

  it("gets the time of its first observation if its log was purged, and keeps that time", () => {
    expect(createdBy(...serving(), oldState)).to.equal(nowSeconds);
    expect(createdBy(...serving(), recorded)).to.equal(longAgo);
    expect(createdBy(...serving(), { ...recorded, lastClusterId: id(7) })).to.equal(nowSeconds);
    expect(recordedState(etcdStateOutputs(recorded)).lastCreatedBySeconds).to.equal(longAgo);
  });

  it("gets a time with kube-system too, but none if its store could not be read", () => {
    expect(createdBy(...serving(namespace(longAgo), created(longAgo)), oldState)).to.equal(longAgo);
    expect(createdBy(...serving(fields({ kubeSystem: undefined }), created(longAgo)), oldState)).to.equal(undefined);
  });
});

describe("a cluster without a recorded identity", () => {
  const bak = { path: "/var/lib/etcd/member.bak", writtenAtSeconds: justNow - 60, clusterId };
  const beside = (more: object = {}): Change => data({ others: [{ ...bak, ...more }] });
  const emptied = [
    { store: namespace(justNow), name: uid },
    { store: created(justNow), name: `${clusterId}@${justNow}` },
  ];

  it("needs consent by name next to earlier data [guard: adopt-cluster-beside-earlier-data]", () => {
    for (const history of [newStack, oldState])
      for (const { store, name } of emptied) {
        const { assessment, steps, blockers } = plan(history, [store, beside()]);
        expect([assessment.quorum, steps, blockers[0]?.reason]).to.deep.equal([undefined, [], "etcd-forked"]);
        expect(blockers[0]?.nextStep.toString()).to.match(
          /^run `quorate restore --data-dir cp-0:\S+member.bak --accept roll-back-\w+`/,
        );
        expect(blockers[0]?.risks?.[0]?.summary).to.contain(`cluster ${name}`);
        expect(onceAdopted(history, [store, beside()])).to.equal("healthy");
      }
  });

  it("needs it if kube-system is newer than the API server's manifest [guard: adopt-cluster-younger-than-its-manifests]", () => {
    const judge = (sinceSeconds: number, changes: readonly Change[], planWith = planEtcd) => {
      const views = viewsOf(changes).map((view) => ({ ...view, apiServerSinceSeconds: sinceSeconds }));
      const { blockers } = planWith(planInput(declare(1, "systemd"), views, { history: noHistory }));
      const identity = identityToDeclare(observedViews(views), serving(...changes)[1]);
      return [blockers.map(({ reason }) => reason), identity];
    };
    const fresh = [created(justNow), namespace(justNow)];
    expect(judge(longAgo, fresh)).to.deep.equal([["etcd-forked"], undefined]);
    expect(judge(longAgo, fresh, planAdopted)[0]).to.deep.equal([]);
    const underApiServer = [created(justNow), fields({ writers: [{ name: "kube-apiserver", isRunning: true }] })];
    expect(judge(longAgo, underApiServer)).to.deep.equal([["etcd-forked"], undefined]);
    expect(judge(longAgo, underApiServer, planAdopted)[0]).to.deep.equal([]);
    expect([judge(justNow - 600, underApiServer)[0], judge(longAgo, [created(justNow)])[0]]).to.deep.equal([[], []]);
    const [installed, restored, settled] = [
      judge(justNow - 600, fresh),
      judge(longAgo, [namespace(justNow)]),
      judge(longAgo, [created(longAgo + day), namespace(longAgo + day)]),
    ];
    for (const result of [installed, restored, settled]) expect(result).to.deep.equal([[], uid]);
  });

  it("is told how to rescue the data if its only member has lost its files while it runs", () => {
    const { steps, blockers } = plan(oldState, [data({ state: "empty", isDeletedUnderProcess: true })]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-quorum-would-be-lost"]);
    expect(steps).to.deep.equal([]);
    expectWording(`${blockers[0]?.message}\n${blockers[0]?.nextStep}`);
  });

  it("needs it also if the earlier data was copied later", () => {
    const copied = beside({ writtenAtSeconds: nowSeconds, createdAtSeconds: longAgo });
    expect(refusals(newStack, [created(justNow), namespace(justNow + 5), copied])).to.deep.equal(["etcd-forked"]);
  });

  it("needs it also if the clock was set back, but not next to a later cluster's data", () => {
    const besideLater = (writtenAtSeconds: number) =>
      refusals(newStack, [created(longAgo), beside({ writtenAtSeconds, createdAtSeconds: justNow })]);
    expect([besideLater(nowSeconds + day), besideLater(nowSeconds)]).to.deep.equal([["etcd-forked"], []]);
  });

  it("is not declared by init next to earlier data [guard: declare-emptied-cluster]", () => {
    for (const { store, name } of emptied) {
      expect(identityToDeclare(...serving(store, beside()))).to.equal(undefined);
      expect(identityToDeclare(...serving(store))?.split("+")[0]).to.equal(name);
    }
  });

  it("is adopted next to its own copy, and next to the source of its restore", () => {
    const source = beside({ createdAtSeconds: longAgo });
    for (const changes of [
      [created(longAgo), source],
      [created(longAgo), beside({ createdAtSeconds: longAgo, writtenAtSeconds: longAgo })],
      [namespace(longAgo + 5), source],
      [namespace(longAgo + 5), created(justNow), source],
      [source],
    ])
      expect(plan(oldState, changes).assessment.clusterState.kind).to.equal("healthy");
  });

  it("is adopted next to data that is not the recorded cluster's", () => {
    expect(refusals(oldState, [namespace(justNow), beside({ clusterId: id(7) })])).to.deep.equal([]);
  });

  it("only gets a note without a stack, which could not record consent", () => {
    const { blockers, notes } = plan(noHistory, [created(justNow), beside()]);
    expect([blockers, notes.some(({ kind }) => kind === "etcd-started-empty")]).to.deep.equal([[], true]);
  });
});
