// Decides whether the running cluster may be backed up. A member that lost its data starts empty and reports itself as healthy, and
// its backups would become the newest ones and push out the good ones.

import { knownFields } from "../../core/known-fields";
import { type EtcdNodeView, observedViews } from "../../etcd/assessment";
import { restoredClusterIds } from "../../etcd/cluster-id";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { isEmptyStore } from "../../etcd/plan/adopt";
import { ageOfDirectories } from "../../etcd/plan/assess/cluster-identity";
import { servingClusters } from "../../etcd/plan/assess/votes";
import type { Planning } from "../../etcd/planning";
import type { ClusterIdentity } from "../cluster-identity";
import { assessMembersForBackup, type SnapshotSources, snapshotSources } from "./backup";

/** A revision that a cluster is known to have reached. */
export interface ClusterPoint {
  readonly clusterId: string;
  readonly revision: number;
}

/** What is known about the cluster's past. */
export interface ClusterPast {
  /** Newest first. */
  readonly backups?: readonly ClusterPoint[] | undefined;
  /** What the last `up` recorded in the stack's state. */
  readonly recorded?: ClusterPoint | undefined;
  /** Says how to back up a cluster whose older data is correct. Default: with `--accept-older`. */
  readonly acceptAdvice?: string | undefined;
}

export type SnapshotPlan =
  | (Extract<SnapshotSources, { kind: "ready" }> & { readonly planning: Planning })
  | Extract<SnapshotSources, { kind: "blocked" }>;

/** Adds the cluster's creation time and marks to the identity from its snapshot, which contains neither. */
export function withCreationTime(
  identity: ClusterIdentity,
  clusterId: string,
  etcd: EtcdDeclaration,
  views: readonly EtcdNodeView[],
): ClusterIdentity {
  const quorum = servingClusters(etcd, observedViews(views)).find((cluster) => cluster.clusterId === clusterId);
  if (quorum === undefined) return identity;
  const { createdAtSeconds, isLogPurged } = quorum;
  const oldestDataSeconds = ageOfDirectories(quorum);
  const marks = quorum.marks && [...quorum.marks];
  return { ...identity, ...knownFields({ createdAtSeconds, oldestDataSeconds, isLogPurged, marks }) };
}

export const acceptOlderAdvice = "run `quorate backup create --accept-older`";

/** Lists the members that a snapshot may be taken from, unless the cluster has less data than it is known to have had. */
export function planSnapshot(etcd: EtcdDeclaration, views: readonly EtcdNodeView[], past: ClusterPast): SnapshotPlan {
  const planning = assessMembersForBackup(etcd, views);
  const found = snapshotSources(planning);
  if (found.kind === "blocked") return found;
  const { clusterId, revision, members } = found.quorum;
  const olderDataNextStep = `if etcd has lost its data, run \`quorate restore\`; if the older data is correct, ${past.acceptAdvice ?? acceptOlderAdvice}`;
  const refuse = (reason: string, nextStep = olderDataNextStep): SnapshotPlan => ({
    kind: "blocked",
    message: `cannot take a snapshot: ${reason}`,
    nextStep,
  });
  // guard: back-up-empty-member
  if (isEmptyStore(revision, 0))
    return refuse("etcd is empty", "if etcd has lost its data, run `quorate restore`; existing backups are kept");
  const { backups: [newestBackup, ...olderBackups] = [], recorded } = past;
  // guard: back-up-behind-newest-backup
  if (newestBackup?.clusterId === clusterId && revision < newestBackup.revision)
    return refuse(`etcd is at revision ${revision}, but the newest backup has revision ${newestBackup.revision}`);
  // guard: back-up-behind-recorded-revision
  if (recorded?.clusterId === clusterId && revision < recorded.revision)
    return refuse(
      `etcd is at revision ${revision}, but the last \`up\` recorded revision ${recorded.revision}`,
      "run `quorate preview`, which shows how to restore the data or accept the lower revision",
    );
  if (newestBackup === undefined || revision >= newestBackup.revision) return { ...found, planning };
  const newest = `the newest backup is from cluster ${newestBackup.clusterId} at revision ${newestBackup.revision}`;
  // `kubeadm init` at the same address brings the first cluster ID back, which a state from before a restore still records.
  // guard: back-up-replaced-cluster
  if (olderBackups.some((backup) => backup.clusterId === clusterId))
    return refuse(`etcd has the ID of the earlier cluster ${clusterId} and is at revision ${revision}, but ${newest}`);
  // A restore changes the cluster ID too, but it raises the revision (from etcd 3.5.10 on), and it is declared or recorded.
  const isKnown = [recorded?.clusterId, etcd.acceptCluster, ...restoredClusterIds(etcd)].includes(clusterId);
  // guard: back-up-unknown-single-member
  if (members.length === 1 && !isKnown)
    return refuse(`the only member has started a new cluster ${clusterId} at revision ${revision}, but ${newest}`);
  return { ...found, planning };
}
