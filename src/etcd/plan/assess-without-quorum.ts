// The state of the cluster when no quorum was found: is it lost, can it come back by itself, or could it merely not be seen?

import { majorityOf } from "../../core/majority";
import {
  type AssessedMember,
  type EtcdClusterState,
  type EtcdEvidence,
  type EtcdMemberState,
  type EtcdNodeView,
  observedViews,
} from "../assessment";
import { restoredClusterIds } from "../cluster-id";
import type { EtcdDeclaration } from "../declaration";
import { isSameId } from "../member-id";
import { answered, clusterHeldBy, revisionHeldBy } from "../observation";
import { isForeign } from "./cluster-identity";
import { describeVoter, isEntryOf, type KnownMembership, memberHeldBy, undeclaredVoters } from "./voters";

/** Members whose data is whole: they vote again once they run and see each other. */
const whole: readonly EtcdMemberState[] = ["isolated", "stopped", "starting"];

/** Judges a cluster without a quorum. `floor`: the revision that it is known to have had. */
export function judgeLostQuorum(
  etcd: EtcdDeclaration,
  allViews: readonly EtcdNodeView[],
  allMembers: readonly AssessedMember[],
  evidence: readonly EtcdEvidence[],
  floor: number | undefined,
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
  // One that is listed elsewhere may vote there.
  const unseen = count("unreachable", "unknown", "moved");
  const [failedTools, refused] = [count("tool-failure", "misrouted"), count("certificates")];
  const isProven = observedViews(own).some(({ etcd: { read } }) => read.kind === "seen");
  if (isProven) {
    const summary = "a quorum answers, and too few of its voters could be counted to know which";
    if (failedTools > 0) return { kind: "tool-failure", summary, evidence };
    return { kind: "unknown", summary, reason: "votes-not-countable", evidence };
  }
  // Without a member list, the cluster may have fewer members than are declared: one that runs may be all of them.
  const isListKnown = membership.members !== undefined;
  const undeclared = undeclaredVoters(etcd, allViews, membership);
  const reachableVotes = count(...whole) + refused + failedTools + unseen;
  const mayHaveOtherVotes = !isListKnown || reachableVotes + undeclared.length >= needed;
  const mayStand = reachableVotes >= needed || (mayHaveOtherVotes && runsUnasked(views, members));
  if (refused > 0 && mayStand) {
    const summary = `${refused} member(s) are kept out by certificates, and without them ${needed} voters cannot agree`;
    return { kind: "certificates", summary, evidence };
  }
  if (failedTools > 0 && mayStand) {
    const summary = `etcd on ${failedTools} node(s) could not be asked, and without them ${needed} voters were not counted`;
    return { kind: "tool-failure", summary, evidence };
  }
  const unjudged: readonly EtcdMemberState[] = ["unreachable", "unknown", "moved", "tool-failure", "misrouted"];
  if (own.length === allViews.length && allMembers.every(({ state }) => unjudged.includes(state)))
    return { kind: "unknown", summary: "no member could be observed", reason: "nothing-seen", evidence };
  const isConfirmed = unseen < needed;
  if (!isConfirmed && count("isolated") === 0) {
    const summary = `${unseen} node(s) were not seen, and they may well form a quorum`;
    return { kind: "unknown", summary, reason: "votes-not-countable", evidence };
  }
  const wholeNodes = nodesIn(...whole);
  const areApart = needed > 1 && wholeNodes.every((node) => isSoughtElsewhere(etcd, allViews, node));
  const areEnough = !areApart && holdOneCluster(views, wholeNodes, needed);
  const canBeStarted = areEnough && !areOutdated(etcd, views, wholeNodes, floor);
  const describeRest = (): string => {
    if (canBeStarted) return "enough whole members are there to start";
    if (areEnough) return `what they hold is behind revision ${floor}, and no newer than the snapshot that is declared`;
    if (areApart && wholeNodes.length >= needed)
      return "the members look for each other at their former addresses, and without a quorum none can be told another one";
    const failing = nodesIn("start-failed");
    if (failing.length > 0) return `${wholeNodes.length} can run, and etcd fails to start on ${failing.join(", ")}`;
    const others = undeclared.map(describeVoter).join("; ");
    return `only ${wholeNodes.length} declared member(s) still have their data${others === "" ? "" : `; voters that are listed and not declared: ${others}`}`;
  };
  const summary = `no quorum: ${needed} voters are needed; ${describeRest()}${isConfirmed ? "" : "; nodes that were not reached may still have one"}`;
  return { kind: "quorum-lost", summary, evidence, isConfirmed, canBeStarted, votesNeeded: needed, wholeNodes };
}

