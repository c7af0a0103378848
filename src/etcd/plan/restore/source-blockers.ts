// Blockers for a restore's declared source: the source is unusable, or the restore would discard newer data or a serving cluster.

import { majorityOf } from "../../../core/majority";
import type { EtcdBlocker } from "../../etcd-plan";
import { isSameId } from "../../member-id";
import { answered, clusterHeldBy, type EtcdObservation, revisionHeldBy } from "../../observation";
import { etcdOf, type Planning, settingsOf } from "../../planning";
import { isListedAt } from "../../settings";
import { acceptedRevision, isClusterInUse, isForeign } from "../assess/cluster-identity";
import { isRestoredData, type RestoreGoal, snapshotOn } from "./goal";
import { adviseOnLostData } from "./lost-data-advice";
import { type Advice, advisedBlocker, adviseRecovery, adviseSources } from "./recovery-advice";
import { identityOf, isUnread, restoreSources, servingSources } from "./sources";

/** Returns the blockers for the declared source. */
export function sourceBlockers(planning: Planning, goal: RestoreGoal): readonly (EtcdBlocker | undefined)[] {
  const { source } = goal.restore;
  const own =
    source.kind === "survivor"
      ? [survivorBlocker(planning, goal, source.node)]
      : planning.settings.map(({ node }) => servingBlocker(planning, goal, node, source.revision));
  if (own.some((found) => found !== undefined)) return own;
  return [otherClusterBlocker(planning, goal) ?? refilledBlocker(planning, goal) ?? newerDataBlocker(planning, goal)];
}

function refuseSource(
  planning: Planning,
  node: string,
  message: string,
  advice: Advice = adviseRecovery(planning),
): EtcdBlocker {
  return advisedBlocker("etcd-restore-source", node, message, advice);
}

/** Checks whether `etcd.acceptRevision` allows continuing from this revision. */
function isRevisionAccepted({ input }: Planning, revision: number | undefined): boolean {
  const accepted = acceptedRevision(input.etcd, input.history);
  return accepted !== undefined && revision !== undefined && accepted <= revision;
}

/** Checks whether `etcd.acceptCluster` abandons the cluster that this node's member belongs to. */
function isGivenUp(planning: Planning, etcd: EtcdObservation): boolean {
  const identity = identityOf(planning);
  return identity.isAccepted && isForeign(identity, clusterHeldBy(etcd));
}

/** Returns a blocker if the cluster cannot be restored from this node's data. */
function survivorBlocker(planning: Planning, goal: RestoreGoal, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined || isRestoredData(etcd, goal)) return undefined;
  const { summary } = planning.assessment.clusterState;
  // guard: restore-from-serving-survivor
  if (etcd.read.kind === "seen")
    return refuseSource(planning, node, `${node} is already serving and does not need a restore: ${summary}`);
  const serving = findServingPeer(planning, node, etcd);
  // guard: restore-over-serving-peers
  if (serving !== undefined) {
    const message = `${serving} is serving the same cluster with a quorum, so it is not stopped to restore from ${node}: ${summary}`;
    return refuseSource(planning, node, message);
  }
  if (snapshotOn(planning, goal, node) !== undefined || isUnread(etcd)) return undefined;
  const { state, isQuarantined, damage } = etcd.data;
  // guard: restore-from-quarantined-data
  if (isQuarantined) {
    const { text, choices, actions } = adviseRecovery(planning);
    const { archiveDirectory } = settingsOf(planning, node);
    const unmark = `only if you are sure that this data is correct, remove its quarantined-* marker from ${archiveDirectory}`;
    const message = `the data on ${node} was found to be bad and is quarantined`;
    return refuseSource(planning, node, message, { text: `${unmark}; otherwise ${text}`, choices, actions });
  }
  // guard: restore-from-damaged-data
  if (damage !== undefined) return refuseSource(planning, node, `the database on ${node} is damaged: ${damage}`);
  if (state === "present" && revisionHeldBy(etcd) !== undefined) return undefined;
  const why = state === "present" ? "its database could not be read" : state;
  return refuseSource(planning, node, `${node} has no data to restore from (${why})`);
}

/**
 * Finds another node that proves that the survivor's cluster still has a quorum. The survivor is the node whose data would be restored.
 * The other node must serve the same cluster id, and its member list must contain the survivor or most of the declared members.
 * A member started with --force-new-cluster does not qualify: it keeps the cluster id, but its member list contains only itself.
 */
function findServingPeer(planning: Planning, node: string, survivor: EtcdObservation): string | undefined {
  const { identity } = survivor.data;
  const held = revisionHeldBy(survivor) ?? 0;
  return planning.settings.find((peer) => {
    const etcd = etcdOf(planning, peer.node);
    const status = etcd?.read.kind === "seen" ? answered(etcd.status) : undefined;
    if (status === undefined || peer.node === node || !isSameId(status.clusterId, identity?.clusterId)) return false;
    // Allow the restore if the quorum has lost writes that the survivor still has, and the operator has accepted the survivor's revision.
    const accepted = acceptedRevision(planning.input.etcd, planning.input.history);
    if (held > status.revision && accepted === held) return false;
    const members = answered(etcd?.members) ?? [];
    const listed = planning.settings.filter((own) => members.some(({ peerUrls }) => isListedAt(peerUrls, own)));
    return (
      members.some(({ id }) => isSameId(id, identity?.memberId)) ||
      listed.length >= majorityOf(planning.settings.length)
    );
  })?.node;
}

