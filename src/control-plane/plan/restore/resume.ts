// Decides what a restore command does about the restore that the nodes record.

import { majorityOf } from "../../../core/majority";
import type { ObservedView } from "../../../etcd/assessment";
import { idsRestoredUnder } from "../../../etcd/cluster-id";
import type { EtcdDeclaration } from "../../../etcd/declaration";
import { clusterHeldBy } from "../../../etcd/observation";
import { hasUsableData } from "../../../etcd/plan/restore/held-data";
import type { RestoreRecord } from "../../../nodes/restore-record";

/**
 * What a restore of the recorded source means. "resume": the restore is unfinished. "record": it has ended, and only this stack's state
 * lacks its cluster. "repeat": the nodes have its cluster, which a new restore would replace. "new": they have not.
 */
export type Repetition = "resume" | "record" | "repeat" | "new";

export function judgeRepetition(
  { name, phase }: RestoreRecord,
  etcd: EtcdDeclaration,
  views: readonly ObservedView[],
  recordedClusterId: string | undefined,
): Repetition {
  if (phase !== "ended") return "resume";
  const isRestored = (id: string | undefined): boolean => idsRestoredUnder(etcd, name).some((own) => own === id);
  if (!views.some((view) => isRestored(clusterHeldBy(view.etcd)))) return "new";
  return recordedClusterId === undefined || isRestored(recordedClusterId) ? "repeat" : "record";
}

/** Returns the members that still have the data from before the restore in place. */
export function oldMembers({ replaced }: RestoreRecord, views: readonly ObservedView[]): readonly ObservedView[] {
  return views.filter(({ etcd }) => hasUsableData(etcd) && clusterHeldBy(etcd) === replaced?.clusterId);
}

/** Checks whether going back only needs a start of the old members. */
export function canRestartOldCluster(record: RestoreRecord, views: readonly ObservedView[]): boolean {
  return oldMembers(record, views).length >= majorityOf(record.members.length);
}
