// What a declared restore is to make, and how far it has come: both follow from the declaration and from what lies on the
// nodes, so that a restore cut short anywhere goes on from there.

import { bootstrapClusterId, restoreFileName, restoreToken } from "../cluster-id";
import type { EtcdRestore } from "../declaration";
import { isSameId } from "../member-id";
import { declaredCluster } from "../membership";
import { answered, type EtcdObservation, type EtcdSnapshot, revisionHeldBy } from "../observation";
import { etcdOf, type Planning, settingsOf, versionOn } from "../planning";
import { isRetired } from "../retired";
import { hasLearners } from "../version";

/** What a restore makes. */
export type RestoreGoal = Readonly<ReturnType<typeof restoreGoal>>;

/** What the declared restore makes. */
export function restoreGoal(planning: Planning, restore: EtcdRestore) {
  const wanted = planning.settings.filter(({ node }) => !isRetired(planning.input.etcd, node));
  const first = restore.source.node ?? wanted[0]?.node ?? "";
  const canGrow = hasLearners(versionOn(planning, first));
  const nodes = canGrow ? [first] : wanted.map((member) => member.node);
  const own = settingsOf(planning, first);
  const members = canGrow ? [{ name: own.name, peerUrl: own.peerUrl }] : declaredCluster(wanted);
  const token = restoreToken(restore);
  const peerUrls = members.map((member) => member.peerUrl);
  return {
    restore,
    token,
    /** The nodes that are restored from the snapshot: one, or all where there are no learners to grow by. */
    nodes,
    members,
    clusterId: bootstrapClusterId(peerUrls, token),
    /** Where the snapshot lies on a node. */
    pathOn: (node: string) => `${settingsOf(planning, node).snapshotDirectory}/${restoreFileName(restore)}`,
  };
}

/** Is this data that of the cluster which the restore makes? */
export function isRestoredData(etcd: EtcdObservation, goal: RestoreGoal): boolean {
  return etcd.data.state === "present" && isSameId(etcd.data.identity?.clusterId, goal.clusterId);
}

/** The snapshot to restore from, where it lies on a node as it has to be; undefined when it does not. */
export function snapshotOn(planning: Planning, goal: RestoreGoal, node: string): EtcdSnapshot | undefined {
  const etcd = etcdOf(planning, node);
  const found = answered(etcd?.snapshots)?.files.find((snapshot) => snapshot.path === goal.pathOn(node));
  if (etcd === undefined || found === undefined || !found.isVerified) return undefined;
  const { source } = goal.restore;
  if (source.kind === "snapshot") return found.sha256 === source.sha256 ? found : undefined;
  if (node !== source.node) return found;
  if (isRestoredData(etcd, goal)) return found;
  // The survivor may have written on since, for a second or, after an earlier restore of this name, for a year. While its data is there
  // the snapshot counts only if it is seen to hold all of that.
  const revision = revisionHeldBy(etcd);
  if (revision === undefined) return etcd.data.state === "present" ? undefined : found;
  return revision <= (found.revision ?? 0) ? found : undefined;
}

/** Must the survivor's snapshot be made from its files? It does not answer, or it is a learner, which serves no snapshot. */
export function isReadFromFiles(planning: Planning, goal: RestoreGoal): boolean {
  const { source } = goal.restore;
  if (source.kind !== "survivor" || snapshotOn(planning, goal, source.node) !== undefined) return false;
  const etcd = etcdOf(planning, source.node);
  return etcd !== undefined && answered(etcd.status)?.isLearner !== false && !isRestoredData(etcd, goal);
}
