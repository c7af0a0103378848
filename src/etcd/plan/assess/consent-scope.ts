// What etcd adds to a risk's ID: which cluster this is, and the state of its data. Neither changes while clients write.

import { dayOf, digestOf, type Scope } from "../../../core/consent/scope";
import type { EtcdHistory, ObservedView } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { answered, clusterHeldBy, revisionHeldBy } from "../../observation";
import { ownIdentity } from "./own-identity";

/** `machines` stands in for the identity if the nodes have none, as after a reinstall. */
export function etcdScope(
  etcd: EtcdDeclaration | undefined,
  views: readonly ObservedView[],
  history: Partial<EtcdHistory> = {},
  machines: readonly string[] = views.map(({ node }) => node),
): Scope {
  // The recorded CAs are left out, because a stack gets them only with its first successful `up`.
  const known = { lastRevision: undefined, ...history, lastAuthorities: {} };
  const {
    uid,
    generations = [],
    caKeyIds = [],
  } = etcd === undefined ? {} : ownIdentity({ etcd, views, history: known });
  const identity = [uid, generations.at(-1)?.clusterId, ...caKeyIds.toSorted()].filter((part) => part !== undefined);
  return {
    cluster: digestOf(identity.length > 0 ? identity : [...new Set(machines)].sort()),
    day: dayOf(...views.map(({ timeSeconds }) => timeSeconds)),
    data: digestOf(dataMark(views)),
  };
}

/**
 * Returns one line for each cluster on the nodes. With a leader, the revision rises, but the term stays until the next election. Without
 * one, the term may rise, but the revisions stay.
 */
function dataMark(views: readonly ObservedView[]): readonly string[] {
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
