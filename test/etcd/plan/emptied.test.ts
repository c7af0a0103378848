// Tests the plan for an etcd that was emptied, and that the API server has filled again.

import { expect } from "chai";
import { CommandConsents } from "../../../src/core/consent";
import type { EtcdHistory } from "../../../src/etcd/assessment";
import { bootstrapClusterId } from "../../../src/etcd/cluster-id";
import { lacksUid } from "../../../src/etcd/kube-system";
import { recordOf } from "../../../src/etcd/plan/assess/cluster-identity";
import { withDeclaredIdentity } from "../../../src/etcd/plan/assess/emptied";
import { findMovedData } from "../../../src/etcd/plan/assess/moved-data";
import { acceptsRollBack } from "../../../src/etcd/plan/assess/roll-back";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../src/etcd/planning";
import { printedIds } from "../../printed-ids";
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
  leaderless,
  looping,
  membership,
  nodeNames,
  noHistory,
  nowSeconds,
  peerUrl,
  planInput,
  service,
  status,
  stopped,
  voterEtcd,
  wiped,
} from "./builders";

const oldUid = "11111111-1111-4111-8111-111111111111";
const newUid = "22222222-2222-4222-8222-222222222222";
const alone = membership(["cp-0"], { revision: 5000 });
const { clusterId } = alone;
const history: EtcdHistory = { lastRevision: 1000, lastClusterId: clusterId, lastKubeSystem: oldUid, backups: [] };
const original = fields({ kubeSystem: { uid: oldUid, createdAtSeconds: nowSeconds - 90 * day } });
const emptied = fields({ kubeSystem: { uid: newUid, createdAtSeconds: nowSeconds - 60 } });
const bak = { path: "/var/lib/etcd/member.bak", writtenAtSeconds: nowSeconds - 120, clusterId };
const restoredCopy = { path: "/var/lib/etcd-restored/member", writtenAtSeconds: nowSeconds - 100, clusterId: id(7) };
const renamed = data({ others: [restoredCopy, bak] });
const viewsOf = (...changes: readonly Change[]) => change(healthyViews(alone, ["cp-0"]), "cp-0", ...changes);

function plan(changes: readonly Change[], declared: object = {}, more: Partial<EtcdPlanInput> = {}) {
  return planEtcd(planInput(declare(1, "systemd", declared), viewsOf(...changes), { history, ...more }));
}

