// What etcd adds to a risk's ID: which cluster this is, and the state of its data. Neither changes while clients write.

import { dayOf, digestOf, type Scope } from "../../../core/consent/scope";
import type { EtcdHistory, ObservedView } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { answered, clusterHeldBy, revisionHeldBy } from "../../observation";
import { withDeclaredIdentity } from "./emptied";

/** `machines` stands in for the identity if the nodes have none, as after a reinstall. */
export function etcdScope(
  etcd: EtcdDeclaration | undefined,
  views: readonly ObservedView[],
  history: Partial<EtcdHistory> = {},
  machines: readonly string[] = views.map(({ node }) => node),
): Scope {
  const identity = identityMark(etcd, views, history);
  return {
    cluster: digestOf(identity.some((part) => part !== undefined) ? identity : [...new Set(machines)].sort()),
    day: dayOf(...views.map(({ timeSeconds }) => timeSeconds)),
    data: digestOf(dataMark(views)),
  };
}

/** Returns the UID of kube-system, the cluster ID and etcd's CA. The record comes first, because it outlasts the nodes' data. */
function identityMark(
  etcd: EtcdDeclaration | undefined,
  views: readonly ObservedView[],
  history: Partial<EtcdHistory>,
): readonly (string | undefined)[] {
  const known = { lastRevision: undefined, ...history };
  const { lastKubeSystem, lastClusterId } = etcd === undefined ? known : withDeclaredIdentity(etcd, known);
  return [
    lastKubeSystem ?? mostCommon(views.map((view) => view.etcd.kubeSystem?.uid)),
    lastClusterId ?? mostCommon(views.map((view) => clusterHeldBy(view.etcd))),
    mostCommon(views.map((view) => view.etcd.certificates.find(({ role }) => role === "ca")?.pem)),
  ];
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
    const progress = terms.length > 0 ? `term ${Math.max(...terms)}` : `revision ${Math.max(...revisions)}`;
    // A cluster that is built again at the same addresses gets the same ID.
    const createdAt = mostCommon(holders.map(({ data }) => data.createdAtSeconds?.toString()));
    return `${clusterId} ${createdAt} ${progress}`;
  });
  return lines.sort();
}

function mostCommon(values: readonly (string | undefined)[]): string | undefined {
  const known = values.filter((value) => value !== undefined).sort();
  const countOf = (value: string): number => known.filter((other) => other === value).length;
  return known.toSorted((a, b) => countOf(b) - countOf(a))[0];
}
