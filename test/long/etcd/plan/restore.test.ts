// Tests restoring a lost quorum on the simulated cluster. A restore runs only if declared, and resumes after any crash.

import { expect } from "chai";
import { parse } from "yaml";
import { worded } from "../../../../src/core/advice";
import { etcdRestoreSchema } from "../../../../src/etcd/declaration";
import { planEtcd } from "../../../../src/etcd/plan/plan";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { applyEtcdEffect } from "../../../../src/etcd/simulated/etcd-effects";
import { etcdStepKind } from "../../../../src/etcd/steps";
import { settle } from "../../../../src/etcd/world/boot";
import { changeNode, type EtcdWorld, worldNode, worldNodes } from "../../../../src/etcd/world/etcd-world";
import {
  change,
  data,
  fields,
  healthyViews,
  membership,
  nodeNames,
  type RunnerKind,
  status,
  wiped,
} from "../../../etcd/plan/builders";
import {
  clusterOf,
  inputOf,
  mainCluster,
  type RunOptions,
  runCluster,
  withFaults,
} from "../../../etcd/plan/run-cluster";
import { isChange } from "../../../etcd/simulated/plan-members";
import { expectWording } from "../../../wording";

const sha256 = "a".repeat(64);
const survivor = { restore: { name: "night-one", source: { kind: "survivor", node: "cp-1" } } };
const snapshot = {
  restore: { name: "night-one", source: { kind: "snapshot", file: "kept.db", sha256, revision: 900 } },
};

const stopped = (node: string) => ({ kind: "etcd-stopped", node }) as const;

/** Stops the members and deletes their data. */
function wipe(world: EtcdWorld, ...names: readonly string[]): EtcdWorld {
  return withFaults(world, ...names.map(stopped), ...names.map((node) => ({ kind: "etcd-data-wiped", node }) as const));
}

/** Restarts a member with its existing definition, as its supervisor would. */
function restart(world: EtcdWorld, name: string): EtcdWorld {
  const definition = { ...worldNode(world, name).definition, state: "in-place" as const };
  return { ...settle(changeNode(world, name, { isPaused: false, definition })), harm: [] };
}

function twoWiped(runner: RunnerKind, version: string): EtcdWorld {
  const lost = wipe(clusterOf(runner, version), "cp-0", "cp-2");
  // Instance 0 of the BOSH job bootstraps a new cluster.
  if (runner === "monit") return restart(lost, "cp-0");
  // With its bootstrap definition, a member that reboots without data cannot rejoin under its old ID.
  return ["cp-0", "cp-2"].reduce((next, name) => {
    const definition = { ...worldNode(next, name).definition, clusterState: "new" as const };
    return changeNode(next, name, { definition });
  }, lost);
}

/** Without data, instance 0 of the BOSH job and kubeadm's first node bootstrap a new cluster. */
const allWiped = (runner: RunnerKind, version: string) => ({
  ...restart(wipe(clusterOf(runner, version), ...nodeNames(3)), "cp-0"),
  backups: [{ file: "kept.db", sha256, revision: 900, takenAtSeconds: 0 }],
});

/** Returns the revision bump of a restore, or 0 if the version has none. */
const raised = (version: string) => (["3.5.21", "3.6.5"].includes(version) ? 1_000_000_000 : 0);

function expectRebuilt(world: EtcdWorld, options: RunOptions) {
  const old = world.groups[mainCluster(world)]?.clusterId;
  const result = runCluster(world, { ...options, repairSeveral: false });
  const context = `${result.plan.assessment.clusterState.summary} | ${result.effects.join(", ")} | ${result.refusals.join("; ")}`;
  expect(result.isStuck, context).to.equal(false);
  expect(result.plan.blockers, context).to.deep.equal([]);
  expect(result.plan.assessment.clusterState.kind, context).to.equal("healthy");
  expect(result.plan.assessment.quorum?.clusterId, context).to.not.equal(old);
  expect(result.violations, context).to.deep.equal([]);
  return result;
}

const reasons = (world: EtcdWorld, options: RunOptions = {}) =>
  planEtcd(inputOf(world, options)).blockers.map((blocker) => blocker.reason);