describe("an emptied etcd", () => {
  it("is refused after it has passed the recorded revision [guard: trust-emptied-cluster]", () => {
    const { assessment, steps, blockers } = plan([emptied, renamed]);
    expect([assessment.quorum, steps, blockers.map(({ reason }) => reason)]).to.deep.equal([
      undefined,
      [],
      ["etcd-forked"],
    ]);
    expect(blockers[0]?.nextStep.toString()).to.match(
      /^run `quorate restore --data-dir cp-0:\S+member.bak --accept roll-back-\w+`/,
    );
    expectWording(`${blockers[0]?.message}\n${blockers[0]?.nextStep}`);
    expect(plan([original, renamed]).assessment.clusterState.kind).to.equal("healthy");
  });

  it("is rolled back by the printed ID only while the nodes have that data", () => {
    const started = data({ createdAtSeconds: nowSeconds - 60 });
    const accept = printedIds(String(plan([emptied, started]).blockers[0]?.nextStep), "roll-back");
    const covers = (...changes: readonly Change[]) =>
      acceptsRollBack(new CommandConsents({ accept }), viewsOf(...changes));
    expect(covers(emptied, started, status({ revision: 6000 })), "clients have written").to.equal(true);
    expect(covers(original, data({ createdAtSeconds: nowSeconds - 90 * day })), "the data was put back").to.equal(
      false,
    );
    expect(covers(original), "it was restored with the same cluster ID").to.equal(false);
  });

  it("needs consent once it has accepted writes [guard: restore-over-refilled-cluster]", () => {
    const snapshot = { kind: "snapshot", file: "/b.db", sha256: "a".repeat(64), revision: 9000, aboveRevision: 9000 };
    const restoring = (changes: readonly Change[], more: object = {}) =>
      plan(changes, { restore: { name: "night", source: { ...snapshot, ...more } } });
    const refused = restoring([emptied]);
    expect([refused.steps, refused.blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["etcd-restore-source"]]);
    expect(refused.blockers[0]?.risks?.map(({ kind }) => kind)).to.deep.equal(["discard-data"]);
    // Behind the recorded revision, only the UID shows that these writes are not in the snapshot.
    const behind = restoring([emptied, status({ revision: 500 })]);
    expect(behind.blockers.flatMap(({ risks }) => risks.map(({ kind }) => kind))).to.deep.equal(["discard-data"]);
    expect(restoring([emptied], { replacesClusters: [clusterId] }).steps).not.to.be.empty;

    const unwritten = [fields({ kubeSystem: {}, keyCount: { kind: "seen", value: 0 } }), status({ revision: 1 })];
    expect(plan(unwritten).blockers[0]?.nextStep.toString()).to.match(/^run `quorate restore` /);
    expect(restoring(unwritten).steps).not.to.be.empty;
  });

  it("is not offered in the place of a newer snapshot, also if nothing was recorded", () => {
    const source = { kind: "snapshot", file: "/b.db", sha256: "a".repeat(64), revision: 9000 };
    const declared = declare(3, "systemd", { restore: { name: "night", source } });
    const three = healthyViews(membership(nodeNames(3)), nodeNames(3));
    const joiners = ["cp-1", "cp-2"].reduce((views, node) => change(views, node, wiped), three).slice(1);
    const sourceComparison = {
      snapshot: { revision: 9000, kubeSystem: { uid: oldUid } },
      members: { "cp-0": { content: "foreign", hasSameClusterId: false } },
    };
    const views = [...viewsOf(emptied), ...joiners];
    const { blockers } = planEtcd(planInput(declared, views, { history: { ...noHistory, sourceComparison } }));
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-restore-source"]);
    expect(JSON.stringify(blockers)).to.contain("--accept discard-data").and.not.to.contain("--accept adopt-");
  });

  it("is refused before the API server has written to it", () => {
    expect(plan([fields({ kubeSystem: {} })]).blockers[0]?.message).to.contain("no kube-system");
  });

  it("is refused with only the identity that init declared", () => {
    for (const identity of [oldUid, id(7)]) {
      const declared = declare(1, "systemd", { identity });
      expect(plan([emptied], {}, { history: withDeclaredIdentity(declared, noHistory) }).blockers[0]?.reason).to.equal(
        "etcd-forked",
      );
      expect(withDeclaredIdentity(declared, history)).to.equal(history);
    }
  });

  it("is adopted with its own UID, also at a lower revision", () => {
    const { quorum } = planAdopted(
      planInput(declare(1), viewsOf(emptied, status({ revision: 200 })), { history }),
    ).assessment;
    expect(quorum && recordOf(declare(1), quorum, oldUid).lastKubeSystem).to.equal(newUid);
  });

  it("keeps the recorded UID while the namespace cannot be read", () => {
    const { quorum } = plan([]).assessment;
    expect(quorum && recordOf(declare(1), quorum, oldUid).lastKubeSystem).to.equal(oldUid);
  });

  it("is not confused with the declared restore of another cluster", () => {
    const restore = { name: "night", source: { kind: "snapshot", file: "a.db", sha256: "a".repeat(64), revision: 9 } };
    const restored = status({ clusterId: bootstrapClusterId([peerUrl("cp-0")], "quorate-night") });
    expect(plan([emptied, restored], { restore }).assessment.quorum?.isRestored).to.equal(true);
  });

  it("is recognized if the namespace is encrypted, unlike a key rotation", () => {
    expect(lacksUid({ uid: "sha256-b", isRewritten: false }, "sha256-a")).to.equal(true);
    for (const recorded of ["sha256-a", oldUid])
      expect(lacksUid({ uid: "sha256-b", isRewritten: true }, recorded)).to.equal(false);
    expect(lacksUid({ uid: newUid, isRewritten: true }, oldUid)).to.equal(true);
  });

  it("gets a note without any record", () => {
    const kinds = (store: Change) => plan([store, renamed], {}, { history: noHistory }).notes.map(({ kind }) => kind);
    expect(kinds(emptied)).to.include("etcd-started-empty");
    expect(kinds(original)).not.to.include("etcd-started-empty");
  });

  it("is offered the directory if it cannot start", () => {
    expect(plan([wiped, renamed]).blockers[0]?.nextStep.toString()).to.match(
      /^run `quorate restore --data-dir \S+member.bak`/,
    );
  });

  function planWithPeers(count: number, ...changes: readonly Change[]) {
    const peers = nodeNames(count).slice(1);
    const healthy = healthyViews(membership(nodeNames(count), { clusterId, leader: "cp-1" }), peers);
    const views = peers.reduce((all, node) => change(all, node, original, ...changes), healthy);
    return planEtcd(planInput(declare(count), [...viewsOf(emptied, renamed), ...views], { history }));
  }

  it("is restored from the other of two members [guard: advise-roll-back-over-survivor]", () => {
    const [blocker] = planWithPeers(2, leaderless).blockers;
    expect(blocker?.message).to.contain("emptied");
    expect(blocker?.nextStep.toString())
      .to.contain("from cp-1")
      .and.not.to.match(/roll-back|keep the/);
  });

  it("does not outrank the two other members with its higher revision", () => {
    expect(planWithPeers(3).assessment.quorum?.nodes).to.deep.equal(["cp-1", "cp-2"]);
  });

  describe("in another directory than the declared one", () => {
    const elsewhere = [
      emptied,
      service({ hasProcess: false, state: "starting" }),
      data({ writtenAtSeconds: nowSeconds - 90, others: [restoredCopy] }),
      fields({ writers: [{ name: "kube-apiserver", isRunning: true }] }),
    ];
    const drifted = { definitionDrifts: { "cp-0": "its data-dir differs" } };

    it("is restarted as declared while the API server is stopped, also without a record", () => {
      for (const known of [history, noHistory]) {
        const { steps, blockers, mustHoldWriters } = plan(elsewhere, {}, { ...drifted, history: known });
        expect(steps.map(({ kind }) => kind)).to.deep.equal([
          "etcdStopWriters",
          "etcdStartMember",
          "etcdWaitForMember",
        ]);
        expect([blockers, mustHoldWriters]).to.deep.equal([[], true]);
      }
    });

    it("is left alone if the declared directory may be outdated or damaged [guard: return-to-outdated-directory]", () => {
      for (const doubt of [
        { writtenAtSeconds: nowSeconds - day, others: [] },
        { others: [{ ...bak, writtenAtSeconds: nowSeconds - 70 }] },
        { damage: "invalid database" },
      ]) {
        const { steps, blockers } = plan([...elsewhere, data(doubt)], {}, drifted);
        expect(steps).to.deep.equal([]);
        expect(blockers[0]?.nextStep.toString()).to.contain("--data-dir").and.not.to.contain("capture");
      }
    });
  });
});

