// Finds the data of the recorded restore on the nodes, and the data from before it.

import { majorityOf } from "../../../core/majority";
import type { ObservedView } from "../../../etcd/assessment";
import { idsRestoredUnder } from "../../../etcd/cluster-id";
import type { EtcdDeclaration } from "../../../etcd/declaration";
import { clusterHeldBy } from "../../../etcd/observation";
import { hasUsableData } from "../../../etcd/plan/restore/held-data";
import type { RestoreRecord } from "../../../nodes/restore-record";

/** Checks whether a node has the data of the cluster that the recorded restore has created. */
export function hasClusterOf({ name }: RestoreRecord, etcd: EtcdDeclaration, views: readonly ObservedView[]): boolean {
  return views.some((view) => idsRestoredUnder(etcd, name).some((id) => id === clusterHeldBy(view.etcd)));
}

/** Returns the members that still have the data from before the restore in place. */
export function oldMembers({ replaced }: RestoreRecord, views: readonly ObservedView[]): readonly ObservedView[] {
  return views.filter(({ etcd }) => hasUsableData(etcd) && clusterHeldBy(etcd) === replaced?.clusterId);
}

/** Checks whether going back only needs a start of the old members. */
export function canRestartOldCluster(record: RestoreRecord, views: readonly ObservedView[]): boolean {
  return oldMembers(record, views).length >= majorityOf(record.members.length);
}
