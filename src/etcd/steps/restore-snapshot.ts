// Restores a snapshot as a new cluster in a temporary directory, then moves the data into place.

import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { bootstrapMembers, clusterIdOf } from "../cluster-id";
import { diskSpaceForDatabase } from "../database-size";
import { type InitialMember, initialClusterText, peerUrlsOf } from "../membership";
import type { Planning } from "../planning";
import type { EtcdFileTool } from "../version";
import { freeBytesOn } from "../world/disk-space";
import {
  changeNode,
  type EtcdEffectResult,
  type EtcdWorld,
  happened,
  hasProcess,
  memberData,
  newData,
  newGroup,
  refused,
  type WorldSnapshot,
  worldNode,
  worldNodes,
} from "../world/etcd-world";
import { kubeSystemUidOf } from "../world/kube-system";
import { disturbsVoteAndData, type EtcdStepKind, loseOwnVote, stepOn } from "./step-kind";
import { fileVariables, neededBytes } from "./variables";

interface RestoredSnapshot {
  readonly path: string;
  readonly sha256: string;
  /** Size of the snapshot. */
  readonly databaseBytes: number;
  readonly token: string;
  readonly initialCluster: readonly InitialMember[];
  readonly fileTool: EtcdFileTool;
  /** Bump the revision and mark older revisions as compacted, so that watchers resync. False if the version does not support it. */
  readonly canBumpRevision: boolean;
  /** How far the snapshot is behind the highest revision that clients may have seen. Default: 0. */
  readonly revisionsBehind?: number;
}

/** `name` is the name of the declared restore. */
export function restoreSnapshot(planning: Planning, node: string, name: string, snapshot: RestoredSnapshot) {
  const reason = `${node} starts the restored cluster with the data from ${snapshot.path}`;
  return { ...stepOn("etcdRestoreSnapshot", planning, node, name, reason), ...snapshot };
}

type EtcdRestoreSnapshotStep = ReturnType<typeof restoreSnapshot>;

/** Added to the restored revision, so that it exceeds any revision that a watcher has seen. Source: etcd docs, disaster recovery. */
export const revisionBump = 1_000_000_000;

/** Returns the bump for a step. A snapshot from before an earlier restore must also make up for the bump of that restore. */
function bumpOf({ revisionsBehind = 0 }: RestoredSnapshot): number {
  return revisionBump * (1 + Math.round(revisionsBehind / revisionBump));
}

const freshName = ".quorate-restore";

export const restoringSnapshot: EtcdStepKind<
  EtcdRestoreSnapshotStep,
  "restoreEtcdSnapshot" | "installEtcdData" | "installEtcdWal"
> = {
  kind: "etcdRestoreSnapshot",
  effects: ["restoreEtcdSnapshot", "installEtcdData"],
  effectsWithWal: ["restoreEtcdSnapshot", "installEtcdData", "installEtcdWal"],
  needs: ["data", "service", "definition", "snapshots"],
  disturbs: disturbsVoteAndData,
  describe: (step) => `restore ${step.path} as a new cluster`,
  variables: (step) => ({
    path: step.path,
    sha256: step.sha256,
    freshName,
    freshData: `${step.at.dataDirectory}/${freshName}/data`,
    ...fileVariables(step),
    neededBytes: neededBytes(step),
    restoreFlags: [
      `--name=${step.at.name}`,
      `--initial-cluster=${initialClusterText(step.initialCluster)}`,
      `--initial-cluster-token=${step.token}`,
      `--initial-advertise-peer-urls=${peerUrlsOf(step.at).join(",")}`,
      ...(step.canBumpRevision ? [`--bump-revision=${bumpOf(step)}`, "--mark-compacted"] : []),
    ],
  }),
  guide: ({ at }) => ({
    title: "Restore the snapshot as a new cluster",
    expected: "etcd's list of the restored members.",
    verification: {
      command: `ls ${quoteWord(`${at.dataDirectory}/member`)}`,
      shows: at.walDirectory === undefined ? "snap and wal" : "snap",
    },
    stop: "Stop if the data directory already has data, or if another member is still running.",
  }),
  votesAfter: loseOwnVote,
  needsTools: true,
  act: (world, step, effect) => {
    const node = worldNode(world, step.node);
    const snapshot = node.snapshots.find((kept) => kept.path === step.path);
    if (snapshot === undefined || snapshot.sha256 !== step.sha256)
      return refused(world, "the snapshot does not match its verified checksum");
    if (effect !== "restoreEtcdSnapshot") return install(world, step, snapshot, effect === "installEtcdWal");
    return freeBytesOn(node) < diskSpaceForDatabase(step.databaseBytes)
      ? refused(world, "refused: not enough disk space for the restored data")
      : happened(world);
  },
};

/** Simulates moving the restored data into an empty data directory. The first restored member creates the simulated raft group. */
function install(
  world: EtcdWorld,
  step: EtcdRestoreSnapshotStep,
  snapshot: WorldSnapshot,
  isWal: boolean,
): EtcdEffectResult {
  const node = worldNode(world, step.node);
  if (hasProcess(node)) return refused(world, `etcd on ${node.name} is still running`);
  if (node.data.kind === "present" || (node.data.kind === "damaged" && !isWal))
    return refused(world, "data-dir not empty");
  if (isWal && node.data.kind !== "damaged") return refused(world, "the restored files are gone");
  if (!isWal && step.at.walDirectory !== undefined)
    return happened(changeNode(world, step.node, { data: { kind: "damaged", lacksWal: true } }));
  const members = bootstrapMembers(step.initialCluster, step.token);
  const clusterId = clusterIdOf(members.map(({ id }) => id));
  const own = members.find((member) => member.peerUrls.includes(node.peerUrl));
  if (own === undefined) return refused(world, `couldn't find local name "${node.memberName}" in the initial cluster`);
  const revision = snapshot.revision + (step.canBumpRevision ? bumpOf(step) : 0);
  const namespace = knownFields({ kubeSystemUid: kubeSystemUidOf(world, snapshot.group) });
  // A second attempt has the first one's ID. It starts afresh if no member has that data any more, and it reuses no revision.
  const earlier = world.groups[clusterId];
  const isHeld = worldNodes(world).some((other) => memberData(other)?.group === clusterId);
  const joined = isHeld || revision <= (earlier?.revision ?? 0) ? earlier : undefined;
  const group = joined ?? { ...newGroup(clusterId, members, revision, "restored"), ...namespace };
  const compacted = step.canBumpRevision ? { ...group, compactRevision: revision } : group;
  const data = newData(clusterId, own.id, revision, 1, members);
  return happened(changeNode({ ...world, groups: { ...world.groups, [clusterId]: compacted } }, step.node, { data }));
}
