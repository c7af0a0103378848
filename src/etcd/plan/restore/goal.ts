// Derives a restore's target and progress from the declaration and the files on the nodes, so that an interrupted restore can resume at
// any point.

import { bootstrapClusterId, restoreFileName, restoreToken } from "../../cluster-id";
import type { EtcdRestore } from "../../declaration";
import { needsQuorumToLogIn } from "../../login";
import { isSameId } from "../../member-id";
import { declaredCluster, peerUrlsOf } from "../../membership";
import { answered, type EtcdObservation, type EtcdSnapshot, revisionHeldBy } from "../../observation";
import { etcdOf, type Planning, settingsOf, versionOn } from "../../planning";
import { isRetired } from "../../retired";
import { hasLearners } from "../../version";

/** The cluster that a restore creates. */
export type RestoreGoal = Readonly<ReturnType<typeof restoreGoal>>;

/** Returns the cluster that the declared restore creates. */
export function restoreGoal(planning: Planning, restore: EtcdRestore) {
  const wanted = planning.settings.filter(({ node }) => !isRetired(planning.input.etcd, node));
  const first = restore.source.node ?? wanted[0]?.node ?? "";
  const canGrow = hasLearners(versionOn(planning, first));
  const nodes = canGrow ? [first] : wanted.map((member) => member.node);
  const own = settingsOf(planning, first);
  const founders = canGrow ? [own] : wanted;
  const token = restoreToken(restore);
  return {
    restore,
    token,
    /** The nodes restored from the snapshot: one node, or all nodes if this etcd version does not support learners. */
    nodes,
    members: declaredCluster(founders),
    clusterId: bootstrapClusterId(founders.map(peerUrlsOf), token),
    /** Returns the snapshot's path on a node. */
    pathOn: (node: string) => `${settingsOf(planning, node).snapshotDirectory}/${restoreFileName(restore)}`,
  };
}

/** Checks whether this data belongs to the cluster that the restore creates. */
export function isRestoredData(etcd: EtcdObservation, goal: RestoreGoal): boolean {
  return etcd.data.state === "present" && isSameId(etcd.data.identity?.clusterId, goal.clusterId);
}

/** Returns the snapshot to restore from, if the node has a verified and up-to-date copy at the expected path. */
export function snapshotOn(planning: Planning, goal: RestoreGoal, node: string): EtcdSnapshot | undefined {
  const etcd = etcdOf(planning, node);
  const found = answered(etcd?.snapshots)?.files.find((snapshot) => snapshot.path === goal.pathOn(node));
  if (etcd === undefined || found === undefined || !found.isVerified) return undefined;
  const { source } = goal.restore;
  if (source.kind === "snapshot") return found.sha256 === source.sha256 ? found : undefined;
  if (node !== source.node) return found;
  if (isRestoredData(etcd, goal)) return found;
  // The survivor (the node whose data is restored) may have accepted writes since this snapshot. The snapshot can even be a year old, if
  // this restore name was used before. So while the survivor has data, the snapshot is used only if it is known to contain all that data.
  const revision = revisionHeldBy(etcd);
  const hasData = etcd.data.state === "present" && etcd.data.damage === undefined;
  if (revision === undefined) return hasData ? undefined : found;
  return revision <= (found.revision ?? 0) ? found : undefined;
}

/**
 * Checks whether the snapshot must be made from the files of the survivor (the node whose data is restored). This is the case if its
 * member is not responding, accepts no login, or is a learner: learners do not serve snapshots.
 */
export function isReadFromFiles(planning: Planning, goal: RestoreGoal): boolean {
  const { source } = goal.restore;
  if (source.kind !== "survivor" || snapshotOn(planning, goal, source.node) !== undefined) return false;
  const etcd = etcdOf(planning, source.node);
  if (etcd === undefined || isRestoredData(etcd, goal)) return false;
  return answered(etcd.status)?.isLearner !== false || needsQuorumToLogIn(etcd);
}
