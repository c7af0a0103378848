// Decides which serving cluster, if any, is the declared one. A cluster is identified by its id: see cluster-identity.ts. The id alone is
// not enough: if the first kubeadm member is wiped, it starts an empty single-member cluster with the old id. The recorded revision and
// the other nodes' data are therefore checked too.

import { majorityOf } from "../../../core/majority";
import { includesUrl } from "../../../core/url";
import {
  confirmedBackups,
  type EtcdHistory,
  type EtcdNodeView,
  type EtcdQuorum,
  type EtcdUnknownReason,
  type ObservedView,
  observedViews,
} from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { isSameId } from "../../member-id";
import { answered, clusterHeldBy } from "../../observation";
import { isBlank } from "../../planning";
import { isListedAt } from "../../settings";
import { isEmptyStore } from "../adopt";
import { type ClusterIdentity, identifyCluster, isClusterInUse, isForeign } from "./cluster-identity";
import { whyEmptied } from "./emptied";
import { mayHaveOwnWrites } from "./lone-member";
import { declaredRevision, minimumRevisionOf, restoredMinimumRevisions } from "./minimum-revision";
import { findOlderCopy } from "./moved-data";
import { servingClusters, uncountedServers } from "./votes";

/** Why a serving cluster is not accepted as the declared one. */
interface UnverifiedCluster {
  readonly reason: EtcdUnknownReason | "newer-elsewhere" | "several" | "other-cluster" | "emptied";
  readonly text: string;
}

/** The result of searching for the declared cluster's quorum. */
export type QuorumResult =
  | { readonly kind: "found"; readonly quorum: EtcdQuorum }
  /** No cluster is serving. If the operator has chosen a cluster, all other clusters are ignored. */
  | { readonly kind: "none" }
  | (UnverifiedCluster & {
      readonly kind: "doubtful";
      readonly nodes: readonly string[];
      /** True if the cluster lists a majority of the declared members. A member that bootstrapped alone never does. */
      readonly listsMajority: boolean;
    });

/** The inputs shared by all quorum checks. */
interface QuorumContext {
  readonly etcd: EtcdDeclaration;
  readonly views: readonly ObservedView[];
  /** True if every declared node was observed. */
  readonly isAllSeen: boolean;
  readonly history: EtcdHistory;
  readonly identity: ClusterIdentity;
  /** The serving clusters. If the operator has chosen a cluster, clusters with another id are left out. */
  readonly rivals: readonly EtcdQuorum[];
}

/** Finds the quorum of the declared cluster. */
export function findQuorum(etcd: EtcdDeclaration, all: readonly EtcdNodeView[], history: EtcdHistory): QuorumResult {
  const views = observedViews(all);
  const identity = identifyCluster(etcd, views, history);
  const isOwn = (group: EtcdQuorum): boolean => !isForeign(identity, group.clusterId);
  const groups = servingClusters(etcd, views)
    .filter((group) => isOwn(group) || !identity.isAccepted)
    .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)));
  const context = { etcd, views, isAllSeen: views.length === all.length, history, identity, rivals: groups };
  const restored = groups.find((group) => group.isRestored);
  if (restored !== undefined) return judgeRestored(context, restored);
  const judged = groups.map((group) => ({ group, doubt: doubtAbout(context, group) }));
  const sound = judged.filter(({ doubt }) => doubt === undefined);
  const [only] = sound;
  if (sound.length === 1 && only !== undefined) return { kind: "found", quorum: only.group };
  if (sound.length > 1) {
    const nodes = sound.flatMap(({ group }) => group.nodes);
    const text = `${nodes.join(", ")} form separate clusters`;
    return { kind: "doubtful", nodes, reason: "several", listsMajority: false, text };
  }
  const [first] = judged;
  if (first?.doubt === undefined) return { kind: "none" };
  return {
    kind: "doubtful",
    nodes: first.group.nodes,
    listsMajority: listsMajority(etcd, first.group),
    ...first.doubt,
  };
}

