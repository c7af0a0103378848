// Matches declared members to entries in etcd's member list, and detects members that may have moved to another machine.

import { includesUrl } from "../../../core/url";
import { type EtcdMemberState, type EtcdNodeView, type EtcdQuorum, observedViews } from "../../assessment";
import { isSameId } from "../../member-id";
import { answered, type EtcdMember, type EtcdObservation } from "../../observation";
import { type EtcdMemberSettings, isListedAt } from "../../settings";
import { isUnseen } from "./completeness";

/** Finds a declared member in a member list, by peer URL or else by name. */
export function entryOf(
  member: EtcdMemberSettings,
  all: readonly EtcdMemberSettings[],
  list: readonly EtcdMember[],
): EtcdMember | undefined {
  const byUrl =
    list.find((entry) => includesUrl(entry.peerUrls, member.peerUrl)) ??
    list.find((entry) => isListedAt(entry.peerUrls, member));
  if (byUrl !== undefined) return byUrl;
  const others = all.filter((other) => other.node !== member.node);
  const named = list.filter(
    (entry) => entry.name === member.name && !others.some((other) => isListedAt(entry.peerUrls, other)),
  );
  return named.length === 1 ? named[0] : undefined;
}

/** States of a member that was not observed, or only partly observed. */
export const unobservedStates: readonly EtcdMemberState[] = [
  "half-seen",
  "misrouted",
  "timed-out",
  "tool-failure",
  "unreachable",
  "unknown",
];

/** States in which it is unknown whether the member votes. The member is left unchanged, and its state has a blocker of its own. */
export const unassessedStates: readonly EtcdMemberState[] = ["certificates", ...unobservedStates];

/**
 * Returns a message if the member is listed at another address and may be running there. A matching name does not prove identity: the
 * member may be healthy on another machine, and this node's data may be a stale copy. The member belongs to this node only if this node's
 * etcd process responds with its id and has a leader.
 */
export function findElsewhere(
  state: EtcdMemberState,
  member: EtcdMemberSettings,
  entry: EtcdMember | undefined,
  views: readonly EtcdNodeView[],
  quorum: EtcdQuorum | undefined,
): string | undefined {
  if (unassessedStates.includes(state)) return undefined;
  if (quorum === undefined) return findCopied(member, views, quorum);
  const etcd = observedViews(views).find(({ node }) => node === member.node)?.etcd;
  if (entry === undefined || isListedAt(entry.peerUrls, member) || etcd === undefined) return undefined;
  const status = answered(etcd.status);
  const isItself = etcd.service.hasProcess && isSameId(status?.memberId, entry.id);
  if (isItself && status?.leaderId !== undefined) return undefined;
  return `${member.name} is listed as member ${entry.id} at ${entry.peerUrls.join(", ")}, not at ${member.peerUrl}`;
}

/**
 * Returns a message if etcd is not running on this node and its data belongs to a member listed at another address. Starting such a copy
 * would let the member vote twice. Without a quorum, this function checks the member list of every observed node. If a node's etcd does
 * not respond, the function uses the last member list in that etcd's on-disk log.
 */
export function findCopied(
  member: EtcdMemberSettings,
  views: readonly EtcdNodeView[],
  quorum: EtcdQuorum | undefined,
): string | undefined {
  const etcd = observedViews(views).find(({ node }) => node === member.node)?.etcd;
  if (etcd === undefined || etcd.service.hasProcess) return undefined;
  const id = etcd.data.identity?.memberId;
  const lists: readonly ShownList[] =
    quorum !== undefined
      ? [{ node: "the quorum", members: quorum.members }]
      : observedViews(views).map(({ node, etcd: { members, loggedMembers, status, data } }) => ({
          node,
          members: answered(members) ?? loggedMembers ?? [],
          revision: answered(status)?.revision ?? data.offline?.revision,
        }));
  const entryIn = ({ members }: ShownList) => members.find((listed) => isSameId(listed.id, id));
  const atHome = lists.filter((list) => isListedAt(entryIn(list)?.peerUrls ?? [], member));
  const elsewhere = lists.find(
    (list) => entryIn(list) !== undefined && !atHome.includes(list) && !atHome.some((other) => isNewer(other, list)),
  );
  const entry = elsewhere && entryIn(elsewhere);
  return (
    entry &&
    `its data belongs to member ${entry.id}, which ${elsewhere.node} lists at ${entry.peerUrls.join(", ")}, not at ${member.peerUrl}`
  );
}

/**
 * Returns the nodes whose member list was not read in time. These lists are needed to rule out that a stopped member has moved to another
 * machine and left a stale copy of its data here. Returns nothing if there is a quorum or the member is running.
 */
export function missingLists(
  { node }: EtcdMemberSettings,
  views: readonly EtcdNodeView[],
  quorum: EtcdQuorum | undefined,
): readonly string[] {
  const seen = observedViews(views);
  const own = seen.find((view) => view.node === node)?.etcd;
  if (quorum !== undefined || own?.data.state !== "present" || own.service.hasProcess) return [];
  return seen.filter(({ etcd }) => isUnseen(etcd, "members")).map((view) => view.node);
}

/** The member list that one node reports, and the revision of that node's data. */
interface ShownList {
  readonly node: string;
  readonly members: readonly Pick<EtcdMember, "id" | "peerUrls">[];
  readonly revision?: number | undefined;
}

/** The maximum number of revisions by which a database can lag behind its log. Source: etcd server/storage/backend, defaultBatchLimit. */
const unwrittenRevisionsMax = 10_000;

/** Checks whether the first list is definitely newer than `other`. A node's list is outdated if an address changed while it was down. */
function isNewer({ revision }: ShownList, other: ShownList): boolean {
  return revision !== undefined && other.revision !== undefined && revision > other.revision + unwrittenRevisionsMax;
}

/** Checks whether a member lists the same IDs as the quorum. */
export function listsSameMembers(etcd: EtcdObservation, quorum: EtcdQuorum): boolean {
  const own = answered(etcd.members)?.map((entry) => entry.id);
  const listed = quorum.members.map((entry) => entry.id);
  return (
    own !== undefined && own.length === listed.length && own.every((id) => listed.some((other) => isSameId(other, id)))
  );
}
