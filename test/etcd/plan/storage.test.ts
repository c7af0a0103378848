// Plans for members with a separate WAL directory, and for nodes on which a later step could not write.

import { expect } from "chai";
import { retireMember } from "../../../src/etcd/change-members";
import { readLaunch } from "../../../src/etcd/launch";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { archivingData } from "../../../src/etcd/steps/archive-data";
import type { EtcdDisk } from "../../../src/etcd/storage-observation";
import type { EtcdWorld } from "../../../src/etcd/world/etcd-world";
import { expectWording } from "../../wording";
import { type Change, change, data } from "./builders";
import { clusterOf, inputOf, mainCluster, runCluster, withFaults } from "./run-cluster";

const walDirectory = "/wal/etcd";
const survivor = { restore: { name: "night-one", source: { kind: "survivor", node: "cp-1" } } };
const backup = { file: "kept.db", sha256: "a".repeat(64), revision: 900 };

const healthy = clusterOf("systemd", "3.5.21");
const damaged = (...nodes: string[]) =>
  withFaults(healthy, ...nodes.map((node) => ({ kind: "etcd-data-damaged", node }) as const));

const goodDisk = { path: "/disk", freeBytes: 1e10, hasReserve: false, hasInodes: true, isWritable: true };
const disk = (purpose: EtcdDisk["purpose"], fault: Partial<EtcdDisk>) =>
  data({ disks: [{ ...goodDisk, purpose, ...fault }] });

function plan(world: EtcdWorld, node: string, changed: Change, declaration = {}) {
  const input = inputOf(world, { declaration });
  return planEtcd({ ...input, views: change(input.views, node, changed) });
}

function expectRefused({ steps, blockers }: ReturnType<typeof planEtcd>, reason: string): string[] {
  expect([steps, blockers.map((blocker) => blocker.reason)]).to.eql([[], [reason]]);
  return blockers.flatMap(({ message, nextStep }) => [message, nextStep]);
}

describe("planEtcd with a separate WAL directory", () => {
  for (const [name, world, declared, count] of [
    ["a replacement", damaged("cp-2"), {}, 1],
    ["a restore", damaged("cp-0", "cp-2"), survivor, 4],
  ] as const)
    it(`finishes ${name} after a kill or reboot between the moves of the log and the data`, () => {
      const declaration = { walDirectory, ...declared };
      const { effects } = runCluster(world, { declaration });
      const between = [...effects.keys()].filter((at) => /^(archiveEtcdWal|installEtcdData)/.test(effects[at] ?? ""));
      expect(between).to.have.length(count);
      for (const afterEffect of between)
        for (const kind of ["killed", "rebooted"] as const) {
          const end = runCluster(world, { declaration, crash: { afterEffect, kind } });
          const { clusterState, quorum } = end.plan.assessment;
          expect([clusterState.kind, end.violations], `${kind}: ${end.effects}`).to.eql(["healthy", []]);
          expect(quorum?.revision).to.be.at.least(1000);
        }
    });

  it("removes no member whose WAL disk has no space for a new log", () => {
    for (const freeBytes of [0, 100e6])
      expectWording(expectRefused(plan(damaged("cp-2"), "cp-2", disk("wal", { freeBytes })), "etcd-disk-full"));
  });

  it("points to the remaining half of a member before an older snapshot", () => {
    const world = { ...damaged("cp-0", "cp-1", "cp-2"), backups: [{ ...backup, takenAtSeconds: 0 }] };
    const [blocker] = planEtcd(inputOf(world, { declaration: { walDirectory } })).blockers;
    expect(blocker?.nextStep.toString()).to.contain("quorate salvage");
  });
});

describe("planEtcd with a disk that a later step writes to", () => {
  const faults = [{ freeBytes: 0 }, { hasInodes: false }, { isWritable: false }];

  for (const purpose of ["definition", "archive", "pause", "pod"] as const)
    it(`starts neither a replacement nor a restore if the ${purpose} cannot be written`, () => {
      for (const fault of faults) {
        expectRefused(plan(damaged("cp-2"), "cp-2", disk(purpose, fault)), "etcd-node-unready");
        expectRefused(plan(damaged("cp-0", "cp-2"), "cp-2", disk(purpose, fault), survivor), "etcd-node-unready");
      }
    });

  it("uses the blocks that are reserved for root", () => {
    expect(plan(damaged("cp-2"), "cp-2", disk("definition", { freeBytes: 0, hasReserve: true })).blockers).to.eql([]);
  });

  it("stops no API server if the snapshot to restore cannot be stored", () => {
    for (const fault of [{ freeBytes: 100e6 }, ...faults])
      expectRefused(plan(damaged("cp-0", "cp-2"), "cp-1", disk("snapshots", fault), survivor), "etcd-disk-full");
  });

  it("does not roll back a cluster with a member that could not join again", () => {
    const source = { kind: "snapshot", ...backup, replacesClusters: [mainCluster(healthy)] };
    const declaration = { restore: { name: "night-one", source } };
    expectRefused(plan(healthy, "cp-2", data({ freeBytes: 100e6 }), declaration), "etcd-disk-full");
  });

  it("archives nothing if etcd could not use the restored data [guard: restore-for-wrong-owner]", () => {
    const unowned = data({ ownerObstacle: "its owner etcd:etcd does not exist" });
    expectWording(expectRefused(plan(damaged("cp-0", "cp-2"), "cp-1", unowned, survivor), "etcd-node-unready"));
  });

  it("removes a retired voter only if it uses the declared directories [guard: retire-unstoppable-voter]", () => {
    const input = inputOf(healthy);
    const etcd = retireMember(input.etcd, "cp-2", { access: { kind: "simulated", world: "test" } });
    const retire = (...args: string[]) => {
      const launch = { args, environment: new Map(), workingDirectory: "/", files: [], onHost: String, textOf: String };
      const settings = { running: readLaunch(launch).effective };
      const views = change(input.views, "cp-2", (member) => ({ ...member, settings }));
      const retirement = { views: views.slice(2), withWriterManifest: [], inUse: {} };
      return planEtcd({ ...input, etcd, views: views.slice(0, 2), retirement });
    };
    expect(retire("--data-dir=/var/lib/etcd").steps.map(({ kind }) => kind)).to.include("etcdRemoveMember");
    expectRefused(retire("--data-dir=/data/etcd"), "etcd-node-unready");
    expectRefused(retire("--data-dir=/var/lib/etcd", "--wal-dir=/wal/etcd"), "etcd-node-unready");
  });

  it("does not remove a retired voter that could not be stopped [guard: retire-unstoppable-voter]", () => {
    const input = inputOf(healthy);
    const etcd = retireMember(input.etcd, "cp-2", { access: { kind: "simulated", world: "test" } });
    const views = change(input.views, "cp-2", disk("retirement", { isWritable: false }));
    const retirement = { views: views.slice(2), withWriterManifest: [], inUse: {} };
    expectWording(
      expectRefused(planEtcd({ ...input, etcd, views: views.slice(0, 2), retirement }), "etcd-node-unready"),
    );
  });
});

describe("planEtcd with a data directory that is a mount point", () => {
  it("names the archive inside it", () => {
    const { steps } = plan(damaged("cp-2"), "cp-2", data({ innerArchive: "/data/.quorate-archive" }));
    const step = steps.find(({ kind }) => kind === "etcdArchiveData");
    expect(archivingData.describe(step)).to.contain("to /data/.quorate-archive");
  });
});
