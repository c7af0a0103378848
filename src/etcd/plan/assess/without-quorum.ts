// Assesses a cluster in which no quorum was found: the quorum is lost, can recover by itself, or could not be observed.

import { countText } from "../../../core/count";
import { majorityOf } from "../../../core/majority";
import { includesUrl } from "../../../core/url";
import {
  type AssessedMember,
  type EtcdClusterState,
  type EtcdEvidence,
  type EtcdMemberState,
  type EtcdNodeView,
  observedViews,
} from "../../assessment";
import { restoredClusterIds } from "../../cluster-id";
import type { EtcdDeclaration } from "../../declaration";
import { isSameId } from "../../member-id";
import { answered, clusterHeldBy, revisionHeldBy } from "../../observation";
import { nodesHidingQuorum } from "../access";
import { isForeign } from "./cluster-identity";
import { describeVoter, isEntryOf, type KnownMembership, memberHeldBy, undeclaredVoters } from "./voters";

/** States of members with intact data. These members vote again once they are running and connected. */
const intactStates: readonly EtcdMemberState[] = ["isolated", "stopped", "starting"];

/** Returns the state of a cluster without a quorum. `minimumRevision` is the revision that the cluster is known to have reached. */
export function judgeLostQuorum(
  etcd: EtcdDeclaration,
  allViews: readonly EtcdNodeView[],
  allMembers: readonly AssessedMember[],
  evidence: readonly EtcdEvidence[],
  minimumRevision: number | undefined,
  membership: KnownMembership,
): EtcdClusterState {
  const own = allViews.filter(
    (view) => view.kind !== "observed" || !isForeign(membership.identity, clusterHeldBy(view.etcd)),
  );
  const views = own.filter((view) => mayVote(etcd, view, membership));
  const members = allMembers.filter((member) => views.some(({ node }) => node === member.node));
  const nodesIn = (...states: readonly EtcdMemberState[]): readonly string[] =>
    members.filter((member) => states.includes(member.state)).map(({ node }) => node);
  const count = (...states: readonly EtcdMemberState[]): number => nodesIn(...states).length;
  const needed = majorityOf(countVoters(etcd, membership, count("isolated") > 0));
  // A member that etcd lists at an address other than the declared one may be voting from that address.
  const unseen = count("unreachable", "unknown", "moved");
  const [failedTools, refused] = [count("tool-failure", "misrouted"), count("certificates")];
  const denying = nodesHidingQuorum(own);
  if (denying.length > 0) {
    const summary = `authentication denies the queries on ${denying.join(", ")}, so the quorum cannot be confirmed`;
    return { kind: "tool-failure", summary, evidence };
  }
  const isProven = observedViews(own).some(({ etcd: { read } }) => read.kind === "seen");
  if (isProven) {
    const summary = "a read proves that etcd has quorum, but too few voters responded to confirm its members";
    if (failedTools > 0) return { kind: "tool-failure", summary, evidence };
    return { kind: "unknown", summary, reason: "votes-not-countable", evidence };
  }
  // Without a member list, the cluster may be smaller than declared: a single running member may be the entire cluster.
  const isListKnown = membership.members !== undefined;
  const undeclared = undeclaredVoters(etcd, allViews, membership);
  const reachableVotes = count(...intactStates) + refused + failedTools + unseen;
  const mayHaveOtherVotes = !isListKnown || reachableVotes + undeclared.length >= needed;
  const mayHaveQuorum = reachableVotes >= needed || (mayHaveOtherVotes && hasUnqueriedRunningMember(views, members));
  if (refused > 0 && mayHaveQuorum) {
    const summary = `${countText(refused, "member has", "members have")} certificate errors, and the quorum of ${needed} cannot be reached without them`;
    return { kind: "certificates", summary, evidence };
  }
  if (failedTools > 0 && mayHaveQuorum) {
    const summary = `could not query etcd on ${countText(failedTools, "node")}, and the quorum of ${needed} cannot be confirmed without them`;
    return { kind: "tool-failure", summary, evidence };
  }
  const unjudged: readonly EtcdMemberState[] = ["unreachable", "unknown", "moved", "tool-failure", "misrouted"];
  if (own.length === allViews.length && allMembers.every(({ state }) => unjudged.includes(state)))
    return { kind: "unknown", summary: "could not observe any member", reason: "nothing-seen", evidence };
  const isConfirmed = unseen < needed;
  if (!isConfirmed && count("isolated") === 0) {
    const summary = `could not observe ${countText(unseen, "node")}, so a quorum may still exist`;
    return { kind: "unknown", summary, reason: "votes-not-countable", evidence };
  }
  const wholeNodes = nodesIn(...intactStates);
  const areApart = needed > 1 && wholeNodes.every((node) => isListedAtOldAddress(etcd, allViews, node));
  const areEnough = !areApart && shareOneCluster(views, wholeNodes, needed);
  const canBeStarted = areEnough && !areOutdated(etcd, views, wholeNodes, minimumRevision);
  const describeRest = (): string => {
    if (canBeStarted) return "enough members have intact data and can be started";
    if (areEnough)
      return `the members have lost data: they are behind the last recorded revision (${minimumRevision}) and no newer than the declared snapshot`;
    if (areApart && wholeNodes.length >= needed)
      return "the members still connect to each other's old addresses, and peer URLs cannot be updated without a quorum";
    const failing = nodesIn("start-failed");
    if (failing.length > 0)
      return `${wholeNodes.length} of the members can run, but etcd fails to start on ${failing.join(", ")}`;
    const others = undeclared.map(describeVoter).join("; ");
    const foreign = allViews.filter((view) => !own.includes(view)).map(({ node }) => node);
    if (wholeNodes.length === 0 && foreign.length > 0 && others === "")
      return `the data on ${foreign.join(", ")} is from another cluster than the ${membership.identity.origin} one`;
    const remaining = wholeNodes.length === 1 ? "member still has its data" : "members still have their data";
    const left =
      wholeNodes.length === 0
        ? "no declared member has usable data in its data directory"
        : `only ${wholeNodes.length} declared ${remaining}`;
    return `${left}${others === "" ? "" : `; undeclared voters in the member list: ${others}`}`;
  };
  const summary = `no quorum: ${countText(needed, "voter is", "voters are")} needed; ${describeRest()}${isConfirmed ? "" : "; the unreachable nodes may still have a quorum"}`;
  return {
    kind: "quorum-lost",
    headline: "no quorum",
    summary,
    evidence,
    isConfirmed,
    canBeStarted,
    votesNeeded: needed,
    wholeNodes,
  };
}

