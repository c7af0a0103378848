// Finds etcd data on the nodes that no process uses: a directory next to the live one, or the declared directory while etcd runs elsewhere.

import { toMinute } from "../../../certificates/fault-text";
import { advice, commandFor } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import type { RestoreAction } from "../../../core/next-action";
import { type EtcdQuorum, type ObservedView, observedViews } from "../../assessment";
import { startedEmptyKind } from "../../etcd-plan";
import { clusterHeldBy, type EtcdObservation } from "../../observation";
import type { EtcdPlanInput, Planning } from "../../planning";
import { asRollBack } from "./roll-back";
import { servingClusters } from "./votes";

export interface UnusedData {
  readonly node: string;
  /** The directory that contains snap/db. */
  readonly path: string;
  readonly writtenAtSeconds: number;
  readonly createdAtSeconds?: number | undefined;
  /** True if it has the cluster's ID. A restored copy has another ID, and is older than its files. */
  readonly isOwn: boolean;
  /** True if it is the declared directory, while etcd runs on another. */
  readonly isDeclared?: boolean;
}

/** Checks whether etcd responds although no process uses the data in the declared directory. */
export function isServingElsewhere({ status, service, data }: EtcdObservation): boolean {
  return status.kind === "seen" && data.state === "present" && !service.hasProcess && service.state !== "unknown";
}

/** Returns the cluster's own directories, newest first, and then the others. */
export function findUnusedData(views: readonly ObservedView[], recordedId: string | undefined): readonly UnusedData[] {
  const found = views.flatMap(({ node, etcd }) => {
    const { directory, identity, writtenAtSeconds, damage, isQuarantined, others = [] } = etcd.data;
    const isUsable = isServingElsewhere(etcd) && damage === undefined && !isQuarantined;
    const declared =
      isUsable && identity !== undefined && writtenAtSeconds !== undefined
        ? [{ path: `${directory}/member`, writtenAtSeconds, clusterId: identity.clusterId, isDeclared: true }]
        : [];
    const all = [...others, ...declared];
    const ownId = recordedId ?? clusterHeldBy(etcd);
    return all.map(({ clusterId, ...data }) => ({ node, ...data, isOwn: clusterId === (ownId ?? clusterId) }));
  });
  return found.sort((a, b) => Number(b.isOwn) - Number(a.isOwn) || b.writtenAtSeconds - a.writtenAtSeconds);
}

/** Returns the data that Quorate has archived, newest first. */
export function findArchives(views: readonly ObservedView[]): readonly UnusedData[] {
  return views
    .flatMap(({ node, etcd }) => (etcd.data.archives ?? []).map((archive) => ({ node, ...archive, isOwn: true })))
    .sort((a, b) => b.writtenAtSeconds - a.writtenAtSeconds);
}

export function unusedDataOf({ input }: Planning): readonly UnusedData[] {
  return findUnusedData(observedViews(input.views), input.history.lastClusterId);
}

export function describeUnused({ node, path, writtenAtSeconds }: UnusedData): string {
  return `${path} on ${node} (last written ${toMinute(writtenAtSeconds)} UTC)`;
}

export function restoreOf({ node, path }: Pick<UnusedData, "node" | "path">): RestoreAction {
  return { kind: "restore", source: { kind: "data-directory", node, path } };
}

export interface EarlierData {
  readonly data: UnusedData;
  /** When the serving cluster started empty. */
  readonly startedAtSeconds: number;
}

/**
 * Returns unused data from before the serving cluster was created. A copy of that cluster is never earlier, nor is the source of its restore.
 * If a cluster ID is recorded, the data of other clusters is ignored.
 */
export function findEarlierData(
  views: readonly ObservedView[],
  { kubeSystem, createdAtSeconds }: EtcdQuorum,
  recordedId: string | undefined,
): EarlierData | undefined {
  const startedAtSeconds = Math.min(kubeSystem?.createdAtSeconds ?? Infinity, createdAtSeconds ?? Infinity);
  if (startedAtSeconds === Infinity) return undefined;
  // Copying a directory can change the times of its files, so prefer the times in the two logs. A log from the future shows that the
  // clock was set back since.
  const isAhead = ({ node, writtenAtSeconds }: UnusedData): boolean =>
    views.some((view) => view.node === node && writtenAtSeconds > view.timeSeconds + 60);
  const isEarlier = (data: UnusedData): boolean =>
    startedAtSeconds === createdAtSeconds && data.createdAtSeconds !== undefined
      ? data.createdAtSeconds < startedAtSeconds || (data.createdAtSeconds > startedAtSeconds && isAhead(data))
      : data.writtenAtSeconds <= startedAtSeconds;
  const candidates = findUnusedData(views, recordedId).filter(({ isOwn }) => isOwn || recordedId === undefined);
  const data = candidates.find(isEarlier);
  return data && { data, startedAtSeconds };
}

export function describeEarlier({ data, startedAtSeconds }: EarlierData): string {
  return `etcd started empty at ${toMinute(startedAtSeconds)} UTC, and earlier data is in ${describeUnused(data)}`;
}

/** Without a stack, this is only a note: the cluster may have been set up again on purpose, and nothing can record that. */
export function startedEmptyNotes({
  etcd,
  views: all,
  history,
}: Pick<EtcdPlanInput, "etcd" | "views" | "history">): readonly Finding[] {
  if (history.isOfStack === true || history.lastKubeSystem !== undefined) return [];
  const views = observedViews(all);
  const [quorum] = servingClusters(etcd, views);
  const earlier = quorum && findEarlierData(views, quorum, history.lastClusterId);
  if (earlier === undefined) return [];
  const command = commandFor(asRollBack(restoreOf(earlier.data), views));
  const nextStep = advice`if that was not intended, run ${command} in this cluster's project`;
  return [note(startedEmptyKind, earlier.data.node, describeEarlier(earlier), { nextStep })];
}
