// Faults to inject into real etcd on loopback, each with its expected cluster state and outcome.

import { cpSync, mkdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  change,
  fill,
  fillWithLiveData,
  idOf,
  leaderOf,
  memberFile,
  type RealFault,
  remove,
  shrinkToOne,
  stopAll,
  wipeStopped,
} from "./real-fault";

const small = "--quota-backend-bytes=4000000";

/** Members that are listed but broken. */
const members: readonly RealFault[] = [
  { name: "a member is stopped", make: (nodes) => nodes.stop("cp-1"), verdict: "minority-lost", outcome: "repaired" },
  {
    name: "an unmonitored member is killed",
    make: (nodes) => {
      nodes.monit("cp-2", "unmonitor");
      nodes.kill("cp-2");
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a stopped follower lost its data",
    make: (nodes) => wipeStopped(nodes, leaderOf(nodes) === "cp-2" ? "cp-1" : "cp-2"),
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "the stopped bootstrap instance lost its data",
    make: (nodes) => wipeStopped(nodes, "cp-0"),
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "the leader lost its data while running",
    make: (nodes) => nodes.wipe(leaderOf(nodes)),
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "the bootstrap instance was started without its data: a fork (state new)",
    make: async (nodes) => {
      await wipeStopped(nodes, "cp-0");
      nodes.monit("cp-0", "start");
      await nodes.cluster.untilServing(["cp-0"]);
    },
    verdict: "forked",
    outcome: "repaired",
  },
  {
    name: "another instance was started without its data, still listed",
    make: async (nodes) => {
      await wipeStopped(nodes, "cp-2");
      nodes.monit("cp-2", "start");
      await nodes.cluster.until("cp-2 exits", () => nodes.pidOf("cp-2") === undefined);
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "the database of a stopped member is truncated",
    make: async (nodes) => {
      await nodes.stop("cp-2");
      truncateSync(memberFile(nodes, "cp-2", "snap", "db"), 4096);
      nodes.monit("cp-2", "start");
      await nodes.cluster.until("cp-2 exits", () => nodes.pidOf("cp-2") === undefined);
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a stopped member lost its database but not its write-ahead log",
    make: async (nodes) => {
      await nodes.stop("cp-1");
      rmSync(memberFile(nodes, "cp-1", "snap", "db"));
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a stopped member lost its write-ahead log but not its database",
    make: async (nodes) => {
      await nodes.stop("cp-1");
      rmSync(memberFile(nodes, "cp-1", "wal"), { recursive: true });
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "the peers file names a member twice and the data is gone",
    make: async (nodes) => {
      await wipeStopped(nodes, "cp-2");
      const { peerUrl } = nodes.cluster.member("cp-2");
      const file = join(nodes.folder("cp-2"), "utils.sh");
      const twice = `cp-1=${nodes.cluster.member("cp-1").peerUrl},cp-1=${peerUrl}`;
      writeFileSync(file, `etcd_peer_address="${peerUrl}"\netcd_peers="${twice}"\n`);
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
];

/** Manual membership changes. */
const memberships: readonly RealFault[] = [
  {
    name: "a member was removed and still has its data",
    make: async (nodes) => {
      await remove(nodes, "cp-2");
      await nodes.cluster.until("cp-2 exits", () => nodes.pidOf("cp-2") === undefined);
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a member was removed and added again over its old data",
    make: async (nodes) => {
      await remove(nodes, "cp-2");
      await nodes.cluster.until("cp-2 exits", () => nodes.pidOf("cp-2") === undefined);
      await change(nodes, "cp-1", "add", "cp-2", `--peer-urls=${nodes.cluster.member("cp-2").peerUrl}`);
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a member was removed and its data is gone",
    make: async (nodes) => {
      await remove(nodes, "cp-0");
      await wipeStopped(nodes, "cp-0");
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a member was removed and added again, but never started",
    make: async (nodes) => {
      await remove(nodes, "cp-2");
      await wipeStopped(nodes, "cp-2");
      await change(nodes, "cp-1", "add", "cp-2", `--peer-urls=${nodes.cluster.member("cp-2").peerUrl}`);
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a manual replacement left a learner behind",
    make: async (nodes) => {
      await remove(nodes, "cp-2");
      await wipeStopped(nodes, "cp-2");
      const flags = ["--learner", `--peer-urls=${nodes.cluster.member("cp-2").peerUrl}`];
      await change(nodes, "cp-1", "add", "cp-2", ...flags);
      mkdirSync(memberFile(nodes, "cp-2"), { mode: 0o700 });
      nodes.monit("cp-2", "start");
      await nodes.cluster.until("cp-2 follows the leader", () => {
        const status = nodes.cluster.etcdctl(["cp-2"], "endpoint", "status", "-w", "json").stdout;
        return status.includes('"isLearner":true') && /"leader":[1-9]/.test(status);
      });
    },
    verdict: "minority-lost",
    outcome: "repaired",
  },
  {
    name: "a member is listed with a wrong peer URL",
    make: (nodes) => change(nodes, "cp-1", "update", idOf(nodes, "cp-2", "cp-1"), "--peer-urls=http://127.0.0.1:1"),
    verdict: "healthy",
    outcome: "repaired",
  },
  {
    name: "an undeclared member was added but never started",
    make: (nodes) => change(nodes, "cp-1", "add", "ghost", "--peer-urls=http://127.0.0.1:1"),
    verdict: "minority-lost",
    outcome: "etcd-member-undeclared",
  },
  {
    name: "an undeclared learner was added but never started",
    make: (nodes) => change(nodes, "cp-1", "add", "ghost", "--learner", "--peer-urls=http://127.0.0.1:1"),
    verdict: "minority-lost",
    outcome: "etcd-member-undeclared",
  },
  {
    name: "an undeclared member is running in the cluster",
    make: async (nodes) => {
      await change(nodes, "cp-1", "add", "guest", `--peer-urls=${nodes.cluster.member("guest").peerUrl}`);
      nodes.cluster.start("guest", { state: "existing" });
      await nodes.cluster.untilServing(["guest"]);
    },
    verdict: "minority-lost",
    outcome: "etcd-member-undeclared",
  },
  {
    name: "two of three were removed and wiped, and the revision was recorded: it grows back",
    make: shrinkToOne,
    verdict: "minority-lost",
    outcome: "repaired",
    repairSeveral: true,
    lastRevision: 2,
  },
  {
    name: "two of three were removed and wiped: they are new machines, and need no consent",
    make: shrinkToOne,
    verdict: "minority-lost",
    outcome: "repaired",
    lastRevision: 2,
  },
  {
    name: "two of three were removed and wiped, and nothing was recorded",
    make: shrinkToOne,
    verdict: "forked",
    outcome: "etcd-forked",
  },
  {
    name: "a member has the data of another cluster",
    make: async (nodes) => {
      await nodes.stop("cp-2");
      await wipeStopped(nodes, "cp-0");
      nodes.monit("cp-0", "start");
      await nodes.cluster.until("cp-0 starts a new cluster", () => nodes.pidOf("cp-0") !== undefined);
      await nodes.cluster.untilServing(["cp-0"]);
      await nodes.stop("cp-0");
      rmSync(memberFile(nodes, "cp-2"), { recursive: true });
      cpSync(memberFile(nodes, "cp-0"), memberFile(nodes, "cp-2"), { recursive: true });
      nodes.wipe("cp-0");
    },
    verdict: "quorum-lost",
    outcome: "etcd-quorum-lost",
  },
];

/** Faults of several members, and full databases. */
const others: readonly RealFault[] = [
  {
    name: "two of three are wiped",
    make: (nodes) => wipeStopped(nodes, "cp-0", "cp-2"),
    verdict: "quorum-lost",
    outcome: "etcd-quorum-lost",
  },
  {
    name: "all three are wiped",
    make: (nodes) => wipeStopped(nodes, "cp-0", "cp-1", "cp-2"),
    verdict: "quorum-lost",
    outcome: "etcd-quorum-lost",
  },
  {
    name: "two of three are stopped with intact data",
    make: async (nodes) => {
      for (const name of ["cp-0", "cp-1"]) await nodes.stop(name);
    },
    verdict: "quorum-lost",
    outcome: "repaired",
  },
  {
    name: "all three are stopped with intact data",
    make: stopAll,
    verdict: "quorum-lost",
    outcome: "repaired",
  },
  {
    name: "a survivor was started with --force-new-cluster while the others were stopped",
    make: async (nodes) => {
      await stopAll(nodes);
      nodes.cluster.start("cp-1", { state: "existing", extra: ["--force-new-cluster"] });
      await nodes.cluster.untilServing(["cp-1"]);
    },
    verdict: "forked",
    outcome: "etcd-forked",
  },
  {
    name: "the database is full of history",
    make: (nodes) => fill(nodes, () => "big"),
    verdict: "full",
    outcome: "repaired",
    extraFlags: small,
  },
  {
    name: "the database is full of live data",
    make: fillWithLiveData,
    verdict: "full",
    outcome: "etcd-still-full",
    tries: ["Compact", "Defragment"],
    extraFlags: small,
  },
];

/** All faults. */
export const realFaults: readonly RealFault[] = [...members, ...memberships, ...others];
