// The risk of restoring another cluster's data. It exists whatever is on the nodes, because a cluster that has lost everything is the
// one that most needs the right source.

import type { Risk } from "../../../core/consent/risk";
import { type EtcdNodeView, observedViews } from "../../assessment";
import { type CopyIdentity, copyName, generationsOf, type Identity, identityName, ownershipOf } from "../../identity";
import type { EtcdPlanInput } from "../../planning";
import { identityOn, ownIdentity } from "../assess/own-identity";

export interface ForeignSource {
  readonly message: string;
  readonly risk: Risk<"foreign-source">;
}

/** The way back from a rollback needs no second consent. */
function isWayBack({ replacedBy = [] }: CopyIdentity, { generations }: Identity): boolean {
  return replacedBy.some((id) => id === generations.at(-1)?.clusterId);
}

/** Returns undefined unless the source is known to be from another cluster. */
export function findForeignSource(source: CopyIdentity, cluster: Identity): ForeignSource | undefined {
  const ownership = ownershipOf(source, cluster);
  const isForeign = ownership.kind === "foreign" && !isWayBack(source, cluster);
  return isForeign ? foreignSource(source, cluster, ownership.evidence) : undefined;
}

interface Snapshot {
  readonly identity: CopyIdentity;
  readonly sha256: string;
}

/** The source of the nodes' last restore has been checked before. */
function isInDoubt({ identity, sha256 }: Snapshot, cluster: Identity, views: readonly EtcdNodeView[]): boolean {
  const wasRestored = observedViews(views).some(
    ({ lastRestore }) => lastRestore?.source.kind === "snapshot" && lastRestore.source.sha256 === sha256,
  );
  const isUnknown = cluster.generations.length > 0 && ownershipOf(identity, cluster).kind === "unknown";
  return isUnknown && !wasRestored && !isWayBack(identity, cluster);
}

/**
 * Finds a source with a cluster ID that the cluster is not known to have had, and no kube-system to compare. It may be from before a
 * restore, or from a twin.
 */
// guard: restore-unlinked-source
export function findUnlinkedSource(
  source: Snapshot,
  cluster: Identity,
  views: readonly EtcdNodeView[],
): ForeignSource | undefined {
  if (generationsOf(source.identity, cluster)?.length !== 0 || !isInDoubt(source, cluster, views)) return undefined;
  const message = "the data may be from another cluster: it has another cluster ID, and no kube-system links the two";
  return { ...foreignSource(source.identity, cluster, ""), message };
}

/**
 * Finds a source that has nothing but the cluster's ID, such as a file from `etcdctl snapshot save` of an etcd without Kubernetes.
 * Kubernetes' data is also checked against the nodes' CA.
 */
// guard: restore-unconfirmed-source
export function findUnconfirmedSource(
  source: Snapshot,
  cluster: Identity,
  { views, history }: Pick<EtcdPlanInput, "views" | "history">,
): ForeignSource | undefined {
  const { clusterId, memberIds, kubeSystem } = source.identity;
  const hasId = (clusterId ?? memberIds) !== undefined;
  // A file that is not on this machine reaches no node. One that is here and shows no ID may still open in etcd.
  const isRead = hasId || history.sourceComparison?.isUnreadable === true;
  const isKubernetes = kubeSystem?.uid !== undefined && cluster.hasNoUid !== true;
  const isConfirmed =
    history.sourceComparison?.sharesHistory === true || history.backups.some(({ sha256 }) => sha256 === source.sha256);
  if (!isRead || isKubernetes || isConfirmed || !isInDoubt(source, cluster, views)) return undefined;
  const message = hasId
    ? "the data may be from another cluster: any cluster with the same peer URLs has its cluster ID, and no member's data confirms it"
    : "the data may be from another cluster: its file is damaged, or in a format that Quorate cannot read";
  const { risk } = foreignSource(source.identity, cluster, "");
  return { message, risk: { ...risk, summary: `restore data that may not be from cluster ${identityName(cluster)}` } };
}

export function foreignSource(source: CopyIdentity, cluster: Identity, evidence: string): ForeignSource {
  const facts = { source: copyName(source) };
  const summary = `restore the data of cluster ${facts.source} in place of cluster ${identityName(cluster)}`;
  return {
    message: `the data is from another cluster: ${evidence}`,
    risk: { kind: "foreign-source", where: "", facts, summary },
  };
}

/** Another operator may have restored the cluster or replaced this member, so an unrecorded ID or mark is no evidence here. */
export function findForeignSurvivor(input: EtcdPlanInput, node: string): ForeignSource | undefined {
  const { marks: _marks, ...survivor } = identityOn(input.views, node);
  return findForeignSource(survivor, { ...ownIdentity(input), isRecorded: false });
}