describe("planEtcd with a single member that lost its data and restarted empty", () => {
  const kept = [{ file: "kept.db", sha256, revision: 900, takenAtSeconds: 0 }];
  const recorded = { lastRevision: 1000, backups: [] };
  const restartedEmpty = (runner: RunnerKind) => restart(wipe(clusterOf(runner, "3.5.21", 1), "cp-0"), "cp-0");

  for (const runner of etcdRunnerNames)
    it(`restores the snapshot, even if the run is killed at any point (${runner})`, () => {
      const options = { declaration: snapshot, history: recorded };
      const world = { ...restartedEmpty(runner), backups: kept };
      const { effects } = runCluster(world, options);
      for (const crash of [undefined, ...effects.map((_, afterEffect) => ({ afterEffect, kind: "killed" as const }))]) {
        const { plan, isStuck, effects } = runCluster(world, { ...options, ...(crash && { crash }) });
        expect([isStuck, plan.assessment.clusterState.kind], effects.join()).to.deep.equal([false, "healthy"]);
        expect(plan.assessment.quorum?.revision).to.be.at.least(900);
      }
    });

  it("uses the revision of the declared snapshot if nothing is recorded", () => {
    const { steps, assessment } = planEtcd(inputOf(restartedEmpty("static-pod"), { declaration: snapshot }));
    expect(assessment.clusterState.summary).to.contain("revision 900");
    expectWording(assessment.clusterState.summary);
    expect(steps.map(({ kind }) => kind)).to.include("etcdRestoreSnapshot");
  });

  it("does not offer it as a survivor, even if it has received writes since", () => {
    const input = inputOf({ ...restartedEmpty("static-pod"), backups: kept }, { history: recorded });
    const views = change(
      input.views,
      "cp-0",
      status({ revision: 156 }),
      fields({ keyCount: { kind: "seen", value: 80 } }),
    );
    const [blocker] = planEtcd({ ...input, views }).blockers;
    expect(blocker?.nextStep.toString()).to.contain('file: "kept.db"').and.not.to.contain("survivor");
    expectWording(blocker?.nextStep);
  });

  it("only starts a member that has all its data, even if a restore is still declared", () => {
    const world = withFaults(clusterOf("systemd", "3.5.21", 1), stopped("cp-0"));
    const revision = world.groups[mainCluster(world)]?.revision ?? 0;
    const startedBy = (snapshotRevision: number, lastRevision: number, recorded = {}) => {
      const restore = { ...snapshot.restore, source: { ...snapshot.restore.source, revision: snapshotRevision } };
      const history = { lastRevision, backups: [], ...recorded };
      return planEtcd(inputOf(world, { declaration: { restore }, history })).steps[0]?.kind;
    };
    // The database file may lag slightly behind the last served revision.
    expect([
      startedBy(revision + 5, revision, { lastRestore: "night-one" }),
      startedBy(revision - 1, revision + 5),
    ]).to.deep.equal(["etcdStartMember", "etcdStartMember"]);
  });
});

