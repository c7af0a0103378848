// Finds the members of a cluster that has no quorum. The member list comes from etcd itself: from an endpoint (up to etcd 3.4) or from a
// member's files. The declaration only says which members are wanted.

import { type EtcdHistory, type EtcdNodeView, type ObservedView, observedViews } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { isSameId, type MemberId } from "../../member-id";
import { answered, clusterHeldBy, type EtcdObservation, type LoggedMember, revisionHeldBy } from "../../observation";
import { isListedAt } from "../../settings";
import { mainPeerUrl } from "../members/peer-urls";
import { type ClusterIdentity, identifyCluster, isForeign } from "./cluster-identity";

/** A member list entry. Only an endpoint's list has names. */
type ListedMember = LoggedMember & { readonly name?: string };

/** The declared cluster's membership, according to the data on the nodes. */
export interface KnownMembership {
  readonly identity: ClusterIdentity;
  /** The newest member list; undefined if no node has one. */
  readonly members: readonly ListedMember[] | undefined;
  readonly voters: readonly ListedMember[];
}

/** Returns the newest member list of the declared cluster. */
export function findMembership(
  etcd: EtcdDeclaration,
  all: readonly EtcdNodeView[],
  history: EtcdHistory,
): KnownMembership {
  const views = [...observedViews(all)].sort((a, b) => (a.node < b.node ? -1 : 1));
  const identity = identifyCluster(etcd, views, history);
  const holdersOf = (id: MemberId | undefined): number =>
    views.filter((view) => isSameId(clusterHeldBy(view.etcd), id)).length;
  const [newest] = views
    .filter((view) => !isForeign(identity, clusterHeldBy(view.etcd)))
    .flatMap(({ etcd: seen }) => {
      const shown = answered(seen.members);
      const members = shown ?? seen.loggedMembers;
      if (members === undefined) return [];
      const index = shown === undefined ? seen.loggedIndex : answered(seen.status)?.raftIndex;
      const voters = members.filter(({ isLearner }) => isLearner !== true);
      return [{ members, voters, index: index ?? 0, holders: holdersOf(clusterHeldBy(seen)) }];
    })
    // Raft indexes of different clusters are not comparable, so first prefer the cluster whose data is on the most nodes. If two lists are
    // equally new, prefer the longer one, which needs more votes.
    .sort((a, b) => b.holders - a.holders || b.index - a.index || b.voters.length - a.voters.length);
  return { identity, members: newest?.members, voters: newest?.voters ?? [] };
}

/** Returns the member id from a node's endpoint, or else from its data. */
export function memberHeldBy({ status, data }: EtcdObservation): MemberId | undefined {
  return answered(status)?.memberId ?? data.identity?.memberId;
}

/** Checks whether this entry is the declared node's member, by member id or by address. */
export function isEntryOf(entry: ListedMember, etcd: EtcdDeclaration, view: EtcdNodeView): boolean {
  const declared = etcd.members[view.node];
  if (view.kind === "observed" && isSameId(memberHeldBy(view.etcd), entry.id)) return true;
  return declared !== undefined && isListedAt(entry.peerUrls, declared);
}

/** Checks whether a machine has not joined yet: it is in neither the newest member list nor the stack's state. */
export function isNewMachine(
  etcd: EtcdDeclaration,
  view: EtcdNodeView,
  { members }: KnownMembership,
  { lastPeerUrls = [] }: EtcdHistory,
): boolean {
  const declared = etcd.members[view.node];
  if (members === undefined || declared === undefined || isListedAt(lastPeerUrls, declared)) return false;
  // A list with one member may come from a member that bootstrapped alone. Trust it only if the stack's state has recorded peer URLs.
  if (members.length === 1 && lastPeerUrls.length === 0) return false;
  return !members.some((entry) => isEntryOf(entry, etcd, view));
}

/** Returns the voters that belong to no declared node. */
export function undeclaredVoters(
  etcd: EtcdDeclaration,
  views: readonly EtcdNodeView[],
  { voters }: KnownMembership,
): readonly ListedMember[] {
  return voters.filter((entry) => !views.some((view) => isEntryOf(entry, etcd, view)));
}

/** Checks whether this entry has the address of a retired member. */
export function isRetiredVoter({ retired = {} }: EtcdDeclaration, { peerUrls }: ListedMember): boolean {
  return Object.values(retired).some((member) => isListedAt(peerUrls, member));
}

export function describeVoter({ id, peerUrls, name }: ListedMember): string {
  const what = name === "" ? "added but never started" : name;
  return `member ${id} at ${peerUrls.join(", ")}${what === undefined ? "" : ` (${what})`}`;
}

/**
 * Returns the peer URLs that the cluster is known to have had. They identify a member that has bootstrapped a cluster of its own: its
 * log lists no other member with one of these URLs. Returns undefined if the only evidence is a list with one member, because that
 * list could come from such a member.
 */
export function knownPeerUrls(
  etcd: EtcdDeclaration,
  views: readonly ObservedView[],
  { members = [] }: KnownMembership,
  { lastPeerUrls = [] }: EtcdHistory,
  minimumRevision: number | undefined,
): readonly string[] | undefined {
  const hasReachedMinimum =
    minimumRevision !== undefined && views.some(({ etcd }) => (revisionHeldBy(etcd) ?? -1) >= minimumRevision);
  const isKnown = members.length > 1 || lastPeerUrls.length > 0 || (members.length === 1 && hasReachedMinimum);
  return isKnown ? [...members.flatMap(({ peerUrls }) => mainPeerUrl(etcd, peerUrls)), ...lastPeerUrls] : undefined;
}
