// The nodes' record of a restore: what it holds, who reports it, and when it ends.

import { expect } from "chai";
import { recordRestoreEnd, writeRestoreRecord } from "../../../src/control-plane/converge/restore-record";
import { UndoneStops } from "../../../src/control-plane/converge/undone-stops";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import { nameFromRecord } from "../../../src/control-plane/plan/restore/command";
import { withRestore } from "../../../src/control-plane/plan/restore/request";
import { resumeRestore } from "../../../src/control-plane/plan/restore/resume";
import { idsRestoredUnder } from "../../../src/etcd/cluster-id";
import { answered } from "../../../src/etcd/observation";
import { renderEndpoints } from "../../../src/etcd/text/etcd-text";
import { seen, unknown } from "../../../src/nodes/observation";
import { parseRestoreRecord } from "../../../src/nodes/restore-record";
import { sourceToResume } from "../../../src/runs/restore/unfinished";
import { advance } from "../../../src/simulator/advance";
import { playEpisode } from "../../../src/simulator/episode/play";
import { episodeSchema } from "../../../src/simulator/episode/script";
import { injectFault } from "../../../src/simulator/faults";
import { observeNode } from "../../../src/simulator/observe/node";
import { testConsents } from "../../consents";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const controlPlane = etcdDeclaration({}, 3);
const { etcd } = controlPlane;
const names = Object.keys(etcd.members);
const sha256 = "a".repeat(64);
const refusedName = (options, source, observations) =>
  nameFromRecord({ etcd, options, history: { backups: [] } }, source, observations, testConsents()).message;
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

  describe("of a rollback, held against the old cluster", () => {
    const lost = ["cp-1", "cp-2"].flatMap(lose);
    /** `writes` were accepted after the record's last change. */
    function since(faults, { writes = 0, paused = undefined, ...more } = {}) {
      const { clusterId, revision } = answered(observe(faults)[0].etcd.value.status);
      const replaced = { clusterId, revision: revision - writes };
      const observations = structuredClone(observe(faults, { replaced, ...more }));
      for (const own of observations) own.etcd.value.service.isPaused = own.node === paused;
      return observations;
    }
    const resumed = (observations, way = "finish", rollBack = true) => {
      const next = resumeRestore({ way, rollBack }, etcd, observations);
      return next.reason ?? next.kind;
    };
    const advised = (observations) => reported(plan(observations))[0]?.nextStep.match(/restore --[^`]+/g);

    it("offers the newest data first, and repeats the consent only for the data that it was given for", () => {
      const [back, finish] = ["restore --go-back", "restore --finish"];
      expect(advised(since(lost, { paused: "cp-0" }))).to.deep.equal([back, `${finish} --roll-back`]);
      expect(advised(since(lost, { paused: "cp-0", writes: 1 }))).to.deep.equal([back, finish]);
      expect(advised(since(lost, { paused: "cp-0", isRollBack: false }))).to.deep.equal([finish, back]);
    });

    it("does not let --roll-back cover later writes [guard: finish-with-outdated-roll-back]", () => {
      expect(resumed(since(lost, { paused: "cp-0" }))).to.equal("snapshot");
      const later = since(lost, { paused: "cp-0", writes: 1 });
      expect([resumed(later), resumed(later, "finish", false)]).to.deep.equal(["restore-unfinished", "snapshot"]);
      expect(resumed(since([], { paused: "cp-2" })), "it never lost its quorum").to.equal("restore-unfinished");
    });

    it("has ended if that cluster serves, or has served and failed again [guard: resume-ended-restore]", () => {
      for (const observations of [since([]), since(lost, { writes: 1 })]) {
        expect(resumed(observations, "finish", false)).to.equal("restore-none-unfinished");
        expect(resumed(observations, "go-back")).to.equal("restore-none-unfinished");
        expect(advised(observations)).to.equal(undefined);
        expect(plan(observations).restoreRecord.record.phase).to.equal("ended");
      }
    });

    it("only starts the rest if a majority was started by hand [guard: finish-overtaken-restore]", () => {
      const observations = since([], { paused: "cp-2", wasDown: true });
      expect(resumed(observations, "finish", false)).to.equal("restore-none-unfinished");
      expect(resumed(observations, "go-back")).to.equal("restart");
      expect(advised(observations)).to.deep.equal(["restore --go-back"]);
    });

    it("stays open if an emptied cluster serves under the old ID", () => {
      expect(resumed(since([], { writes: -1, wasDown: true }), "finish", false)).to.equal("snapshot");
    });

    it("does not run again from its declaration", () => {
      const observations = since([], { writes: 1 });
      const replacesClusters = [observations[0].etcd.value.status.value.clusterId];
      const restore = { name: "night", source: { ...source, replacesClusters } };
      const { steps, blockers } = plan(observations, { controlPlane: withRestore(controlPlane, restore) });
      expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["run-overtaken"]]);
    });

    it("does not run again from the first command without a new consent", () => {
      for (const options of [{ rollBack: true }, { accept: ["discard-data-0123456789"] }])
        expect(refusedName(options, source, since([]))).to.contain("the cluster has served without it");
    });

    it("is ended on the nodes by a backup, unless a run holds a lock", async () => {
      const phasesAfter = async (observations) => {
        const phases = [];
        await recordRestoreEnd(observations, { recordRestore: async (_, { phase }) => void phases.push(phase) });
        return phases;
      };
      expect(await phasesAfter(since([]))).to.deep.equal(names.map(() => "ended"));
      expect(await phasesAfter(since([], { paused: "cp-2" }))).to.deep.equal([]);
      const locked = since([]);
      locked[0].host.value.lock = { holder: "ops" };
      expect(await phasesAfter(locked)).to.deep.equal([]);
    });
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
    const refusal = refusedName({ rollBack: true }, source, observations);
    expect(refusal).to.contain("ops@laptop has already restored this source");
  });

  it("does not go back to less than the old cluster had [guard: go-back-to-older-data]", async () => {
    const refusal = await sourceToResume(
      { etcd, options: { goBack: true }, print: () => undefined },
      observe(allLost, {}),
    ).catch(String);
    expect(refusal).to.contain("the old cluster had reached revision 900");
  });

  it("does not go back while the restore is declared [guard: go-back-with-declared-restore]", async () => {
    const refusal = await sourceToResume(
      { etcd: restoring.controlPlane.etcd, options: { goBack: true } },
      observe(allLost, {}),
    ).catch(String);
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