describe("a member whose data belongs to root", () => {
  it("gets its data back and is started, not replaced", () => {
    const views = change(
      healthyViews(membership(nodeNames(3)), nodeNames(3)),
      "cp-1",
      looping,
      data({ lockedOutUserId: 1000 }),
    );
    const { steps, blockers } = planEtcd(planInput(declare(3), views));
    expect([steps.length, blockers]).to.deep.equal([2, []]);
    expect(steps[0]).to.include({ kind: "etcdStartMember", lockedOutUserId: 1000 });
  });
});

describe("a unit that runs etcd in an undeclared directory", () => {
  const urls = { peerUrls: [], listenPeerUrls: [], clientUrls: [], listenClientUrls: [] };
  const runsAs = (name: string) =>
    fields({ settings: { running: { name, dataDirectory: "/new", ...urls, serverTls: {}, peerTls: {}, files: [] } } });

  it("may have the member's data, unless it started empty [guard: revert-moved-data-directory]", () => {
    const etcd = data({ writtenAtSeconds: nowSeconds - 90 })(runsAs("cp-0")(voterEtcd(alone, "cp-0")));
    expect([original, emptied].map((store) => findMovedData(store(etcd), "cp-0"))).to.deep.equal(["/new", undefined]);
  });

  it("stays an older copy once it has passed the recorded revision [guard: take-older-copy-for-moved-data]", () => {
    const elsewhere = [original, runsAs("cp-0"), service({ hasProcess: false })];
    const disk = { writtenAtSeconds: nowSeconds - 90 };
    expect(plan([...elsewhere, data(disk)]).assessment.quorum).not.to.equal(undefined);
    const { assessment, steps, blockers } = plan([...elsewhere, data({ ...disk, divergedPaths: ["/new/member"] })]);
    expect([assessment.quorum, steps]).to.deep.equal([undefined, []]);
    expect(blockers[0].message).to.contain("older copy in /new, which lacks the last writes in /var/lib/etcd");
    expect(`${blockers[0].nextStep}`).to.match(/^set etcd's data directory on cp-0 back to \/var\/lib\/etcd/);
  });

  it("gets one command that leads a static pod back, and also ends the API server with its cache of the copy", () => {
    const { running } = runsAs("cp-0")(voterEtcd(alone, "cp-0")).settings;
    const disk = data({ writtenAtSeconds: nowSeconds - 90, divergedPaths: ["/new/member"] });
    const changes = [
      original,
      fields({ settings: { running, configured: running } }),
      service({ hasProcess: false }),
      disk,
    ];
    const adviceWith = (path: string) => {
      const pod = { metadata: { name: "etcd" }, spec: { volumes: [{ hostPath: { path } }] } };
      return `${plan(changes, {}, { pods: { "cp-0": pod } }).blockers[0].nextStep}`;
    };
    expect(adviceWith("/var/lib/etcd")).to.contain(
      `sed -i -E 's#path: "?/new/?"?$#path: /var/lib/etcd#' /m/etcd.yaml && pkill -KILL -x 'etcd|kube-(apiserver|`,
    );
    expect(adviceWith("/new"), "a held manifest").to.equal(adviceWith("/var/lib/etcd"));
    expect(adviceWith("/var/lib")).to.contain("then Kubernetes' components").and.not.to.contain("sed -i");
  });

  it("is judged by the disks while it is stopped, and a directory that was not searched counts as newer", () => {
    const settings = { configured: { name: "cp-0", dataDirectory: "/new" } };
    const movedWith = (found: object, known: object = { settings }) => {
      const etcd = data({ writtenAtSeconds: 500, createdAtSeconds: 100, ...found })(stopped(voterEtcd(alone, "cp-0")));
      return findMovedData({ ...etcd, ...known }, "cp-0");
    };
    const other = (facts: object) => ({
      others: [{ path: "/new/member", writtenAtSeconds: 900, isNamed: true, ...facts }],
    });
    const [copy, startedEmpty] = [other({ createdAtSeconds: 100 }), other({ createdAtSeconds: 510 })];
    const moved = [movedWith({}), movedWith(copy), movedWith(other({})), movedWith(copy, { settings: undefined })];
    expect(moved).to.deep.equal(moved.map(() => "/new"));
    const kept = [{ emptyPaths: ["/new"] }, startedEmpty, other({ writtenAtSeconds: 400 })].map((found) =>
      movedWith(found),
    );
    expect(kept).to.deep.equal(kept.map(() => undefined));
  });

  it("is restarted with its repaired settings only if it runs another member", () => {
    const firstStep = (name: string) =>
      plan([stopped, runsAs(name)], {}, { definitionDrifts: { "cp-0": "repaired" } }).steps[0]?.kind;
    expect(["default", "cp-0"].map(firstStep)).to.deep.equal(["etcdStartMember", undefined]);
  });
});
