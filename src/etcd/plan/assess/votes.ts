// Counts votes. A quorum is a group of endpoints that report the same cluster id, leader and member list. The group must include a
// majority of the voters in that list.

import { knownFields } from "../../../core/known-fields";
import { majorityOf } from "../../../core/majority";
import type { EtcdQuorum, ObservedView } from "../../assessment";
import { restoredClusterIds } from "../../cluster-id";
import type { EtcdDeclaration } from "../../declaration";
import { compareIds, isSameId } from "../../member-id";
import { answered } from "../../observation";
import { isListedAt } from "../../settings";
import { lowerVersion } from "../../version";
import { isEmptyStore } from "../adopt";

/** One node's vote. */
type Vote = NonNullable<ReturnType<typeof voteOf>>;

/** Returns every group of nodes that serves as a quorum of its own member list, largest first. */
export function servingClusters(etcd: EtcdDeclaration, views: readonly ObservedView[]): readonly EtcdQuorum[] {
  return groupVotes(views.flatMap((view) => voteOf(view) ?? []))
    .flatMap((group) => quorumOfGroup(etcd, group) ?? [])
    .sort((a, b) => b.nodes.length - a.nodes.length || ((a.nodes[0] ?? "") < (b.nodes[0] ?? "") ? -1 : 1));
}

/** Returns the node's vote, if its endpoint is a voter in its own member list and knows the leader. */
function voteOf({ node, etcd }: ObservedView) {
  const [status, members] = [answered(etcd.status), answered(etcd.members)];
  if (status?.leaderId === undefined || members === undefined || status.isLearner) return undefined;
  const self = members.find((member) => isSameId(member.id, status.memberId));
  const knowsLeader = members.some((member) => isSameId(member.id, status.leaderId));
  if (self === undefined || self.isLearner || !knowsLeader) return undefined;
  return { node, status, leaderId: status.leaderId, members, etcd };
}

function groupVotes(votes: readonly Vote[]): readonly (readonly Vote[])[] {
  const groups = new Map<string, Vote[]>();
  for (const vote of votes) {
    const list = vote.members.map((member) => `${member.id}${member.isLearner ? "L" : ""}`).sort();
    const key = [vote.status.clusterId, vote.leaderId, ...list].join(" ");
    groups.set(key, [...(groups.get(key) ?? []), vote]);
  }
  return [...groups.values()];
}

function quorumOfGroup(etcd: EtcdDeclaration, group: readonly Vote[]): EtcdQuorum | undefined {
  const [first] = group;
  if (first === undefined) return undefined;
  const voters = first.members.filter((member) => !member.isLearner);
  const distinct = new Set(group.map((vote) => vote.status.memberId));
  // etcd needs a quorum to serve a linearizable read, and also to reject one as corrupt. Either response proves that the quorum exists.
  const isProven = group.some(
    ({ etcd: { read } }) => read.kind === "seen" || (read.kind === "failed" && read.failure === "corrupt"),
  );
  if (distinct.size < majorityOf(voters.length) || !isProven) return undefined;
  const alarms = group.flatMap((vote) => answered(vote.etcd.alarms) ?? []);
  return {
    clusterId: first.status.clusterId,
    leaderId: first.leaderId,
    members: [...first.members].sort((a, b) => compareIds(a.id, b.id)),
    nodes: onePerMember(etcd, group)
      .map((vote) => vote.node)
      .sort(),
    revision: Math.max(...group.map((vote) => vote.status.revision)),
    raftIndex: Math.max(...group.map((vote) => vote.status.raftIndex)),
    version: group.map((vote) => vote.status.version).reduce(lowerVersion),
    alarms: alarms.filter(
      (alarm, index) =>
        alarms.findIndex((other) => other.alarm === alarm.alarm && isSameId(other.memberId, alarm.memberId)) === index,
    ),
    isRestored: restoredClusterIds(etcd).some((id) => isSameId(id, first.status.clusterId)),
    ...knownFields({ kubeSystem: kubeSystemIn(group), ...ageOf(group) }),
  };
}

/** Keeps one vote per member, even if several nodes have its data. Prefers the node at the member's listed address. */
function onePerMember(etcd: EtcdDeclaration, group: readonly Vote[]): readonly Vote[] {
  const isAtListedAddress = ({ node, status, members }: Vote) => {
    const own = etcd.members[node];
    return members.some(
      ({ id, peerUrls }) => isSameId(id, status.memberId) && own !== undefined && isListedAt(peerUrls, own),
    );
  };
  const ordered = [...group.filter(isAtListedAddress), ...group.filter((vote) => !isAtListedAddress(vote))];
  return ordered.filter(
    ({ status }, index) => ordered.findIndex((vote) => isSameId(vote.status.memberId, status.memberId)) === index,
  );
}

/** Reads only the directories that the members use. The declared directory may hold other data. */
function ageOf(group: readonly Vote[]) {
  const used = group
    .filter(({ etcd, status }) => isSameId(etcd.data.identity?.memberId, status.memberId))
    .map(({ etcd }) => etcd.data)
    .filter(({ writtenAtSeconds }) => writtenAtSeconds === undefined);
  const earliest = (times: readonly number[]) => (times.length === 0 ? undefined : Math.min(...times));
  const marks = used.flatMap((data) => [data.createdAtSeconds, data.directoryMarks].flat());
  const known = [...new Set(marks)].filter((mark) => mark !== undefined).sort((a, b) => a - b);
  return {
    marks: known.length === 0 ? undefined : known,
    createdAtSeconds: earliest(used.flatMap((data) => data.createdAtSeconds ?? [])),
    oldestDataSeconds: earliest(used.flatMap((data) => data.directoryCreatedAtSeconds ?? [])),
    isLogPurged: used.some((data) => data.isLogPurged) || undefined,
  };
}

/** A member that is still catching up may lack the namespace, so only the newest member can show that it is absent. */
function kubeSystemIn(group: readonly Vote[]): EtcdQuorum["kubeSystem"] {
  const newestFirst = group
    .toSorted((a, b) => b.status.revision - a.status.revision)
    .map(({ etcd }) => etcd.kubeSystem);
  return newestFirst.find((kubeSystem) => kubeSystem?.uid !== undefined) ?? newestFirst[0];
}

/** Returns the members that prove a quorum of several voters by a read, although too few of those voters were observed to count it. */
export function uncountedServers(etcd: EtcdDeclaration, views: readonly ObservedView[]): readonly Vote[] {
  const counted = servingClusters(etcd, views);
  return views
    .flatMap((view) => voteOf(view) ?? [])
    .filter(({ etcd: seen, status }) => seen.read.kind === "seen" && !isEmptyStore(status.revision, 0))
    .filter(({ status }) => !counted.some(({ clusterId }) => isSameId(clusterId, status.clusterId)));
}
