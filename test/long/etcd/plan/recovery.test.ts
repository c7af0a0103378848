// Runs the planner against the simulated cluster with every fault, every runner, and a crash between any two effects.

import { expect } from "chai";
import type { EtcdMember } from "../../../../src/etcd/observation";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { settle } from "../../../../src/etcd/world/boot";
import { changeGroup, type EtcdWorld, memberData, worldNode } from "../../../../src/etcd/world/etcd-world";
import { newMemberId } from "../../../../src/etcd/world/new-ids";
import { votingNodes } from "../../../../src/etcd/world/raft";
import { nodeNames, type RunnerKind } from "../../../etcd/plan/builders";
import {
  clusterOf,
  failOverData,
  mainCluster,
  type RunOptions,
  type RunResult,
  runCluster,
  withFaults,
} from "../../../etcd/plan/run-cluster";

const versions = ["3.3.17", "3.4.23", "3.5.21", "3.6.5"];

interface Fault {
  readonly name: string;
  readonly break: (world: EtcdWorld, node: string) => EtcdWorld;
}

const stopped = (node: string) => ({ kind: "etcd-stopped", node }) as const;
const wiped = (node: string) => ({ kind: "etcd-data-wiped", node }) as const;
const killed = (node: string) => ({ kind: "etcd-killed", node }) as const;

/** Changes the first cluster's member list, as an operator would with etcdctl. All running members see the change. */
const relist = (world: EtcdWorld, change: (members: readonly EtcdMember[]) => readonly EtcdMember[]): EtcdWorld => {
  const main = mainCluster(world);
  return settle(changeGroup(world, main, { members: change(world.groups[main]?.members ?? []) }));
};

const faults: readonly Fault[] = [
  { name: "wiped and stopped", break: (world, node) => withFaults(world, stopped(node), wiped(node)) },
  { name: "wiped while running", break: (world, node) => withFaults(world, wiped(node)) },
  {
    name: "wiped and restarted with its existing definition",
    break: (world, node) => withFaults(world, wiped(node), killed(node)),
  },
  { name: "stopped with its data", break: (world, node) => withFaults(world, stopped(node)) },
  { name: "failing at every start", break: failOverData },
  {
    name: "corrupt",
    break: (world, node) => {
      const memberId = memberData(worldNode(world, node))?.memberId;
      const alarms = memberId === undefined ? [] : [{ memberId, alarm: "CORRUPT" as const }];
      const alarmed = changeGroup(world, mainCluster(world), { alarms });
      return withFaults(alarmed, { kind: "etcd-data-corrupt", node });
    },
  },
  {
    name: "removed manually and still has its old data",
    break: (world, node) =>
      relist(withFaults(world, stopped(node)), (members) => members.filter((member) => member.name !== node)),
  },
  {
    name: "added manually and never started",
    break: (world, node) => {
      const [id, counted] = newMemberId(withFaults(world, stopped(node), wiped(node)));
      return relist(counted, (members) =>
        members.map((member) => (member.name === node ? { ...member, id, name: "", clientUrls: [] } : member)),
      );
    },
  },
];

const fresh = (runner: RunnerKind, version: string, fault: Fault, target: string) =>
  fault.break(clusterOf(runner, version), target);

function expectHealed(world: EtcdWorld, options: RunOptions = {}): RunResult {
  const result = runCluster(world, options);
  const context = `${result.plan.assessment.clusterState.summary} | ${result.effects.join(", ")} | ${result.refusals.join("; ")}`;
  expect(result.violations, context).to.deep.equal([]);
  expect(result.isStuck, context).to.equal(false);
  expect(result.plan.blockers, context).to.deep.equal([]);
  expect(result.plan.assessment.clusterState.kind, context).to.equal("healthy");
  expect(result.plan.drifts, context).to.deep.equal([]);
  expect(votingNodes(result.world, mainCluster(world)), context).to.have.length(Object.keys(world.nodes).length);
  return result;
}