/** Could this node's member vote? A learner cannot, nor a new machine, nor a member that was removed. */
function mayVote(etcd: EtcdDeclaration, view: EtcdNodeView, { members, voters }: KnownMembership): boolean {
  const held = view.kind === "observed" ? memberHeldBy(view.etcd) : undefined;
  if (view.kind === "observed" && answered(view.etcd.status)?.isLearner === true) {
    // A learner that was cut off may not know yet that it was promoted.
    return voters.some(({ id }) => isSameId(id, held));
  }
  if (members === undefined) return true;
  return voters.some((entry) => (held === undefined ? isEntryOf(entry, etcd, view) : isSameId(entry.id, held)));
}

/** Counts the voters by etcd's member list. Only when no node has one does the declaration's size stand in for it. */
function countVoters(etcd: EtcdDeclaration, { voters }: KnownMembership, hasLeaderlessVoter: boolean): number {
  const count = voters.length > 0 ? voters.length : Object.keys(etcd.members).length;
  // A voter without peers would have elected itself.
  return hasLeaderlessVoter ? Math.max(count, 2) : count;
}

/** Do its peers look for a member where its machine no longer is? Who has moved calls those who have not; two such never meet. */
function isSoughtElsewhere(etcd: EtcdDeclaration, views: readonly EtcdNodeView[], node: string): boolean {
  const { peerUrl, formerPeerUrl } = etcd.members[node] ?? {};
  if (formerPeerUrl === undefined || peerUrl === undefined) return false;
  const lists = observedViews(views).map(({ etcd: { members, loggedMembers } }) => answered(members) ?? loggedMembers);
  return !lists.some((list) => list?.some(({ peerUrls }) => peerUrls.includes(peerUrl)) === true);
}

/** Does a member run that could not be asked? */
function runsUnasked(views: readonly EtcdNodeView[], members: readonly AssessedMember[]): boolean {
  const unasked = members.filter(({ state }) => ["certificates", "tool-failure", "misrouted"].includes(state));
  return observedViews(views).some(
    (view) => view.etcd.service.hasProcess && unasked.some(({ node }) => node === view.node),
  );
}

/** Do so many of these members hold data of one cluster, and none of them that of another? One that starts may have none yet. */
function holdOneCluster(views: readonly EtcdNodeView[], nodes: readonly string[], needed: number): boolean {
  const ids = observedViews(views)
    .filter(({ node }) => nodes.includes(node))
    .flatMap(({ etcd }) => clusterHeldBy(etcd) ?? []);
  return ids.length >= needed && ids.every((id) => isSameId(id, ids[0]));
}

/**
 * Is a snapshot declared, and have these members lost what the cluster had? A single member that began anew is whole and has keys. Once the
 * restore has stopped it, it must not be started again as if it were the cluster.
 */
function areOutdated(
  declared: EtcdDeclaration,
  views: readonly EtcdNodeView[],
  nodes: readonly string[],
  floor: number | undefined,
): boolean {
  const { restore } = declared;
  if (restore?.source.kind !== "snapshot" || floor === undefined) return false;
  const newest = Math.min(floor - 1, restore.source.revision);
  return observedViews(views)
    .filter(({ node }) => nodes.includes(node))
    .every(({ etcd }) => {
      const revision = revisionHeldBy(etcd);
      // Before etcd 3.5 what the restore has made is at the snapshot's revision too.
      const isRestored = restoredClusterIds(declared).some((id) => isSameId(id, clusterHeldBy(etcd)));
      return !isRestored && revision !== undefined && revision <= newest;
    });
}
