// Determines which cluster id the declaration refers to, and whether a declared restore is still unused.
// The id comes from the stack's state and from etcd's data, never from comparing sizes or revisions.

import { knownFields } from "../../../core/known-fields";
import type { EtcdHistory, EtcdQuorum, ObservedView } from "../../assessment";
import { idsRestoredUnder, offeredRestoreNames, restoredClusterIds } from "../../cluster-id";
import type { EtcdDeclaration } from "../../declaration";
import type { KubeSystem } from "../../kube-system";
import { isSameId, type MemberId, parseHexId } from "../../member-id";
import { clusterHeldBy } from "../../observation";
import { isEmptyStore } from "../adopt";
import { mainPeerUrl } from "../members/peer-urls";

export interface ClusterIdentity {
  /** Undefined if no cluster id has been recorded yet. */
  readonly id: MemberId | undefined;
  readonly origin: "restored" | "accepted" | "recorded";
  /** True if the operator has chosen this cluster, so members of any other cluster may be stopped and replaced. */
  readonly isAccepted: boolean;
}

/** Returns the identity of the declared cluster. */
export function identifyCluster(
  etcd: EtcdDeclaration,
  views: readonly ObservedView[],
  history: EtcdHistory,
): ClusterIdentity {
  const { lastClusterId } = history;
  if (history.isAdopted === true) return { id: lastClusterId, origin: "accepted", isAccepted: true };
  const held = views.flatMap((view) => clusterHeldBy(view.etcd) ?? []);
  const restored = restoredClusterIds(etcd).find((id) => held.includes(id));
  if (restored !== undefined) return { id: restored, origin: "restored", isAccepted: false };
  // No node has the restored data yet. Any of its possible ids makes every replaced cluster a foreign one.
  if (replacedClusters(etcd, views, history).length > 0)
    return { id: restoredClusterIds(etcd)[0], origin: "restored", isAccepted: true };
  const successor = findSuccessor(etcd, lastClusterId, views);
  if (successor !== undefined) return { id: successor, origin: "restored", isAccepted: false };
  return { id: lastClusterId, origin: "recorded", isAccepted: false };
}

/** Returns the ID of each cluster that has data on the nodes. */
export function heldClusters(views: readonly ObservedView[]): readonly MemberId[] {
  return [...new Set(views.flatMap(({ etcd }) => clusterHeldBy(etcd) ?? []))];
}

/**
 * Returns the clusters on the nodes that a rollback discards. Returns none unless the restore names every one of them, because the operator
 * may not know of the others. A restore that is left over from an earlier outage discards nothing.
 */
export function replacedClusters(
  etcd: EtcdDeclaration,
  views: readonly ObservedView[],
  history: EtcdHistory,
): readonly MemberId[] {
  const source = etcd.restore?.source;
  if (source?.kind !== "snapshot" || source.replacesClusters === undefined || isRestoreLeftOver(etcd, history))
    return [];
  const named = source.replacesClusters.map(parseHexId);
  const held = heldClusters(views);
  const isReplaced = (id: MemberId): boolean => named.includes(id) && !restoredClusterIds(etcd).includes(id);
  return held.every(isReplaced) ? held : [];
}

/** Checks whether the id is known to differ from the declared cluster's id. */
export function isForeign({ id }: ClusterIdentity, clusterId: MemberId | undefined): boolean {
  return id !== undefined && clusterId !== undefined && !isSameId(id, clusterId);
}

/** Checks whether the cluster runs on several nodes and contains data. A member that bootstrapped alone never meets both conditions. */
export function isClusterInUse({ nodes, revision }: EtcdQuorum): boolean {
  return nodes.length > 1 && !isEmptyStore(revision, 0);
}

/** Checks whether the restore was already declared when an `up` last found a quorum. If so, the restore was for an earlier outage. */
export function isRestoreLeftOver({ restore }: EtcdDeclaration, { lastRestore }: EtcdHistory): boolean {
  return restore !== undefined && restore.name === lastRestore;
}

