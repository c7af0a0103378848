// Which entry of a member list is that of a declared member, and whether the member behind it is the one on the declared node.

import { type EtcdMemberState, type EtcdNodeView, type EtcdQuorum, observedViews } from "../assessment";
import { isSameId } from "../member-id";
import { answered, type EtcdMember } from "../observation";
import { type EtcdMemberSettings, isListedAt } from "../settings";
import { isUnseen } from "./sight";

/** The entry of a declared member in a member list: by peer URL, else by name. */
export function entryOf(
  member: EtcdMemberSettings,
  all: readonly EtcdMemberSettings[],
  list: readonly EtcdMember[],
): EtcdMember | undefined {
  const byUrl =
    list.find((entry) => entry.peerUrls.includes(member.peerUrl)) ??
    list.find((entry) => isListedAt(entry.peerUrls, member));
  if (byUrl !== undefined) return byUrl;
  const others = all.filter((other) => other.node !== member.node);
  const named = list.filter(
    (entry) => entry.name === member.name && !others.some((other) => isListedAt(entry.peerUrls, other)),
  );
  return named.length === 1 ? named[0] : undefined;
}

/** States of a member that was not seen, or not as a whole. */
export const unseen: readonly EtcdMemberState[] = [
  "half-seen",
  "misrouted",
  "timed-out",
  "tool-failure",
  "unreachable",
  "unknown",
];

/** States of which it is not known whether the member votes: nothing is done to it, for a reason that says more. */
export const unjudged: readonly EtcdMemberState[] = ["certificates", ...unseen];

/**
 * Where a member is listed that may not be the one on its node; undefined when it is. A name is no identity: listed under it at
 * another address, a member may have moved to another machine and be healthy there, with this node's data as a stale copy. It
 * is this node's only while this node's own process answers as it and follows.
 */
export function findElsewhere(
  state: EtcdMemberState,
  member: EtcdMemberSettings,
  entry: EtcdMember | undefined,
  views: readonly EtcdNodeView[],
  quorum: EtcdQuorum | undefined,
): string | undefined {
  if (unjudged.includes(state)) return undefined;
  if (quorum === undefined) return findCopied(member, views, quorum);
  const etcd = observedViews(views).find(({ node }) => node === member.node)?.etcd;
  if (entry === undefined || isListedAt(entry.peerUrls, member) || etcd === undefined) return undefined;
  const status = answered(etcd.status);
  const isItself = etcd.service.hasProcess && isSameId(status?.memberId, entry.id);
  if (isItself && status?.leaderId !== undefined) return undefined;
  return `${member.name} is listed as member ${entry.id} at ${entry.peerUrls.join(", ")}, not at ${member.peerUrl}`;
}

/**
 * Where the member is listed whose data lies on this node without a process; undefined when nobody lists it elsewhere. With no
 * quorum to ask, any member's list counts, and so does what any log on a disk says last: started here, a copy would vote a second
 * time for a member that runs there.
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
    `its data is that of member ${entry.id}, which ${elsewhere.node} lists at ${entry.peerUrls.join(", ")}, not at ${member.peerUrl}`
  );
}

/**
 * The nodes without whose word nobody knows whether a member that could be started is such a copy: what they list did not come in
 * time. Empty when a quorum tells, or when it runs.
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

/** The members by one node's word, and the revision that its data has. */
interface ShownList {
  readonly node: string;
  readonly members: readonly Pick<EtcdMember, "id" | "peerUrls">[];
  readonly revision?: number | undefined;
}

/** A database may be this far behind the log beside it. Source: etcd server/storage/backend, defaultBatchLimit. */
const unwrittenRevisionsMax = 10_000;

/** Was this list certainly written after the other? A member that was off knows nothing of the addresses that changed meanwhile. */
function isNewer({ revision }: ShownList, other: ShownList): boolean {
  return revision !== undefined && other.revision !== undefined && revision > other.revision + unwrittenRevisionsMax;
}
