// Compares the data on each node with the source of a restore. A stopped member is judged by its disk, and the stack's state is used only
// for a snapshot that could not be opened.

import { type ObservedView, observedViews } from "../../assessment";
import { restoredClusterIds } from "../../cluster-id";
import type { EtcdRestore } from "../../declaration";
import { type KubeSystem, lacksUid } from "../../kube-system";
import type { MemberId } from "../../member-id";
import { answered, clusterHeldBy, type EtcdObservation, revisionHeldBy } from "../../observation";
import type { EtcdPlanInput } from "../../planning";
import type { DataRelation } from "../../source-comparison";
import { isEmptyStore } from "../adopt";
import { identifyCluster } from "../assess/cluster-identity";
import { isUnread } from "./sources";

export interface HeldData {
  readonly node: string;
  readonly clusterId: MemberId | undefined;
  readonly revision: number | undefined;
  readonly relation: DataRelation;
  readonly hasQuorum: boolean;
  /** True if the member lost the cluster's data and started empty, and is still behind the source. */
  readonly isRefilled: boolean;
  /** True if etcd cannot use the member's files, so that only a salvage can recover their writes. */
  readonly isDamaged?: boolean;
  /** True if the data is in the backup policy's store, and on no node. */
  readonly isInStore?: boolean;
  /** Why that store could not be read. */
  readonly storeProblem?: string;
}

interface Source {
  readonly revision: number | undefined;
  readonly clusterId: MemberId | undefined;
  readonly kubeSystem: KubeSystem | undefined;
  readonly survivor: EtcdObservation | undefined;
}

/** Checks whether a member has data that etcd could use. */
export function hasUsableData(etcd: EtcdObservation): boolean {
  const { data, read, keyCount } = etcd;
  const isSound = data.state === "present" && !data.isQuarantined && data.damage === undefined;
  return (isSound || read.kind === "seen") && !isEmptyStore(revisionHeldBy(etcd) ?? Infinity, answered(keyCount));
}

/** Checks whether a member is down with files that etcd cannot use. A part of them may still be readable. */
export function hasDamagedData({ data, status }: EtcdObservation): boolean {
  return status.kind === "failed" && !data.isQuarantined && (data.state === "incomplete" || data.damage !== undefined);
}

export function describeSource({ etcd, views, history }: EtcdPlanInput, { source }: EtcdRestore): Source {
  const observed = observedViews(views);
  if (source.kind === "survivor") {
    const survivor = observed.find(({ node }) => node === source.node)?.etcd;
    const revision = survivor && revisionHeldBy(survivor);
    return { revision, clusterId: survivor && clusterHeldBy(survivor), kubeSystem: survivor?.kubeSystem, survivor };
  }
  const { revision = source.revision, kubeSystem } = history.sourceComparison?.snapshot ?? {};
  const { id } = identifyCluster({ ...etcd, restore: undefined }, observed, history);
  return { revision, clusterId: id, kubeSystem, survivor: undefined };
}

/** Returns the data that the restore would replace. A member that does not respond is judged once the restore has stopped it. */
export function findHeldData(input: EtcdPlanInput, restore: EtcdRestore): readonly HeldData[] {
  const source = describeSource(input, restore);
  const views = observedViews(input.views);
  const restored = views.filter(({ etcd }) => restoredClusterIds(input.etcd).some((id) => id === clusterHeldBy(etcd)));
  const others = views.filter((view) => !restored.includes(view) && view.etcd !== source.survivor);
  const usable = others
    .filter(({ etcd }) => hasUsableData(etcd) && !isUnread(etcd))
    .map((view) => judge(input, source, view))
    .filter(({ hasQuorum }) => hasQuorum || (restored.length === 0 && source.revision !== undefined));
  return [...usable, ...writesInDamagedFiles(input, source, others), ...writesInLog(input, restore, source)];
}

// guard: restore-over-writes-in-damaged-files
function writesInDamagedFiles(
  input: EtcdPlanInput,
  source: Source,
  views: readonly ObservedView[],
): readonly HeldData[] {
  return views
    .filter(({ node, etcd }) => hasDamagedData(etcd) && input.history.sourceComparison?.members[node]?.content)
    .map((view) => ({ ...judge(input, source, view), isDamaged: true }));
}

/** A restore from a stopped survivor copies only its database, which lacks the last writes before a crash. */
// guard: restore-survivor-without-its-log
function writesInLog({ history }: EtcdPlanInput, { source: { node = "" } }: EtcdRestore, source: Source): HeldData[] {
  const { survivor, clusterId } = source;
  const { revision, content } = history.sourceComparison?.members[node] ?? {};
  const relation = (revision ?? 0) > (source.revision ?? Infinity) ? "newer" : content;
  if (survivor === undefined || relation === undefined) return [];
  return [{ node, clusterId, revision, relation, hasQuorum: false, isRefilled: false }];
}