/** Checks whether this node's member could vote. Learners, new machines and removed members cannot. */
function mayVote(etcd: EtcdDeclaration, view: EtcdNodeView, { members, voters }: KnownMembership): boolean {
  const held = view.kind === "observed" ? memberHeldBy(view.etcd) : undefined;
  if (view.kind === "observed" && answered(view.etcd.status)?.isLearner === true) {
    // A learner that was cut off may not know yet that it was promoted.
    return voters.some(({ id }) => isSameId(id, held));
  }
  if (members === undefined) return true;
  return voters.some((entry) => (held === undefined ? isEntryOf(entry, etcd, view) : isSameId(entry.id, held)));
}

/** Counts the voters in etcd's member list. Falls back to the number of declared members if no node has a list. */
function countVoters(etcd: EtcdDeclaration, { voters }: KnownMembership, hasLeaderlessVoter: boolean): number {
  const count = voters.length > 0 ? voters.length : Object.keys(etcd.members).length;
  // A voter without a leader must have at least one peer: the only voter of a cluster would have elected itself.
  return hasLeaderlessVoter ? Math.max(count, 2) : count;
}

/**
 * Checks whether the peers still know a member only by its old address. A moved member can connect to peers that have not moved, but two
 * moved members never find each other.
 */
function isListedAtOldAddress(etcd: EtcdDeclaration, views: readonly EtcdNodeView[], node: string): boolean {
  const { peerUrl, formerPeerUrl } = etcd.members[node] ?? {};
  if (formerPeerUrl === undefined || peerUrl === undefined) return false;
  const lists = observedViews(views).map(({ etcd: { members, loggedMembers } }) => answered(members) ?? loggedMembers);
  return !lists.some((list) => list?.some(({ peerUrls }) => includesUrl(peerUrls, peerUrl)) === true);
}

/** Checks whether any member is running but could not be queried. */
function hasUnqueriedRunningMember(views: readonly EtcdNodeView[], members: readonly AssessedMember[]): boolean {
  const unasked = members.filter(({ state }) => ["certificates", "tool-failure", "misrouted"].includes(state));
  return observedViews(views).some(
    (view) => view.etcd.service.hasProcess && unasked.some(({ node }) => node === view.node),
  );
}

/** Checks that at least `needed` nodes have data and that all of it belongs to one cluster. A starting member may have no data yet. */
function shareOneCluster(views: readonly EtcdNodeView[], nodes: readonly string[], needed: number): boolean {
  const ids = observedViews(views)
    .filter(({ node }) => nodes.includes(node))
    .flatMap(({ etcd }) => clusterHeldBy(etcd) ?? []);
  return ids.length >= needed && ids.every((id) => isSameId(id, ids[0]));
}

/**
 * Checks whether these members have only outdated data, if a snapshot restore is declared. A member that restarted alone with an
 * empty data directory soon has keys again, and so looks intact. The restore stops such a member. Without this check, the next plan
 * would mistake that member for the original cluster and restart it.
 */
function areOutdated(
  declared: EtcdDeclaration,
  views: readonly EtcdNodeView[],
  nodes: readonly string[],
  minimumRevision: number | undefined,
): boolean {
  const { restore } = declared;
  if (restore?.source.kind !== "snapshot" || minimumRevision === undefined) return false;
  const newest = Math.min(minimumRevision - 1, restore.source.revision);
  return observedViews(views)
    .filter(({ node }) => nodes.includes(node))
    .every(({ etcd }) => {
      const revision = revisionHeldBy(etcd);
      // Older etcd versions cannot raise the revision in a restore, so the restored cluster would look outdated too.
      const isRestored = restoredClusterIds(declared).some((id) => isSameId(id, clusterHeldBy(etcd)));
      return !isRestored && revision !== undefined && revision <= newest;
    });
}
