// Tests a restore that replaces a cluster which has a quorum or newer data. It needs the ID of every cluster that it discards.

import { expect } from "chai";
import { planEtcd } from "../../../../src/etcd/plan/plan";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { type EtcdWorld, worldNodes } from "../../../../src/etcd/world/etcd-world";
import type { RunnerKind } from "../../../etcd/plan/builders";
import {
  clusterOf,
  inputOf,
  mainCluster,
  type RunOptions,
  runCluster,
  withFaults,
} from "../../../etcd/plan/run-cluster";
import { expectWording } from "../../../wording";

const sha256 = "a".repeat(64);

function healthy(runner: RunnerKind = "systemd", version = "3.5.21", count = 3): EtcdWorld {
  const backups = [{ file: "kept.db", sha256, revision: 900, takenAtSeconds: 0 }];
  return { ...clusterOf(runner, version, count), backups };
}

function rollBack(world: EtcdWorld, more: object = {}): RunOptions {
  const lastClusterId = world.groups[mainCluster(world)]?.clusterId ?? expect.fail("no cluster");
  const source = {
    kind: "snapshot",
    file: "kept.db",
    sha256,
    revision: 900,
    replacesClusters: [lastClusterId],
    ...more,
  };
  return {
    declaration: { restore: { name: "back", source } },
    history: { lastRevision: 1000, lastClusterId, backups: [] },
  };
}

describe("planEtcd with a restore that replaces a cluster", () => {
  const shapes = [
    ...etcdRunnerNames.map((runner) => [runner, "3.5.21", 3] as const),
    ["static-pod", "3.6.5", 1],
    ["monit", "3.3.27", 3],
  ] as const;

  for (const [runner, version, count] of shapes)
    it(`archives all data and restores, even if the run is killed at any point (${runner}, ${version}, ${count})`, () => {
      const world = healthy(runner, version, count);
      const options = rollBack(world);
      const { effects } = runCluster(world, options);
      for (const crash of [undefined, ...effects.map((_, afterEffect) => ({ afterEffect, kind: "killed" as const }))]) {
        const end = runCluster(world, { ...options, ...(crash && { crash }) });
        const { clusterState, quorum } = end.plan.assessment;
        expect([end.isStuck, clusterState.kind, quorum?.isRestored], end.effects.join()).to.eql([
          false,
          "healthy",
          true,
        ]);
        expect(worldNodes(end.world).map(({ archive }) => archive.length)).to.not.include(0);
      }
    }).timeout(30_000);

  it("says which cluster it replaces, and stops the API servers once its snapshot is on a node", () => {
    const world = healthy();
    const { assessment, steps, mustHoldWriters } = planEtcd(inputOf(world, rollBack(world)));
    expectWording(assessment.clusterState.summary);
    expect([steps[0]?.kind, steps[1]?.kind, mustHoldWriters]).to.eql(["etcdDeliverSnapshot", "etcdStopWriters", true]);
  });

  it("leaves a healthy cluster alone if the restore does not name it", () => {
    const world = healthy();
    for (const replacesClusters of [undefined, [], ["1234abcd"]]) {
      const { steps, assessment } = planEtcd(inputOf(world, rollBack(world, { replacesClusters })));
      expect([steps, assessment.clusterState.kind]).to.eql([[], "healthy"]);
    }
  });

  it("leaves the cluster alone if the restore is left over from an earlier run", () => {
    const world = healthy();
    const { history, ...options } = rollBack(world);
    const leftOver = { ...options, history: { lastRevision: 1000, backups: [], ...history, lastRestore: "back" } };
    expect(planEtcd(inputOf(world, leftOver)).steps).to.eql([]);
  });

  it("stops nothing while a node is unreachable [guard: restore-with-unseen-node]", () => {
    const world = withFaults(healthy(), { kind: "power-lost", node: "cp-2" });
    const { steps, blockers } = planEtcd(inputOf(world, rollBack(world)));
    expect([steps, blockers.map(({ reason }) => reason)]).to.eql([[], ["etcd-restore-node"]]);
  });

  it("starts above the revision of an earlier restore", () => {
    const world = healthy();
    const { plan } = runCluster(world, rollBack(world, { aboveRevision: 2_000_000_500 }));
    expect(plan.assessment.quorum?.revision).to.be.above(2_500_000_000);
  });
});