/** Blocks the restore if this node serves newer data than the snapshot. The declared restore may be left over from an earlier outage. */
// guard: restore-over-newer-serving-member
function servingBlocker(
  planning: Planning,
  goal: RestoreGoal,
  node: string,
  revision: number,
): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  const status = etcd?.read.kind === "seen" ? answered(etcd.status) : undefined;
  if (etcd === undefined || status === undefined || status.revision <= revision) return undefined;
  if (isSameId(status.clusterId, goal.clusterId) || isGivenUp(planning, etcd)) return undefined;
  const message = `${node} is serving revision ${status.revision}, but the declared snapshot is at revision ${revision}: restoring it would lose the newer writes`;
  return refuseSource(planning, node, message);
}

/** Blocks the restore if it would stop another cluster that serves on several nodes, unless `etcd.acceptCluster` abandons that cluster. */
// guard: restore-over-other-cluster
function otherClusterBlocker(planning: Planning, goal: RestoreGoal): EtcdBlocker | undefined {
  const identity = identityOf(planning);
  const { source } = goal.restore;
  const survivor = source.kind === "survivor" ? etcdOf(planning, source.node) : undefined;
  const sourceId = (survivor && clusterHeldBy(survivor)) ?? identity.id;
  const other = servingSources(planning).find(({ quorum }) => {
    const isOther = sourceId !== undefined && !isSameId(quorum.clusterId, sourceId);
    return isOther && isClusterInUse(quorum) && !(identity.isAccepted && isForeign(identity, quorum.clusterId));
  })?.quorum;
  if (other === undefined) return undefined;
  const message = `cluster ${other.clusterId} is serving on ${other.nodes.join(", ")}, and the restore would stop it`;
  return refuseSource(planning, other.nodes[0] ?? "", message);
}

/**
 * Blocks `quorate restore` without --roll-back if etcd was emptied and has accepted writes since. The command sets `aboveRevision`. A
 * restore that the operator has declared without it is consent enough.
 */
// guard: restore-over-refilled-cluster
function refilledBlocker(planning: Planning, { restore: { source } }: RestoreGoal): EtcdBlocker | undefined {
  if (source.kind !== "snapshot" || source.aboveRevision === undefined || source.replacesClusters !== undefined)
    return undefined;
  const running = adviseOnLostData(planning)?.discarded;
  if (running === undefined || running.isRestored) return undefined;
  const message = `etcd on ${running.nodes.join(", ")} has accepted writes since it lost its data (revision ${running.revision}), and the restore would discard them`;
  return refuseSource(planning, running.nodes[0] ?? "", message);
}

/** Refuses a source that is older than another intact copy of the same cluster, unless `etcd.acceptRevision` accepts the loss. */
// guard: restore-from-source-behind
function newerDataBlocker(planning: Planning, goal: RestoreGoal): EtcdBlocker | undefined {
  const { source } = goal.restore;
  const isUnderWay = planning.settings.some(({ node }) => {
    const etcd = etcdOf(planning, node);
    return etcd !== undefined && isRestoredData(etcd, goal);
  });
  const identity = identityOf(planning);
  const survivor = source.kind === "survivor" ? etcdOf(planning, source.node) : undefined;
  const revision = source.kind === "snapshot" ? source.revision : survivor && revisionHeldBy(survivor);
  if (isUnderWay || revision === undefined || isRevisionAccepted(planning, revision)) return undefined;
  const clusterId = (survivor && clusterHeldBy(survivor)) ?? identity.id;
  const newer = restoreSources(planning).filter((other) => {
    // A restore does not destroy other snapshots, so the operator may declare an older snapshot by its checksum.
    if (other.kind === "snapshot" && (source.kind === "snapshot" || other.backup.isUnconfirmed === true)) return false;
    const otherId = other.clusterId ?? identity.id;
    const isComparable = clusterId === undefined || otherId === undefined || isSameId(otherId, clusterId);
    return other.kind !== "serving" && isComparable && (other.revision ?? 0) > revision;
  });
  const [best] = newer;
  if (best === undefined) return undefined;
  const declared = source.kind === "survivor" ? source.node : "the declared snapshot";
  const holder = best.kind === "survivor" ? best.node : "a snapshot";
  const discard = `to discard the newer data, declare etcd.acceptRevision: ${revision}; otherwise `;
  return refuseSource(
    planning,
    source.node ?? goal.nodes[0] ?? "",
    `${declared} is at revision ${revision}, but ${holder} is at revision ${best.revision}: restoring from ${declared} would lose the newer writes`,
    adviseSources(planning, newer, discard),
  );
}
