// The nodes' record of a restore: what it holds, who reports it, and when it ends.

import { expect } from "chai";
import { writeRestoreRecord } from "../../../src/control-plane/converge/restore-record";
import { UndoneStops } from "../../../src/control-plane/converge/undone-stops";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import { withRestore } from "../../../src/control-plane/plan/restore/request";
import { idsRestoredUnder } from "../../../src/etcd/cluster-id";
import { answered } from "../../../src/etcd/observation";
import { renderEndpoints } from "../../../src/etcd/text/etcd-text";
import { seen, unknown } from "../../../src/nodes/observation";
import { parseRestoreRecord } from "../../../src/nodes/restore-record";
import { nameRestore } from "../../../src/runs/restore/naming";
import { sourceToGoBack } from "../../../src/runs/restore/unfinished";
import { advance } from "../../../src/simulator/advance";
import { playEpisode } from "../../../src/simulator/episode/play";
import { episodeSchema } from "../../../src/simulator/episode/script";
import { injectFault } from "../../../src/simulator/faults";
import { observeNode } from "../../../src/simulator/observe/node";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const controlPlane = etcdDeclaration({}, 3);
const { etcd } = controlPlane;
const names = Object.keys(etcd.members);
const sha256 = "a".repeat(64);
const lose = (node) => [
  { kind: "service-stopped", node, service: "kubelet" },
  { kind: "member-fault", node, fault: { kind: "etcd-killed", node } },
  { kind: "etcd-data-lost", node, state: "empty" },
];

function observe(faults = [], more = undefined) {
  const world = advance(faults.reduce(injectFault, kubeadmWorld(3)), 5);
  const observations = names.map((node) => observeNode(world, node, controlPlane));
  if (more === undefined) return observations;
  const now = observations[0].host.value.timeSeconds;
  const record = {
    version: 1,
    name: "night",
    operator: "ops@laptop",
    startedAtSeconds: now - 60,
    writtenAtSeconds: now - (more.ageSeconds ?? 0),
    phase: "replacing",
    source: { kind: "snapshot", description: "backup 7", sha256 },
    members: names.map((node) => ({ node, name: node, peerUrl: etcd.members[node].peerUrl })),
    revision: 5_000_000_000,
    replaced: { clusterId: "abc", revision: 900 },
    isRollBack: true,
    ...more,
  };
  return observations.map((own) => ({ ...own, restore: seen(parseRestoreRecord(JSON.stringify(record))) }));
}

const plan = (observations, more = {}) => planOnce({ controlPlane, observations, history: noHistory, ...more });
const reported = ({ notes }) => notes.filter(({ kind }) => kind.startsWith("restore-"));