/** Verifies a restored cluster. Having the id of the declared restore is not enough, because the store may have been wiped since. */
function judgeRestored(context: QuorumContext, quorum: EtcdQuorum): QuorumResult {
  const { views, history } = context;
  const doubtful = { kind: "doubtful" as const, nodes: quorum.nodes, listsMajority: false };
  const emptied = whyEmptied(context, quorum);
  if (emptied !== undefined) return { ...doubtful, reason: "emptied", text: emptied };
  const newer = newerElsewhere(
    quorum,
    views.filter(({ etcd }) => isSameId(clusterHeldBy(etcd), quorum.clusterId)),
  );
  // guard: trust-restored-cluster-behind-member
  if (newer !== undefined) return { ...doubtful, reason: "newer-elsewhere", text: newer };
  // A single member that bootstrapped alone during the restore can be replaced. But another cluster that runs on several nodes may have
  // clients, so it blocks the repair.
  const rival = context.rivals.find((other) => !isSameId(other.clusterId, quorum.clusterId) && isClusterInUse(other));
  if (rival !== undefined) return { ...doubtful, ...rivalDoubt(quorum, rival) };
  const source = context.etcd.restore?.source;
  const survivor = views.find((view) => source?.kind === "survivor" && view.node === source.node);
  const isRecorded = isSameId(history.lastClusterId, quorum.clusterId);
  if (!isRecorded && survivor?.etcd.snapshots.kind === "failed") {
    const why = survivor.etcd.snapshots.message;
    const text = `could not read the snapshot on ${survivor.node} that the cluster was restored from: ${why}`;
    return { ...doubtful, reason: "votes-not-countable", text };
  }
  const unmet = restoredMinimumRevisions(context, isRecorded).find(([revision]) => quorum.revision < revision);
  if (unmet === undefined) return { kind: "found", quorum };
  const text = `the restored cluster is at revision ${quorum.revision}, ${unmet[1]} ${unmet[0]}`;
  return { ...doubtful, reason: "revision-went-back", text };
}

/** Returns why a serving cluster may not be the declared one, or undefined if it passes every check. */
function doubtAbout(context: QuorumContext, quorum: EtcdQuorum): UnverifiedCluster | undefined {
  const { views, history, identity } = context;
  const emptied = whyEmptied(context, quorum);
  if (emptied !== undefined) return { reason: "emptied", text: emptied };
  // guard: trust-foreign-cluster
  if (isForeign(identity, quorum.clusterId)) {
    const text = `it has cluster id ${quorum.clusterId}, but the ${identity.origin} cluster is ${identity.id}`;
    return { reason: "other-cluster", text };
  }
  const isIdentified = isSameId(identity.id, quorum.clusterId);
  const rival = isIdentified ? context.rivals.find((other) => isRival(quorum, other)) : undefined;
  if (rival !== undefined) return rivalDoubt(quorum, rival);
  const [uncounted] = identity.isAccepted ? [] : uncountedServers(context.etcd, views);
  // guard: replace-member-of-uncounted-cluster
  if (uncounted !== undefined) return { reason: "several", text: `another cluster has a quorum on ${uncounted.node}` };
  // If this cluster's id is not confirmed, any node may have the real data, so compare with all of them. At worst, this adds a blocker.
  const comparable = isIdentified ? views.filter(({ etcd }) => !isForeign(identity, clusterHeldBy(etcd))) : views;
  const emptiedNodes = context.rivals.filter((other) => whyEmptied(context, other)).flatMap(({ nodes }) => nodes);
  const newer = newerElsewhere(
    quorum,
    comparable.filter(({ node }) => !emptiedNodes.includes(node)),
  );
  // guard: trust-cluster-behind-member
  if (newer !== undefined) return { reason: "newer-elsewhere", text: newer };
  // The remaining checks use the recorded revision and members. Skip them if that record belongs to another cluster id.
  if (isIdentified && !isSameId(history.lastClusterId, quorum.clusterId)) return undefined;
  return revisionDoubt(context, quorum) ?? copyDoubt(context) ?? sizeDoubt(context, quorum);
}

/**
 * Checks whether the other cluster may have writes that clients rely on. If it has none, it is only a single member that bootstrapped
 * alone, and the plan replaces that member.
 */
function isRival(quorum: EtcdQuorum, other: EtcdQuorum): boolean {
  if (isSameId(other.clusterId, quorum.clusterId) || isEmptyStore(other.revision, 0)) return false;
  return other.nodes.length >= quorum.nodes.length || isClusterInUse(other) || other.revision > quorum.revision;
}

function rivalDoubt(quorum: EtcdQuorum, rival: EtcdQuorum): UnverifiedCluster {
  const text = `it has cluster id ${quorum.clusterId}, while cluster ${rival.clusterId} is serving on ${rival.nodes.join(", ")}`;
  return { reason: "several", text };
}

// guard: trust-lower-revision
function revisionDoubt({ etcd, history }: QuorumContext, quorum: EtcdQuorum): UnverifiedCluster | undefined {
  const minimumRevision = minimumRevisionOf(etcd, history);
  if (minimumRevision === undefined || quorum.revision >= minimumRevision) return undefined;
  // The revision of a stored snapshot is taken from its file name, unverified. At worst, a wrong name causes a blocker, and the message
  // then names the file to remove.
  const kept = confirmedBackups(history).find(
    ({ revision }) => revision === minimumRevision && revision !== history.lastRevision,
  );
  const isDeclared = history.lastRevision === undefined && minimumRevision === declaredRevision(etcd);
  const other = isDeclared ? "the declared snapshot" : "the last recorded state";
  const source = kept === undefined ? other : `the stored snapshot ${kept.file}`;
  return {
    reason: "revision-went-back",
    text: `it is at revision ${quorum.revision}, but ${source} is at revision ${minimumRevision}`,
  };
}

