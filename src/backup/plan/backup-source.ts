// Decides whether the running cluster may be backed up. A member that lost its data starts empty and reports itself as healthy, and
// its backups would become the newest ones and push out the good ones.

import { advice, quorate } from "../../core/advice";
import type { Blocker } from "../../core/blocker";
import { knownFields } from "../../core/known-fields";
import { type EtcdNodeView, type EtcdQuorum, observedViews } from "../../etcd/assessment";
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

export type BackupRefusal = Pick<Blocker, "message" | "nextStep" | "risks">;

/** What is known about the cluster's past. */
export interface ClusterPast {
  /** Newest first. */
  readonly backups?: readonly ClusterPoint[] | undefined;
  /** What the last `up` recorded in the stack's state. */
  readonly recorded?: ClusterPoint | undefined;
  /** Returns the refusal with the way to lift it, or undefined if the operator accepts the older data. Default: nothing lifts it. */
  readonly askConsent?: (
    refusal: BackupRefusal,
    etcd: EtcdDeclaration,
    views: readonly EtcdNodeView[],
  ) => BackupRefusal | undefined;
}

export type SnapshotPlan =
  | (Extract<SnapshotSources, { kind: "ready" }> & { readonly planning: Planning })
  | ({ readonly kind: "blocked" } & BackupRefusal);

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

export const ifDataIsLost = advice`if etcd has lost its data, run ${quorate("restore")}`;

/** Lists the members that a snapshot may be taken from, unless the cluster has less data than it is known to have had. */
export function planSnapshot(etcd: EtcdDeclaration, views: readonly EtcdNodeView[], past: ClusterPast): SnapshotPlan {
  const planning = assessMembersForBackup(etcd, views);
  const found = snapshotSources(planning);
  if (found.kind === "blocked") return found;
  // guard: back-up-empty-member
  if (isEmptyStore(found.quorum.revision, 0))
    return { kind: "blocked", ...refuse("etcd is empty", advice`${ifDataIsLost}; existing backups are kept`) };
  const older = findOlderData(etcd, found.quorum, past);
  const refusal = older && past.askConsent ? past.askConsent(older, etcd, views) : older;
  return refusal === undefined ? { ...found, planning } : { kind: "blocked", ...refusal };
}

function refuse(reason: string, nextStep = ifDataIsLost): BackupRefusal {
  return { message: `cannot take a snapshot: ${reason}`, nextStep };
}

function findOlderData(
  etcd: EtcdDeclaration,
  { clusterId, revision, members }: EtcdQuorum,
  past: ClusterPast,
): BackupRefusal | undefined {
  const { backups: [newestBackup, ...olderBackups] = [], recorded } = past;
  // guard: back-up-behind-newest-backup
  if (newestBackup?.clusterId === clusterId && revision < newestBackup.revision)
    return refuse(`etcd is at revision ${revision}, but the newest backup has revision ${newestBackup.revision}`);
  // guard: back-up-behind-recorded-revision
  if (recorded?.clusterId === clusterId && revision < recorded.revision)
    return refuse(
      `etcd is at revision ${revision}, but the last \`up\` recorded revision ${recorded.revision}`,
      advice`run ${quorate("preview")}, which shows how to restore the data or accept the lower revision`,
    );
  if (newestBackup === undefined || revision >= newestBackup.revision) return undefined;
  const newest = `the newest backup is from cluster ${newestBackup.clusterId} at revision ${newestBackup.revision}`;
  // `kubeadm init` at the same address brings the first cluster ID back, which a state from before a restore still records.
  // guard: back-up-replaced-cluster
  if (olderBackups.some((backup) => backup.clusterId === clusterId))
    return refuse(`etcd has the ID of the earlier cluster ${clusterId} and is at revision ${revision}, but ${newest}`);
  // A restore changes the cluster ID too, but it raises the revision (from etcd 3.5.10 on), and it is declared or recorded.
  const isKnown = [recorded?.clusterId, ...restoredClusterIds(etcd)].includes(clusterId);
  // guard: back-up-unknown-single-member
  if (members.length === 1 && !isKnown)
    return refuse(`the only member has started a new cluster ${clusterId} at revision ${revision}, but ${newest}`);
  return undefined;
}