describe("the record of a restore", () => {
  const allLost = names.flatMap(lose);
  const source = { kind: "snapshot", file: "/srv/s.db", sha256, revision: 800 };
  const restoring = { controlPlane: withRestore(controlPlane, { name: "night", source }), request: "data" };

  it("is due on every node before the first step", () => {
    const { restoreRecord } = plan(observe(allLost), restoring);
    expect(restoreRecord.nodes).to.deep.equal(names);
    expect(restoreRecord.record).to.deep.include({ name: "night", phase: "preparing" });
    expect(parseRestoreRecord(JSON.stringify(restoreRecord.record))).to.deep.equal(restoreRecord.record);
  });

  it("stops the restore only if no node has it [guard: restore-without-record]", async () => {
    const planned = plan(observe(allLost), restoring);
    const failed = { kind: "failed", message: "No space left on device" };
    const write = (works) =>
      writeRestoreRecord(planned, { recordRestore: async (node) => (node === works ? { kind: "done" } : failed) });
    expect(await write("cp-2")).to.equal(undefined);
    expect(await write("none")).to.equal(failed);
  });

  it("raises the restored revision above its own", () => {
    const { steps } = plan(observe(allLost, {}), restoring);
    expect(steps.find(({ kind }) => kind === "etcdRestoreSnapshot").revisionsBehind).to.equal(5_000_000_000 - 800);
  });

  it("is a fault with two commands while the cluster is not whole, and a note after a day", () => {
    const [found] = reported(plan(observe(allLost, {})));
    expect(found.severity).to.equal("fault");
    expect(found.cause).to.contain("ops@laptop began to restore backup 7");
    expect(found.nextStep).to.contain("`quorate restore --finish`").and.contain("`quorate restore --go-back`");
    expect(reported(plan(observe(allLost, { ageSeconds: 90_000 })))[0].severity).to.equal("note");
  });

  it("repeats the consent to a rollback only for the data that it was given for", () => {
    const lost = ["cp-1", "cp-2"].flatMap(lose);
    const [{ etcd: own }] = observe(lost);
    const { clusterId, revision } = answered(own.value.status);
    const advised = (seenRevision) =>
      reported(plan(observe(lost, { replaced: { clusterId, revision: seenRevision } })))[0].nextStep;
    expect(advised(revision)).to.contain("--finish --roll-back");
    expect(advised(revision - 1)).not.to.contain("--roll-back");
  });

  it("ends once the cluster is whole, whoever has repaired it", () => {
    const planned = plan(observe([], {}));
    expect(reported(planned)).to.deep.equal([]);
    expect(planned.restoreRecord.record.phase).to.equal("ended");
    expect(reported(plan(observe(lose("cp-2"), {})))).to.deep.equal([]);
  });

  it("stops a run whose restore another operator has ended [guard: go-on-with-ended-restore]", () => {
    const { steps, blockers } = plan(observe(allLost, { phase: "ended" }), restoring);
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["run-overtaken"]]);
  });

  it("stops a rollback whose cluster was started again by hand [guard: restore-over-restarted-cluster]", () => {
    const observations = observe();
    const replacesClusters = [observations[0].etcd.value.status.value.clusterId];
    const restore = { name: "night", source: { ...source, replacesClusters } };
    const planned = plan(observations, { controlPlane: withRestore(controlPlane, restore), request: "data" });
    const stoppedBy = (...steps) => {
      const stops = new UndoneStops();
      for (const [kind, node] of steps) stops.noteStep({ kind, node });
      return stops.check(planned, observations)?.reason;
    };
    const [one, two] = names.map((node) => ["etcdStopMember", node]);
    expect([stoppedBy(one, two), stoppedBy(["etcdStopWriters", "cp-0"])]).to.deep.equal([
      "run-overtaken",
      "run-overtaken",
    ]);
    const late = new UndoneStops();
    late.noteStep({ kind: "etcdStopWriters", node: "cp-0" });
    const parked = observe([{ kind: "manifest-removed", node: "cp-0", fileName: "kube-apiserver.yaml" }]);
    expect(late.check(planned, parked), "a container that is still listed").to.equal(undefined);
    // A reboot starts a single member, and the cluster has served all the time.
    expect([stoppedBy(), stoppedBy(one), stoppedBy(one, two, ["etcdStartMember", "cp-1"])]).to.deep.equal(
      Array(3).fill(undefined),
    );
  });

  it("is not trusted if it is damaged or has another version", () => {
    const text = JSON.stringify(observe([], {})[0].restore.value);
    for (const bad of [text.slice(0, 100), text.replace('"version":1', '"version":2'), text.replace("backup 7", "`x`")])
      expect(parseRestoreRecord(bad)).to.equal(undefined);
    const observations = observe(allLost).map((own) => ({ ...own, restore: unknown("it is damaged") }));
    expect(reported(plan(observations)).map(({ kind }) => kind)).to.deep.equal(
      names.map(() => "restore-record-damaged"),
    );
  });

  it("refuses to repeat the rollback that the serving cluster comes from [guard: repeat-restore]", () => {
    const [clusterId] = idsRestoredUnder(etcd, "night");
    const observations = structuredClone(observe([], { phase: "ended" }));
    for (const own of observations) own.etcd.value.status.value.clusterId = clusterId;
    const name = (lastClusterId) => {
      const site = { history: () => ({ lastClusterId }) };
      return nameRestore({ site, etcd, options: { rollBack: true } }, source, observations);
    };
    expect(() => name(clusterId)).to.throw("ops@laptop has already restored this source");
    expect(() => name("abc")).to.throw("ops@laptop has already restored this source");
  });

  it("does not go back to less than the old cluster had [guard: go-back-to-older-data]", async () => {
    const refusal = await sourceToGoBack({ etcd, print: () => undefined }, observe(allLost, {})).catch(String);
    expect(refusal).to.contain("the old cluster had reached revision 900");
  });

  it("does not go back while the restore is declared [guard: go-back-with-declared-restore]", async () => {
    const refusal = await sourceToGoBack({ etcd: restoring.controlPlane.etcd }, observe(allLost, {})).catch(String);
    expect(refusal).to.contain("while this restore is declared");
  });

  for (const way of ["finish", "go-back"])
    it(`lets a second operator without a state ${way.replace("-", " ")}`, async function () {
      this.timeout(60_000);
      const events = [
        { kind: "backup" },
        { kind: "clients-write", revisions: 20 },
        { kind: "restore", rollBack: true, killed: { step: 11 } },
        { kind: "hand-over", way, hasState: false },
      ];
      const topology = { kind: "kubeadm", nodes: 3, declaresEtcd: true };
      const episode = episodeSchema.parse({
        version: 1,
        name: way,
        title: way,
        seed: "1",
        topology,
        files: true,
        backups: true,
        events,
      });
      const { story, violations, isHealthy } = await playEpisode(episode);
      expect({ violations, isHealthy }).to.deep.equal({ violations: [], isHealthy: true });
      expect(story.map(({ text }) => text).join("\n")).to.contain(
        `second operator: {"kind":"restore","source":{"kind":"${way}"}`,
      );
    });
});

describe("the table of members", () => {
  it("shows hashes only if they cover the same revisions", () => {
    const observations = structuredClone(observe());
    const { assessment } = plan(observations).etcd;
    const hashes = (earlier) => {
      observations.forEach((own, index) => {
        own.etcd.value.hash = {
          kind: "seen",
          value: { hash: `new${index}`, revision: 1001 + index, compactRevision: 0, earlier },
        };
      });
      return renderEndpoints(assessment, observations).match(/new\d|common/g);
    };
    expect(hashes({ hash: "common", revision: 1000 })).to.deep.equal(["common", "common", "common"]);
    expect(hashes(undefined)).to.equal(null);
  });
});