type Age = {
  readonly [Key in "createdAtSeconds" | "oldestDataSeconds" | "isLogPurged" | "marks"]?: EtcdQuorum[Key] | undefined;
};

/** Checks whether a cluster may have started empty. Otherwise its logs start at a snapshot, as they do after a restore. */
export function mayHaveStartedEmpty({ createdAtSeconds, isLogPurged }: Age): boolean {
  return createdAtSeconds !== undefined || isLogPurged === true;
}

/** Checks whether two observations have a log or a directory in common, which proves that the cluster was not emptied between them. */
export function sharesMark(left: Age["marks"], right: Age["marks"]): boolean {
  return left?.some((mark) => right?.includes(mark)) === true;
}

/** Returns the age of the data if only its directories show it. A restored cluster has new directories, but has not purged its log yet. */
export function ageOfDirectories({ createdAtSeconds, oldestDataSeconds, isLogPurged }: Age): number | undefined {
  return createdAtSeconds === undefined && isLogPurged === true ? oldestDataSeconds : undefined;
}

/** Returns the name that no emptied cluster shares: the UID of kube-system or, without one, the cluster ID and the creation time or another mark. */
export function uniqueNameOf(
  cluster: Age & { readonly clusterId: MemberId | undefined; readonly kubeSystem?: KubeSystem | undefined },
): string | undefined {
  const mark = cluster.createdAtSeconds ?? ageOfDirectories(cluster) ?? cluster.marks?.[0];
  return cluster.kubeSystem?.uid ?? (mark === undefined ? undefined : `${cluster.clusterId}@${mark}`);
}

/**
 * Finds a cluster that was restored from the recorded cluster, in case `up` exited before it could record the new id. A restored
 * cluster's id is derived from the restore name. A name that Quorate has not suggested counts only next to the replaced cluster.
 */
function findSuccessor(
  etcd: EtcdDeclaration,
  recorded: MemberId | undefined,
  views: readonly ObservedView[],
): MemberId | undefined {
  const held = heldClusters(views);
  if (recorded === undefined || held.every((id) => isSameId(id, recorded))) return undefined;
  // The members that a restore has left out may come back, and an outdated state takes them for the cluster.
  // `up` stops them before it replaces them, so a stopped one counts too while another cluster serves.
  const isOtherServing = views.some((view) => view.etcd.read.kind === "seen" && clusterHeldBy(view.etcd) !== recorded);
  const isBack = views.some(
    (view) => clusterHeldBy(view.etcd) === recorded && (isOtherServing || !view.etcd.service.isPaused),
  );
  const ended = views.flatMap(({ lastRestore }) =>
    isBack && lastRestore?.replaced?.clusterId === recorded ? lastRestore.name : [],
  );
  const successors = [...offeredRestoreNames(recorded), ...ended].flatMap((name) => idsRestoredUnder(etcd, name));
  return successors.reverse().find((id) => held.includes(id));
}

/**
 * Returns the history to record for a cluster with a quorum. A declared restore is recorded as used.
 * `knownUid` is kept if kube-system could not be read.
 */
export function recordOf(etcd: EtcdDeclaration, quorum: EtcdQuorum, knownUid?: string): Omit<EtcdHistory, "backups"> {
  return {
    lastRevision: quorum.revision,
    lastClusterId: quorum.clusterId,
    lastPeerUrls: voterUrlsOf(etcd, quorum),
    ...knownFields({
      lastKubeSystem: quorum.kubeSystem === undefined ? knownUid : quorum.kubeSystem.uid,
      lastRestore: etcd.restore?.name,
    }),
  };
}

/** Returns one peer URL for each voter, sorted. */
export function voterUrlsOf(etcd: EtcdDeclaration, { members }: EtcdQuorum): readonly string[] {
  return members.flatMap(({ peerUrls, isLearner }) => (isLearner ? [] : mainPeerUrl(etcd, peerUrls))).sort();
}
