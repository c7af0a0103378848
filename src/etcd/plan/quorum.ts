// Finds the quorum by votes: endpoints whose own answers name one cluster id, one leader and one member list, and that are
// enough voters of that list. A wiped first kubeadm member is a quorum of one in its own eyes; what the other nodes hold
// and what is recorded from before decides which one is the cluster.

import { majorityOf } from "../../core/majority";
import {
  type EtcdHistory,
  type EtcdNodeView,
  type EtcdQuorum,
  type EtcdUnknownReason,
  type ObservedView,
  observedViews,
} from "../assessment";
import { restoredClusterIds, restoreFileName } from "../cluster-id";
import type { EtcdDeclaration, EtcdRestore } from "../declaration";
import { compareIds, isSameId } from "../member-id";
import { answered, clusterHeldBy } from "../observation";
import { isBlank } from "../planning";
import { isListedAt } from "../settings";
import { lowerVersion } from "../version";

/** One node's vote. */
type Vote = NonNullable<ReturnType<typeof voteOf>>;

/** What the votes come to. */
export type QuorumFinding =
  | { readonly kind: "found"; readonly quorum: EtcdQuorum }
  /** Nobody forms a quorum in anybody's eyes. */
  | { readonly kind: "none" }
  /** Somebody does, and it cannot be the cluster, or cannot be told to be. */
  | {
      readonly kind: "doubtful";
      readonly nodes: readonly string[];
      readonly reason: EtcdUnknownReason | "newer-elsewhere" | "several";
      /** It lists a majority of the declared members: no member that booted by itself does. */
      readonly listsMajority: boolean;
      readonly text: string;
    };

/** What every question about a quorum is asked with. */
interface Asked {
  readonly etcd: EtcdDeclaration;
  readonly views: readonly ObservedView[];
  /** Every declared node was seen. */
  readonly isAllSeen: boolean;
  readonly history: EtcdHistory;
}