function copyDoubt({ etcd, views, history }: QuorumContext): UnverifiedCluster | undefined {
  const [view] = views;
  const copy = view && findOlderCopy(etcd, view.node, view.etcd);
  if (view === undefined || copy === undefined || history.isAdopted === true) return undefined;
  const text = `it runs on an older copy in ${copy}, which lacks the last writes in ${view.etcd.data.directory}`;
  return { reason: "revision-went-back", text };
}

/** Returns why a small cluster may be a member that bootstrapped alone. */
// guard: trust-minority-cluster
function sizeDoubt(context: QuorumContext, quorum: EtcdQuorum): UnverifiedCluster | undefined {
  const { etcd, history } = context;
  const declared = Object.values(etcd.members);
  const isMajority = quorum.nodes.length >= majorityOf(declared.length) || listsMajority(etcd, quorum);
  if ((declared.length > 1 && isMajority) || listsRecordedVoters(history, quorum)) return undefined;
  if (minimumRevisionOf(etcd, history) !== undefined && areOthersBlank(context, quorum)) return undefined;
  if (declared.length === 1) {
    if (history.lastKubeSystem !== undefined && history.lastKubeSystem === quorum.kubeSystem?.uid) return undefined;
    const text = "no revision or backup is recorded, so a wiped store cannot be distinguished from the original";
    return { reason: "no-recorded-revision", text };
  }
  const text = `it lists only ${countListed(etcd, quorum)} of ${declared.length} declared members, which is not a majority`;
  return { reason: "too-few-declared-members", text };
}

/**
 * Checks whether this is the recorded cluster and it still lists most of its recorded voters. If so, it is the original cluster, even if
 * many declared members have yet to join.
 */
function listsRecordedVoters({ lastClusterId, lastPeerUrls = [] }: EtcdHistory, quorum: EtcdQuorum): boolean {
  const listed = lastPeerUrls.filter((url) => quorum.members.some(({ peerUrls }) => includesUrl(peerUrls, url)));
  return isSameId(lastClusterId, quorum.clusterId) && listed.length >= majorityOf(lastPeerUrls.length);
}

/** Counts the declared members in the member list. A member that bootstrapped alone lists only itself; a growing cluster lists more. */
function countListed(etcd: EtcdDeclaration, quorum: EtcdQuorum): number {
  return Object.values(etcd.members).filter((member) =>
    quorum.members.some((entry) => isListedAt(entry.peerUrls, member)),
  ).length;
}

function listsMajority(etcd: EtcdDeclaration, quorum: EtcdQuorum): boolean {
  return countListed(etcd, quorum) >= majorityOf(Object.keys(etcd.members).length);
}

/** Returns a message if a node outside the quorum has a higher revision, which suggests that the quorum is not the original cluster. */
function newerElsewhere(quorum: EtcdQuorum, views: readonly ObservedView[]): string | undefined {
  for (const { node, etcd } of views.filter((view) => !quorum.nodes.includes(view.node))) {
    const status = answered(etcd.status);
    // A voter or learner with the same leader can have a higher revision only because it was queried a moment later.
    if (isSameId(status?.clusterId, quorum.clusterId) && isSameId(status?.leaderId, quorum.leaderId)) continue;
    // A learner got all of its data from these voters, even if it could not be queried.
    const { memberId } = etcd.data.identity ?? {};
    if (quorum.members.some((entry) => entry.isLearner && isSameId(entry.id, memberId))) continue;
    const revision = Math.max(status?.revision ?? 0, etcd.data.offline?.revision ?? 0);
    if (revision > quorum.revision)
      return `${node} has revision ${revision}, which is newer than revision ${quorum.revision} on ${quorum.nodes.join(", ")}`;
  }
  return undefined;
}

/** Checks that every declared node outside the quorum was observed, and that none has data that could be the real cluster's. */
function areOthersBlank({ views, isAllSeen, identity }: QuorumContext, quorum: EtcdQuorum): boolean {
  const others = views.filter(({ node }) => !quorum.nodes.includes(node));
  const isIdentified = isSameId(identity.id, quorum.clusterId);
  return (
    isAllSeen &&
    others.every(({ etcd }) => {
      const held = etcd.data.identity?.clusterId;
      if (isIdentified && isForeign(identity, held)) return true;
      // Incomplete data on this node proves nothing. Accept the quorum only if it has several nodes: one node may have bootstrapped alone.
      if (etcd.data.state === "incomplete" || (held === undefined && etcd.data.logDamage))
        return quorum.nodes.length > 1;
      return isBlank(etcd) || (isSameId(held, quorum.clusterId) && !mayHaveOwnWrites(quorum, views, etcd));
    })
  );
}