describe("planEtcd against the simulated cluster", () => {
  for (const runner of etcdRunnerNames)
    for (const version of versions)
      for (const fault of faults) {
        it(`repairs any one of three members that is ${fault.name} (${runner}, etcd ${version})`, () => {
          for (const target of nodeNames(3)) expectHealed(fresh(runner, version, fault, target));
        });
      }

  for (const runner of etcdRunnerNames)
    for (const version of ["3.3.17", "3.5.21"])
      for (const kind of ["killed", "rebooted"] as const)
        it(`resumes after a crash at any effect (${kind}, ${runner}, etcd ${version})`, () => {
          let points = 0;
          for (const fault of faults)
            for (const target of nodeNames(3)) {
              const { effects } = expectHealed(fresh(runner, version, fault, target));
              for (let afterEffect = 0; afterEffect < effects.length; afterEffect += 1) {
                points += 1;
                expectHealed(fresh(runner, version, fault, target), { crash: { afterEffect, kind } });
              }
            }
          expect(points).to.be.greaterThan(100);
        });

  it("keeps the old data of every member it replaces", () => {
    const { world } = expectHealed(fresh("systemd", "3.5.21", faults[4] as Fault, "cp-1"));
    expect(worldNode(world, "cp-1").archive.map((data) => data.kind)).to.deep.equal(["present"]);
  });

  it("frees a full database without a restore, even after a crash at any effect", () => {
    const full = () => withFaults(clusterOf("static-pod", "3.5.21"), { kind: "etcd-full", node: "cp-0" });
    const { effects } = expectHealed(full());
    expect(effects.filter((effect) => !effect.includes("Snapshot"))).to.deep.equal([
      "compactEtcd cp-1",
      "defragmentEtcd cp-1",
      "defragmentEtcd cp-2",
      "defragmentEtcd cp-0",
      "disarmEtcdAlarms cp-1",
    ]);
    for (let afterEffect = 0; afterEffect < effects.length; afterEffect += 1)
      expectHealed(full(), { crash: { afterEffect, kind: "killed" } });
  });

  it("grows from one member to three with learners, without interrupting writes", () => {
    for (const runner of etcdRunnerNames) {
      const result = expectHealed(clusterOf(runner, "3.5.21", 3, 2), {
        repairSeveral: true,
        history: { lastRevision: 10, backups: [] },
      });
      expect(result.effects.filter((effect) => effect.startsWith("promote"))).to.have.length(2);
    }
  });

  it("refuses to grow from one member to two if the version has no learners", () => {
    const result = runCluster(clusterOf("systemd", "3.3.17", 2, 1), { history: { lastRevision: 10, backups: [] } });
    expect(result.plan.blockers.map((blocker) => blocker.reason)).to.deep.equal(["etcd-growth-needs-learners"]);
    expect(result.effects).to.deep.equal([]);
  });

  it("repairs two of five members one at a time, and only with consent", () => {
    const lost = ["cp-1", "cp-3"].flatMap((node) => [wiped(node), killed(node)]);
    const broken = () => withFaults(clusterOf("systemd", "3.5.21", 5), ...lost);
    const refused = runCluster(broken());
    expect(refused.effects).to.deep.equal([]);
    expect(refused.plan.blockers.map((blocker) => blocker.reason)).to.deep.equal(["several-nodes-down"]);
    const { effects } = expectHealed(broken(), { repairSeveral: true });
    // Both dead members are removed first, because etcd rejects a new member while a voter is down.
    const at = (name: string) => effects.flatMap((effect, index) => (effect.startsWith(name) ? [index] : []));
    const [removed, added, promoted] = [at("remove"), at("add"), at("promote")];
    expect([removed.length, added.length, promoted.length]).to.deep.equal([2, 2, 2]);
    expect(removed[1]).to.be.lessThan(added[0] ?? -1);
    expect(promoted[0]).to.be.lessThan(added[1] ?? -1);
  });

  it("starts three members that all stopped, without any opt-in", () => {
    for (const runner of etcdRunnerNames) {
      const { effects } = expectHealed(withFaults(clusterOf(runner, "3.5.21"), ...nodeNames(3).map(stopped)));
      expect(effects).to.deep.equal(
        nodeNames(3).flatMap((name) => [`writeEtcdMembership ${name}`, `startEtcdService ${name}`]),
      );
    }
  });
});