function judge(input: EtcdPlanInput, source: Source, view: ObservedView): HeldData {
  const { node, etcd } = view;
  const known = [revisionHeldBy(etcd), input.history.sourceComparison?.members[node]?.revision];
  const revision = Math.max(...known.map((found) => found ?? 0)) || undefined;
  const status = answered(etcd.status);
  const isRefilled = (revision ?? Infinity) <= (source.revision ?? 0) && hasStartedAgain(input, source, etcd);
  // Next to a survivor, one forked member is replaced as it would be next to a quorum.
  const isLoneFork = isRefilled && source.survivor !== undefined && isAlone(etcd);
  return {
    node,
    clusterId: clusterHeldBy(etcd),
    revision,
    relation: isLoneFork ? "contained" : relationOf(input, source, view, revision),
    hasQuorum: etcd.read.kind === "seen" || (status?.leaderId !== undefined && !status.isLearner),
    isRefilled,
  };
}

function relationOf(
  { history }: EtcdPlanInput,
  source: Source,
  { node, etcd }: ObservedView,
  revision: number | undefined,
): DataRelation {
  const { snapshot, members } = history.sourceComparison ?? {};
  const { content, hasSameClusterId } = members?.[node] ?? {};
  const held = clusterHeldBy(etcd);
  const isSameId =
    snapshot === undefined ? (source.clusterId ?? held) === (held ?? source.clusterId) : hasSameClusterId;
  const uid = source.kubeSystem?.uid ?? (snapshot || source.survivor ? undefined : history.lastKubeSystem);
  const isSameUid =
    uid === undefined || etcd.kubeSystem?.uid === undefined ? undefined : !lacksUid(etcd.kubeSystem, uid);
  // guard: restore-over-other-cluster
  if (isSameId === false) return "foreign";
  if (content !== undefined) return content;
  // guard: restore-over-refilled-cluster
  if (isSameUid === false) return "foreign";
  // guard: restore-over-unread-data
  if (revision === undefined) return "unknown";
  // guard: restore-from-source-behind
  if (revision > (source.revision ?? Infinity)) return "newer";
  // guard: restore-across-fork
  if (source.survivor !== undefined && mayBeForked(source.survivor, etcd)) return "unknown";
  // guard: restore-over-uncompared-data
  if (snapshot !== undefined && !(isSameId && isSameUid)) return "unknown";
  // A snapshot that could not be opened may be any cluster's. Only the record can then show that a serving cluster has lost writes.
  const isUnopened = snapshot === undefined && source.survivor === undefined;
  // guard: restore-unopened-over-serving-cluster
  if (isUnopened && etcd.read.kind === "seen" && revision >= (history.lastRevision ?? 0)) return "unknown";
  return "contained";
}

/** A member that was emptied, or started with --force-new-cluster, keeps the cluster ID and counts its own revisions. */
function mayBeForked(survivor: EtcdObservation, other: EtcdObservation): boolean {
  if (isAlone(other)) return other.definition.isForcingNewCluster;
  const listed = answered(other.members) ?? other.loggedMembers ?? [];
  // One of two voters cannot have accepted a write without the other.
  return isAlone(survivor) && listed.filter(({ isLearner }) => isLearner !== true).length > 2;
}

function isAlone({ members, loggedMembers }: EtcdObservation): boolean {
  return (answered(members) ?? loggedMembers)?.length === 1;
}

/** Checks whether a member started empty in the place of the source's cluster. A restored cluster's log starts at a snapshot instead. */
function hasStartedAgain({ history }: EtcdPlanInput, source: Source, etcd: EtcdObservation): boolean {
  const { createdAtSeconds } = etcd.data;
  const { lastClusterId, lastKubeSystem, lastRevision = 0, lastCreatedBySeconds = Infinity } = history;
  if (createdAtSeconds === undefined || !(isAlone(etcd) || clusterHeldBy(etcd) === lastClusterId)) return false;
  if (source.survivor !== undefined) return !isAlone(source.survivor) && !etcd.definition.isForcingNewCluster;
  const isRecordedSource =
    lastKubeSystem !== undefined && (source.kubeSystem ?? { uid: lastKubeSystem }).uid === lastKubeSystem;
  return (
    isRecordedSource || createdAtSeconds > lastCreatedBySeconds || (revisionHeldBy(etcd) ?? Infinity) < lastRevision
  );
}