/** Counts votes. */
export function findQuorum(etcd: EtcdDeclaration, all: readonly EtcdNodeView[], history: EtcdHistory): QuorumFinding {
  const views = observedViews(all);
  const asked = { etcd, views, isAllSeen: views.length === all.length, history };
  const groups = groupVotes(views.flatMap((view) => voteOf(view) ?? []))
    .flatMap((group) => quorumOfGroup(etcd, group) ?? [])
    .sort((a, b) => b.nodes.length - a.nodes.length || ((a.nodes[0] ?? "") < (b.nodes[0] ?? "") ? -1 : 1));
  const restored = groups.find((group) => group.isRestored);
  if (restored !== undefined) return judgeRestored(asked, restored);
  const judged = groups.map((group) => ({ group, doubt: doubtAbout(asked, group) }));
  const sound = judged.filter(({ doubt }) => doubt === undefined);
  const [only] = sound;
  if (sound.length === 1 && only !== undefined) return { kind: "found", quorum: only.group };
  if (sound.length > 1) {
    const nodes = sound.flatMap(({ group }) => group.nodes);
    const text = `${nodes.join(", ")} form clusters of their own`;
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

/** A vote, when the node's endpoint is a voter of the list that it shows itself and knows its leader. */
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
  // A linearizable read, or the refusal of a store that distrusts its data, comes only with a quorum behind it.
  const isProven = group.some(
    ({ etcd: { read } }) => read.kind === "seen" || (read.kind === "failed" && read.failure === "corrupt"),
  );
  if (distinct.size < majorityOf(voters.length) || !isProven) return undefined;
  const alarms = group.flatMap((vote) => answered(vote.etcd.alarms) ?? []);
  return {
    clusterId: first.status.clusterId,
    leaderId: first.leaderId,
    members: [...first.members].sort((a, b) => compareIds(a.id, b.id)),
    nodes: oneEach(etcd, group)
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
  };
}

/** One member is one vote, however many nodes hold its data: that of the node at whose address it is listed. */
function oneEach(etcd: EtcdDeclaration, group: readonly Vote[]): readonly Vote[] {
  const isAtHome = ({ node, status, members }: Vote) => {
    const own = etcd.members[node];
    return members.some(
      ({ id, peerUrls }) => isSameId(id, status.memberId) && own !== undefined && isListedAt(peerUrls, own),
    );
  };
  const ordered = [...group.filter(isAtHome), ...group.filter((vote) => !isAtHome(vote))];
  return ordered.filter(
    ({ status }, index) => ordered.findIndex((vote) => isSameId(vote.status.memberId, status.memberId)) === index,
  );
}

// That a restore stays declared vouches for no store of its name that was emptied since.
function judgeRestored(asked: Asked, quorum: EtcdQuorum): QuorumFinding {
  const { views, history } = asked;
  const doubtful = { kind: "doubtful" as const, nodes: quorum.nodes, listsMajority: false };
  const newer = newerElsewhere(
    quorum,
    views.filter(({ etcd }) => isSameId(clusterHeldBy(etcd), quorum.clusterId)),
  );
  if (newer !== undefined) return { ...doubtful, reason: "newer-elsewhere", text: newer };
  const source = asked.etcd.restore?.source;
  const survivor = views.find((view) => source?.kind === "survivor" && view.node === source.node);
  const isRecorded = isSameId(history.lastClusterId, quorum.clusterId);
  if (!isRecorded && survivor?.etcd.snapshots.kind === "failed") {
    const why = survivor.etcd.snapshots.message;
    const text = `the snapshot on ${survivor.node} that the rebuilt cluster was made from could not be looked at: ${why}`;
    return { ...doubtful, reason: "votes-not-countable", text };
  }
  const floor = restoredFloors(asked, isRecorded).find(([revision]) => quorum.revision < revision);
  if (floor === undefined) return { kind: "found", quorum };
  const text = `the rebuilt cluster is at revision ${quorum.revision}, ${floor[1]} ${floor[0]}`;
  return { ...doubtful, reason: "revision-went-back", text };
}

/** Revisions that the rebuilt cluster has had at least, and why: its source, and what was recorded of it since. */
function restoredFloors(
  { etcd: { restore }, views, history }: Asked,
  isRecorded: boolean,
): readonly (readonly [number, string])[] {
  const files = views.flatMap(({ node, etcd }) =>
    (answered(etcd.snapshots)?.files ?? []).filter(
      ({ path, sha256, isVerified }) =>
        isVerified && restore !== undefined && isSourceFile(restore, node, path, sha256),
    ),
  );
  return [
    [isRecorded ? (history.lastRevision ?? 0) : 0, "and recorded was"],
    [restore?.source.kind === "snapshot" ? restore.source.revision : 0, "its snapshot was at"],
    ...files.map(({ revision = 0 }) => [revision, "the snapshot that it was made from is at"] as const),
    // Every store that is worth a restore has been written to.
    [2, "and a restored one has at least"],
  ];
}

/** Is it the file that the restore was made from? One of the same name may be left of another source. */
function isSourceFile(restore: EtcdRestore, node: string, path: string, sha256: string): boolean {
  const { source } = restore;
  if (!path.endsWith(`/${restoreFileName(restore)}`)) return false;
  return source.kind === "survivor" ? source.node === node : source.sha256 === sha256;
}

interface Doubt {
  readonly reason: EtcdUnknownReason | "newer-elsewhere";
  readonly text: string;
}

/** Why a quorum in its own eyes may not be the cluster; undefined when nothing speaks against it. */
function doubtAbout(asked: Asked, quorum: EtcdQuorum): Doubt | undefined {
  const { etcd, views, history } = asked;
  const newer = newerElsewhere(quorum, views);
  if (newer !== undefined) return { reason: "newer-elsewhere", text: newer };
  const floor = floorOf(etcd, history);
  if (floor !== undefined && quorum.revision < floor) {
    // The name of a kept snapshot is believed: a wrong one only holds back, and is told, so that it can be taken away.
    const kept = history.backups.find(({ revision }) => revision === floor && revision !== history.lastRevision);
    const isDeclared = history.lastRevision === undefined && floor === declaredRevision(etcd);
    const other = isDeclared ? "is that of the declared snapshot" : "was recorded before";
    const source = kept === undefined ? other : `is that of the kept snapshot ${kept.file}`;
    const text = `it is at revision ${quorum.revision}, and revision ${floor} ${source}`;
    return { reason: "revision-went-back", text };
  }
  const declared = Object.values(etcd.members);
  const isMajority = quorum.nodes.length >= majorityOf(declared.length) || listsMajority(etcd, quorum);
  if (declared.length > 1 && isMajority) return undefined;
  if (floor !== undefined && areOthersBlank(asked, quorum)) return undefined;
  if (declared.length === 1) {
    const text = "no revision and no backup is recorded, so that an empty store could not be told from the real one";
    return { reason: "no-recorded-revision", text };
  }
  const text = `it lists ${listedOf(etcd, quorum)} of ${declared.length} declared members, which is no majority of them`;
  return { reason: "too-few-declared-members", text };
}

// A member that booted a cluster of its own lists itself only; one that grows lists who is joining.
function listedOf(etcd: EtcdDeclaration, quorum: EtcdQuorum): number {
  return Object.values(etcd.members).filter((member) =>
    quorum.members.some((entry) => isListedAt(entry.peerUrls, member)),
  ).length;
}

function listsMajority(etcd: EtcdDeclaration, quorum: EtcdQuorum): boolean {
  return listedOf(etcd, quorum) >= majorityOf(Object.keys(etcd.members).length);
}

/**
 * The highest revision known from before, unless the declaration says that an older one is meant. Once a revision was recorded
 * under that word it is used up: left in the declaration, it must not let a store pass that was emptied since.
 */
export function floorOf(etcd: EtcdDeclaration, history: EtcdHistory): number | undefined {
  const isUsedUp = etcd.acceptRevision !== undefined && history.acceptedRevision === etcd.acceptRevision;
  if (isUsedUp && history.lastRevision !== undefined) return history.lastRevision;
  const known = [history.lastRevision, ...history.backups.map((backup) => backup.revision)];
  const revisions = known.flatMap((revision) => revision ?? []);
  if (revisions.length === 0) return etcd.acceptRevision ?? declaredRevision(etcd);
  return Math.min(Math.max(...revisions), etcd.acceptRevision ?? Number.POSITIVE_INFINITY);
}

/** Where nothing is recorded, the snapshot that is to be restored tells how far the cluster had come. */
function declaredRevision({ restore }: EtcdDeclaration): number | undefined {
  return restore?.source.kind === "snapshot" ? restore.source.revision : undefined;
}

/** Data with a higher revision on a node that the quorum does not count: the quorum is the newcomer. */
function newerElsewhere(quorum: EtcdQuorum, views: readonly ObservedView[]): string | undefined {
  for (const { node, etcd } of views.filter((view) => !quorum.nodes.includes(view.node))) {
    const status = answered(etcd.status);
    // A voter or learner of the same leader is merely asked a moment later.
    if (isSameId(status?.clusterId, quorum.clusterId) && isSameId(status?.leaderId, quorum.leaderId)) continue;
    // All that a learner has came from these voters, also where it could not be asked.
    const { memberId } = etcd.data.identity ?? {};
    if (quorum.members.some((entry) => entry.isLearner && isSameId(entry.id, memberId))) continue;
    const revision = Math.max(status?.revision ?? 0, etcd.data.offline?.revision ?? 0);
    if (revision > quorum.revision)
      return `${node} holds revision ${revision}, beyond the ${quorum.revision} of ${quorum.nodes.join(", ")}`;
  }
  return undefined;
}

/** Every declared node outside the quorum was seen, and none of them holds data of another membership. */
function areOthersBlank({ views, isAllSeen }: Asked, quorum: EtcdQuorum): boolean {
  const others = views.filter(({ node }) => !quorum.nodes.includes(node));
  return (
    isAllSeen &&
    others.every(({ etcd }) => {
      // What cannot be started vouches for nothing; that a member booted by itself is then told by its being alone.
      if (etcd.data.state === "incomplete") return quorum.nodes.length > 1;
      return isBlank(etcd) || isSameId(etcd.data.identity?.clusterId, quorum.clusterId);
    })
  );
}