describe("planEtcd with a lost quorum", () => {
  it("restores from the last voter once the learner's data is gone", () => {
    const isLearning = (world: EtcdWorld) =>
      world.groups[mainCluster(world)]?.members.some(({ isLearner, name }) => isLearner && name !== "");
    let world = wipe(clusterOf("systemd", "3.5.21"), "cp-0");
    while (!isLearning(world)) {
      const step = planEtcd(inputOf(world)).steps.find(isChange) ?? expect.fail("no learner was started");
      for (const effect of etcdStepKind(step).effects) world = applyEtcdEffect(world, step, effect).world;
    }
    expectRebuilt(wipe(world, "cp-2", "cp-0"), { declaration: survivor });
  });

  it("starts a rebuilt cluster that has stopped before its lower revision was recorded", () => {
    const options = { declaration: snapshot, history: { lastRevision: 1000, backups: [] } };
    const input = inputOf(
      withFaults(expectRebuilt(allWiped("systemd", "3.4.23"), options).world, ...nodeNames(3).map(stopped)),
      options,
    );
    const unwritten = data({ offline: { revision: 900, totalKeys: 5 } });
    const views = nodeNames(3).reduce((all, node) => change(all, node, unwritten), input.views);
    expect(planEtcd({ ...input, views }).steps[0]?.kind).to.equal("etcdStartMember");
  });

  it("takes a snapshot of a restored cluster before removing a member", () => {
    const { world } = expectRebuilt(twoWiped("systemd", "3.5.21"), { declaration: survivor });
    const { effects } = runCluster(wipe(world, "cp-2"), { declaration: survivor });
    const kinds = effects.map((effect) => effect.split(" ")[0] ?? "");
    const order = ["saveEtcdSnapshot", "removeEtcdMember"];
    expect(kinds.filter((kind) => order.includes(kind))).to.deep.equal(order);
  });

  for (const runner of etcdRunnerNames) {
    it(`changes nothing without the opt-in, and names the survivor (${runner})`, () => {
      // Instance 0 under monit and kubeadm's first node would bootstrap a new cluster; the remaining data must stay unchanged.
      const { effects, plan } = runCluster(wipe(clusterOf(runner, "3.5.21"), "cp-1", "cp-2"));
      expect(effects).to.deep.equal([]);
      expect(plan.blockers.map((blocker) => blocker.reason)).to.deep.equal(["etcd-quorum-lost"]);
      const yaml = worded(plan.blockers[0]).snippet?.lines ?? "";
      expect(plan.blockers[0]?.nextStep.toString()).to.contain(yaml);
      expectWording(plan.blockers[0]?.nextStep);
      const pasted = etcdRestoreSchema.parse((parse(yaml) as { restore: unknown }).restore);
      expect(pasted.source).to.deep.equal({ kind: "survivor", node: "cp-0" });
    });

    for (const version of ["3.3.17", "3.4.23", "3.5.21", "3.6.5"]) {
      it(`restores the data of the declared survivor (${runner}, etcd ${version})`, () => {
        const { effects, plan, world } = expectRebuilt(twoWiped(runner, version), { declaration: survivor });
        expect(plan.assessment.quorum?.revision).to.equal(1000 + raised(version));
        expect(
          worldNode(world, "cp-1").archive.some((data) => data.kind === "present" && data.revision === 1000),
        ).to.equal(true);
        expect(world.backups).to.have.length(1);
        // Without learners, the last member is removed and added again after a snapshot of the restored cluster.
        const saves = effects.filter((effect) => effect.startsWith("saveEtcdSnapshot"));
        expect(saves).to.have.length(version === "3.3.17" ? 2 : 1);
        const order = ["collectEtcdSnapshot cp-1", "stopEtcdService cp-1"];
        expect(effects.filter((effect) => order.includes(effect))).to.deep.equal(order);
        expect(worldNodes(world).every((node) => !node.isWriterRunning)).to.equal(true);
      });

      it(`restores the declared snapshot when all members are wiped (${runner}, etcd ${version})`, () => {
        const { plan } = expectRebuilt(allWiped(runner, version), { declaration: snapshot });
        expect(plan.assessment.quorum?.revision).to.equal(900 + raised(version));
        expect(plan.notes.map(({ nextStep }) => nextStep).join()).to.contain("get endpointslice kubernetes");
      });
    }

    for (const kind of ["killed", "rebooted"] as const)
      it(`resumes a restore after a crash at any effect (${kind}, ${runner})`, () => {
        for (const version of [runner === "monit" ? "3.3.17" : "3.5.21"])
          for (const declaration of [survivor, snapshot]) {
            const broken = () => (declaration === survivor ? twoWiped(runner, version) : allWiped(runner, version));
            const { effects } = expectRebuilt(broken(), { declaration });
            for (let afterEffect = 0; afterEffect < effects.length; afterEffect += 1)
              expectRebuilt(broken(), { declaration, crash: { afterEffect, kind } });
          }
      });
  }

  it("keeps the API servers stopped only until the restored cluster is serving", () => {
    const lost = twoWiped("static-pod", "3.5.21");
    const before = planEtcd(inputOf(lost, { declaration: survivor }));
    expect(before.mustHoldWriters).to.equal(true);
    const { world } = expectRebuilt(lost, { declaration: survivor });
    expect(planEtcd(inputOf(world, { declaration: survivor })).mustHoldWriters).to.equal(false);
  });

  it("refuses a survivor that is behind another one, and names the other", () => {
    const lost = wipe(clusterOf("systemd", "3.5.21", 5), "cp-2", "cp-3", "cp-4");
    const behind = withFaults(lost, { kind: "etcd-data-stale", node: "cp-1", revisions: 600 });
    const { effects, plan } = runCluster(behind, { declaration: survivor });
    const { blockers } = plan;
    // It restarted without a quorum, so its revision shows only once it is stopped.
    expect(effects).to.deep.equal(["pauseEtcdService cp-1", "stopEtcdService cp-1"]);
    expect(blockers.map((blocker) => blocker.reason)).to.deep.equal(["etcd-restore-source"]);
    expect(blockers[0]?.nextStep.toString()).to.match(/cp-0/);
  });

  it("refuses to restore while nodes are unreachable, and reports each of them", () => {
    const off = ["cp-0", "cp-2"].map((node) => ({ kind: "power-lost", node }) as const);
    const { blockers, steps } = planEtcd(
      inputOf(withFaults(twoWiped("systemd", "3.5.21"), ...off), { declaration: survivor }),
    );
    expect(steps).to.deep.equal([]);
    expect(blockers.map((blocker) => [blocker.reason, blocker.where])).to.deep.equal([
      ["etcd-restore-node", "cp-0"],
      ["etcd-restore-node", "cp-2"],
    ]);
  });

  it("refuses to restore while a member that denies reads has a leader, because undeclared voters may form a quorum", () => {
    const names = nodeNames(3);
    const denied = { kind: "failed", failure: "denied", message: "etcdserver: user name is empty" } as const;
    const calls = fields({ read: denied, members: denied, alarms: denied, keyCount: denied, hash: denied });
    const views = change(change(healthyViews(membership(names), names), "cp-0", calls), "cp-1", wiped);
    const input = inputOf(clusterOf("systemd", "3.5.21"), { declaration: snapshot });
    const { steps, blockers } = planEtcd({ ...input, views: change(views, "cp-2", wiped) });
    expect(steps).to.deep.equal([]);
    const { message } = blockers.find(({ reason }) => reason === "etcd-access-denied") ?? {};
    expect(message).to.contain("cp-0");
    expectWording(message);
  });

  it("refuses a reused restore name, even if the same survivor is again the only member left", () => {
    const { world } = expectRebuilt(twoWiped("systemd", "3.5.21"), { declaration: survivor });
    expect(reasons(wipe(world, "cp-0", "cp-2"), { declaration: survivor })).to.include("etcd-restore-used");
  });

  it("advises bringing back an unreachable node before any restore, because its data may be intact", () => {
    const lost = withFaults(wipe(clusterOf("systemd", "3.5.21"), "cp-1"), { kind: "power-lost", node: "cp-2" });
    const found = planEtcd(inputOf(lost)).blockers.find(({ reason }) => reason === "etcd-quorum-lost");
    expect(worded(found).snippet?.instruction).to.contain("`quorate retire cp-2`").and.to.contain("etcd.restore");
    expectWording(worded(found).snippet?.instruction);
    expect(found?.nextActions?.map(({ kind }) => kind)).to.deep.equal([
      "bring-back",
      "retire-node",
      "edit-declaration",
      "restore",
    ]);
  });

  it("refuses a restore whose name was used before", () => {
    const { world } = expectRebuilt(twoWiped("systemd", "3.5.21"), { declaration: survivor });
    const lost = wipe(world, "cp-0", "cp-1");
    expect(reasons(lost, { declaration: survivor })).to.include("etcd-restore-used");
    const renamed = { restore: { name: "night-two", source: { kind: "survivor", node: "cp-2" } } };
    expectRebuilt(lost, { declaration: renamed });
  });

  it("ignores a declared restore while the cluster has quorum", () => {
    const { effects, plan } = runCluster(clusterOf("systemd", "3.5.21"), { declaration: survivor });
    expect(effects).to.deep.equal([]);
    expect(plan.assessment.clusterState.kind).to.equal("healthy");
  });

  it("restores stopped members if a restore is declared, but only starts them if the restore is a leftover", () => {
    const world = withFaults(clusterOf("systemd", "3.5.21"), ...nodeNames(3).map(stopped));
    expectRebuilt(world, { declaration: survivor });
    const history = { lastRevision: 1000, lastRestore: "night-one", backups: [] };
    const { effects, plan } = runCluster(world, { declaration: survivor, history });
    expect(effects.some((effect) => effect.startsWith("restore"))).to.equal(false);
    expect(plan.assessment.clusterState.kind).to.equal("healthy");
  });

  it("uses the version of etcdutl on a new machine that has no other etcd binary", () => {
    const input = inputOf(twoWiped("systemd", "3.5.21"), { declaration: survivor });
    const views = input.views.map((view) =>
      view.kind === "observed" ? { ...view, etcd: { ...view.etcd, tools: { etcdutl: "3.5.21" } } } : view,
    );
    const { blockers } = planEtcd({ ...input, views });
    expect(blockers.map(({ reason }) => reason)).not.to.include("etcd-restore-tool");
  });

  it("refuses to restore etcd 3.6 without etcdutl", () => {
    const input = inputOf(twoWiped("systemd", "3.6.5"), { declaration: survivor });
    const views = input.views.map((view) =>
      view.kind === "observed"
        ? { ...view, etcd: { ...view.etcd, tools: { etcdctl: "3.6.5", server: "3.6.5" } } }
        : view,
    );
    const { blockers } = planEtcd({ ...input, views });
    expect(blockers.map((blocker) => blocker.reason)).to.include("etcd-restore-tool");
  });
});
