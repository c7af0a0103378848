// Describes the state of etcd's data for a risk's ID. The description does not change while clients write.

import type { ObservedView } from "../../assessment";
import { answered, clusterHeldBy, revisionHeldBy } from "../../observation";

/**
 * Returns one line for each cluster on the nodes. With a leader, the revision rises, but the term stays until the next election. Without
 * one, the term may rise, but the revisions stay.
 */
export function dataMark(views: readonly ObservedView[]): readonly string[] {
  const members = views.map(({ etcd }) => etcd).filter((etcd) => clusterHeldBy(etcd) !== undefined);
  const lines = [...Map.groupBy(members, clusterHeldBy)].map(([clusterId, holders]) => {
    const statuses = holders.flatMap(({ status }) => answered(status) ?? []);
    const terms = statuses.filter(({ leaderId }) => leaderId !== undefined).map(({ raftTerm }) => raftTerm);
    const revisions = holders.map((etcd) => revisionHeldBy(etcd) ?? 0);
    // Each election commits an entry, so the index tells two outages apart even if no client has written in between.
    const index = Math.max(0, ...statuses.map(({ raftIndex }) => raftIndex));
    const progress = terms.length > 0 ? `term ${Math.max(...terms)}` : `revision ${Math.max(...revisions)} ${index}`;
    // A cluster that is built again at the same addresses gets the same ID.
    const createdAt = Math.min(...holders.map(({ data }) => data.createdAtSeconds ?? Infinity));
    return `${clusterId} ${createdAt} ${progress}`;
  });
  return lines.sort();
}
