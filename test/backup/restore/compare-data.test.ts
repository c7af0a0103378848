// Plans restores over a member's data, with real snapshot files and the recorded files of a killed member.

import { copyFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { DataComparison } from "../../../src/backup/restore/compare-data";
import { writeLabel } from "../../../src/backup/snapshot/label";
import { directoryStore } from "../../../src/backup/stores/directory";
import { kindOfId } from "../../../src/core/consent/ids";
import { observedViews } from "../../../src/etcd/assessment";
import { clusterIdOf } from "../../../src/etcd/cluster-id";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { KeyValue } from "../../../src/etcd-data/key-space";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { costOfSnapshot } from "../../../src/runs/restore/cost";
import { testConsents } from "../../consents";
import {
  change,
  data,
  declare,
  healthyViews,
  id,
  leaderless,
  membership,
  nodeNames,
  noHistory,
  planInput,
  stopped,
  wiped,
} from "../../etcd/plan/builders";
import { keySpaceOf, keyValue, pair } from "../../etcd-data/key-spaces";
import { recordedMember, writeMember } from "../../etcd-data/salvage/crashed-member";
import { useScratchDirectory } from "../../etcd-data/scratch-directory";
import { expectWording } from "../../wording";
import { storeBackup } from "../repository/stored-backups";

describe("a restore over a member's data", () => {
  const pathOf = useScratchDirectory();
  const member = recordedMember();
  const names = nodeNames(3);
  const clusterId = clusterIdOf([id(1)]);
  const createdAtSeconds = 50;
  const later = member.revision + 100;
  const serving = (cluster = clusterId, revision = member.revision) =>
    names.reduce(
      (views, node) => change(views, node, data({ createdAtSeconds })),
      healthyViews(membership(names, { clusterId: cluster, revision }), names),
    );
  const allStopped = (cluster = clusterId, revision = member.revision) =>
    names.reduce(
      (views, node) => change(views, node, stopped, data({ offline: { revision, totalKeys: 9 } })),
      serving(cluster),
    );
  const onlyFirst = (views = allStopped()) => change(change(views, "cp-1", wiped), "cp-2", wiped);
  const disk = {
    async copyWal(_node: string, _wal: string, into: string) {
      writeMember(pathOf("data"), member, {});
      cpSync(pathOf("data/member/wal"), into, { recursive: true });
      copyFileSync(pathOf("data/member/snap/db"), `${into}/db`);
      return { kind: "done" };
    },
  };

  async function plan(
    views,
    {
      entries = member.entries,
      nodes = disk,
      history = noHistory,
      accept = [],
      more = {},
      isPlain = false,
      ...declared
    } = {},
  ) {
    const file = pathOf("s.db");
    const otherBuckets = () => new Map([["members", [pair(id(1), '{"peerURLs":[]}')]]]);
    const { sha256 } = writeSnapshot(file, keySpaceOf([...entries, keyValue("/later", "x", later)]), { otherBuckets });
    writeLabel(file, { identity: isPlain ? {} : { clusterId, marks: [createdAtSeconds] } });
    const source = { kind: "snapshot", file, sha256, revision: later, ...more };
    const etcd = declare(3, "systemd", { restore: { name: "night", source }, ...declared });
    const sourceComparison = await new DataComparison(etcd, source).compare(observedViews(views), nodes);
    const consents = testConsents({ accept });
    const { steps, blockers } = planEtcd(
      planInput(etcd, views, { history: { ...history, sourceComparison }, consents }),
    );
    return {
      replaces: steps.some(({ kind }) => kind === "etcdArchiveData"),
      starts: steps.some(({ kind }) => kind === "etcdStartMember"),
      ids: blockers.flatMap(({ risks = [] }) => risks.map((risk) => risk.id)),
      by: consents.accepted.map(({ by }) => by),
      text: blockers.map(({ message, nextStep }) => `${message}\n${nextStep}`).join("\n"),
    };
  }

  async function expectRisk(views, given = {}) {
    const refused = await plan(views, given);
    expect([refused.replaces, refused.ids.length]).to.deep.equal([false, 1]);
    expect(await plan(views, { ...given, accept: refused.ids })).to.deep.include({ replaces: true, by: ["accept"] });
    return refused;
  }

  it("needs no consent if the snapshot has all of that data", async () => {
    expect(await plan(onlyFirst())).to.deep.include({ replaces: true, by: [] });
  });

  it("takes a plain snapshot as the cluster's own only if it shares a member's history", async () => {
    const rollBack = { isPlain: true, more: { replacesClusters: [clusterId] } };
    const kinds = async (given) => (await plan(onlyFirst(), given)).ids.map(kindOfId);
    const ofTwin = member.entries.map((entry: KeyValue) => ({ ...entry, value: Buffer.from("other") }));
    expect(await kinds({ isPlain: true })).to.deep.equal([]);
    expect(await kinds(rollBack)).to.deep.equal([]);
    expect(await kinds({ ...rollBack, entries: ofTwin })).to.deep.equal(["foreign-source"]);
    expect(await kinds({ ...rollBack, nodes: {} })).to.deep.equal(["foreign-source"]);
  });

  it("needs consent for another cluster with the same IDs and a higher revision [guard: restore-over-other-history]", async () => {
    const entries = member.entries.map((entry: KeyValue, index) =>
      index === 0 ? { ...entry, value: Buffer.from("other") } : entry,
    );
    expectWording((await expectRisk(onlyFirst(), { entries })).text);
    await expectRisk(onlyFirst(), { entries: [] });
  });

  it("needs consent if the data cannot be downloaded [guard: restore-over-uncompared-data]", async () => {
    expectWording((await expectRisk(onlyFirst(), { nodes: {} })).text);
  });

  it("needs consent for a crashed survivor if its log, or a peer's, cannot be copied [guard: restore-past-unread-log]", async () => {
    const survivor = { restore: { name: "night", source: { kind: "survivor", node: "cp-0" } } };
    const etcd = declare(5, "systemd", survivor);
    const five = nodeNames(5);
    const crashed = [stopped, data({ offline: { revision: member.revision, totalKeys: 9 } })];
    const views = five.reduce(
      (seen, node, index) => change(seen, node, ...(index < 2 ? crashed : [wiped])),
      healthyViews(membership(five, { clusterId, revision: member.revision }), five),
    );
    const blockers = async (failing?: string) => {
      const nodes = {
        copyWal: async (node, ...paths) =>
          node === failing ? { kind: "failed", message: "cut" } : disk.copyWal(node, ...paths),
      };
      const sourceComparison = await new DataComparison(etcd, etcd.restore.source).compare(observedViews(views), nodes);
      return planEtcd(planInput(etcd, views, { history: { ...noHistory, sourceComparison } })).blockers;
    };
    expect(await blockers()).to.deep.equal([]);
    for (const node of ["cp-0", "cp-1"]) {
      const [{ where, risks, message, nextStep }] = await blockers(node);
      expect([where, risks[0].kind]).to.deep.equal([node, "discard-data"]);
      expectWording([message, String(nextStep)]);
    }
  });

  it("advises stopping a member without a quorum that serves no snapshot", async () => {
    const views = onlyFirst(change(serving(clusterId, member.revision), "cp-0", leaderless));
    expectWording((await expectRisk(views, {})).text);
  });

  it("takes the revision from the file", async () => {
    const newer = onlyFirst(allStopped(clusterId, later + 1));
    await expectRisk(newer, { more: { revision: later + 5 } });
  });

  const history = { ...noHistory, lastRevision: 5, lastClusterId: clusterId };

  it("keeps a stopped cluster that was restored since, with an outdated state or none", async () => {
    for (const revision of [member.revision, 1e9]) {
      await expectRisk(allStopped(id(77), revision), { history });
      expect((await plan(allStopped(id(77), revision))).replaces).to.equal(false);
    }
  });

  it("keeps its ID under a writer and after an interruption, but not for other data or another source", async () => {
    const { ids: accept } = await expectRisk(serving(id(77)), { history });
    for (const views of [serving(id(77), 1e9), allStopped(id(77)), change(allStopped(id(77)), "cp-1", wiped)])
      expect(await plan(views, { history, accept })).to.deep.include({ replaces: true, by: ["accept"] });
    expect((await plan(allStopped(id(78)), { history, accept })).replaces).to.equal(false);
    expect((await plan(allStopped(id(77)), { history, accept, entries: [] })).replaces).to.equal(false);
  });

  it("ends the consent for a stopped cluster when its quorum returns [guard: roll-back-without-every-consent]", async () => {
    const { ids: accept } = await expectRisk(allStopped(id(77)), { history });
    expect((await plan(serving(id(77)), { history, accept })).replaces).to.equal(false);
  });

  it("keeps that consent while members are archived, but not for the next outage", async () => {
    const views = change(allStopped(id(77)), "cp-1", data({ offline: { revision: later, totalKeys: 9 } }));
    const { ids: accept } = await expectRisk(views, { history });
    expect((await plan(onlyFirst(views), { history, accept })).replaces).to.equal(true);
    expect((await plan(allStopped(id(77), later), { history, accept })).replaces).to.equal(false);
  });

  it("needs consent over a serving cluster if the file is not on this machine [guard: restore-unopened-over-serving-cluster]", async () => {
    const more = { file: pathOf("only-on-a-node.db") };
    await expectRisk(serving(), { more });
    const wentBack = { ...history, lastRevision: later };
    expect(await plan(serving(), { more, history: wentBack })).to.deep.include({ replaces: true, by: [] });
  });

  it("starts stopped members although the declared snapshot is damaged", async () => {
    writeFileSync(pathOf("bad.db"), "damaged");
    expect(await plan(allStopped(), { history, more: { file: pathOf("bad.db") } })).to.deep.include({
      replaces: false,
      starts: true,
    });
  });

  it("counts the objects on a stopped member's disk, and gives no count for unread data [guard: count-objects-of-unread-data]", async () => {
    await storeBackup(directoryStore(pathOf("store")), "2026-03-01", {}, olderSnapshot());
    const site = { controlPlane: {} };
    const session = {
      context: { cwd: "/", env: {} },
      options: { store: pathOf("store") },
      site,
      etcd: declare(3),
      views: allStopped(),
      directory: pathOf("."),
    };
    const cost = (nodes) => costOfSnapshot({ ...session, nodes }, { keys: keySpaceOf([]) }, []);
    const objects = member.entries.filter(({ key }) => !/^\/registry\/(events|leases|masterleases)\//.test(key));
    expect((await cost(disk)).diff?.changes).to.have.length(objects.length);
    expect((await cost({})).diff).to.equal(undefined);
  });

  function olderSnapshot(): Buffer {
    writeSnapshot(pathOf("older.db"), keySpaceOf([keyValue("/a", "1")], 7));
    return readFileSync(pathOf("older.db"));
  }
});
