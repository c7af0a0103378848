// Models raft: connectivity, elections and replication. Elections take the worst outcome that raft allows: the electable member
// with the oldest log wins. So if a real cluster could lose a write, this model does lose it.

import { memoized } from "../../core/memoized";
import { includesUrl } from "../../core/url";
import { isSameId } from "../member-id";
import {
  addHarm,
  changeGroup,
  type EtcdWorld,
  type EtcdWorldNode,
  hasAcceptedCertificates,
  memberData,
  type RaftGroup,
  votesNeeded,
  withMemberData,
  worldNode,
  worldNodes,
} from "./etcd-world";

export function areConnected(world: EtcdWorld, a: EtcdWorldNode, b: EtcdWorldNode): boolean {
  if (a.name === b.name) return true;
  // Peers authenticate each other both ways.
  if (
    (world.cuts.length > 0 && world.cuts.includes(pairOf(a.name, b.name))) ||
    a.loadedCa !== b.loadedCa ||
    !hasAcceptedCertificates(a) ||
    !hasAcceptedCertificates(b)
  )
    return false;
  // A member with a wrong peer URL can still dial its peers and receive over that connection. Two such members never connect.
  return !(isListedElsewhere(world, a) && isListedElsewhere(world, b));
}

function isListedElsewhere(world: EtcdWorld, node: EtcdWorldNode): boolean {
  const data = memberData(node);
  const entry = world.groups[data?.group ?? ""]?.members.find(({ id }) => isSameId(id, data?.memberId));
  return entry !== undefined && !includesUrl(entry.peerUrls, node.peerUrl);
}

/** Returns the key of a pair of nodes in `world.cuts`. */
export function pairOf(a: string, b: string): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}

/** Checks whether the member's process is running. */
export function isUp(node: EtcdWorldNode): boolean {
  return node.power === "on" && node.isRunning;
}

/** Returns the nodes whose member is running and listed in the group. */
function runningIn(world: EtcdWorld, key: string): readonly EtcdWorldNode[] {
  const group = world.groups[key];
  return worldNodes(world).filter((node) => {
    const data = memberData(node);
    return isUp(node) && data?.group === key && group?.members.some((member) => isSameId(member.id, data.memberId));
  });
}

/**
 * Returns the nodes in a group's quorum: the leader and the members connected to it, including learners. Empty without a quorum.
 * Members never relay messages for each other.
 */
export function quorumNodes(world: EtcdWorld, key: string): readonly EtcdWorldNode[] {
  return quorumIn(world, key)?.nodes ?? [];
}

interface RaftQuorum {
  readonly leader: EtcdWorldNode;
  readonly nodes: readonly EtcdWorldNode[];
}

// Cached per world (one immutable state of the simulated cluster), because the quorum is looked up many times.
const quorumsOf = memoized((_world: EtcdWorld) => new Map<string, RaftQuorum | undefined>());

function quorumIn(world: EtcdWorld, key: string): RaftQuorum | undefined {
  const known = quorumsOf(world);
  if (!known.has(key)) known.set(key, findQuorum(world, key));
  return known.get(key);
}

function findQuorum(world: EtcdWorld, key: string): RaftQuorum | undefined {
  const group = world.groups[key];
  if (group === undefined) return undefined;
  const running = runningIn(world, key);
  const leader = leaderOf(world, group, running);
  return leader === undefined
    ? undefined
    : { leader, nodes: running.filter((node) => areConnected(world, leader, node)) };
}

/** Returns the current leader if it is still connected to enough voters, otherwise the winner of an election. */
function leaderOf(world: EtcdWorld, group: RaftGroup, running: readonly EtcdWorldNode[]): EtcdWorldNode | undefined {
  const voters = running.filter((node) => isVoter(group, node));
  const peersOf = (node: EtcdWorldNode) => voters.filter((peer) => areConnected(world, node, peer));
  const current = voters.find(
    (node) => isSameId(memberData(node)?.memberId, group.leader) && peersOf(node).length >= votesNeeded(group),
  );
  if (current !== undefined) return current;
  // A member never votes for a candidate whose log is older than its own.
  const votesFor = (node: EtcdWorldNode) => peersOf(node).filter((peer) => revisionOf(peer) <= revisionOf(node)).length;
  const electable = voters.filter((node) => canCampaign(node) && votesFor(node) >= votesNeeded(group));
  return [...electable].sort((a, b) => revisionOf(a) - revisionOf(b) || (a.name < b.name ? -1 : 1))[0];
}

/**
 * Checks whether a member can start an election. A member that joined without data is at term 0 until a leader sends it the log. It grants
 * votes, but it never campaigns, because raft reads the list of voters from the log. A member that bootstrapped has that list.
 * Source: etcd server/etcdserver/raft.go (startNode without peers), raft/raft.go (promotable).
 */
function canCampaign(node: EtcdWorldNode): boolean {
  return (memberData(node)?.term ?? 0) > 0;
}

export function hasQuorum(world: EtcdWorld, key: string): boolean {
  return quorumNodes(world, key).length > 0;
}

/** Checks whether every voter is in the quorum. Otherwise, etcd refuses to add a member. */
export function isFullyConnected(world: EtcdWorld, key: string): boolean {
  const group = world.groups[key];
  const ids = quorumNodes(world, key).map((node) => memberData(node)?.memberId);
  return group?.members.every((member) => member.isLearner || ids.some((id) => isSameId(id, member.id))) ?? false;
}

function isVoter(group: RaftGroup, node: EtcdWorldNode): boolean {
  const id = memberData(node)?.memberId;
  return group.members.some((member) => !member.isLearner && isSameId(member.id, id));
}

export function votingNodes(world: EtcdWorld, key: string): readonly string[] {
  const group = world.groups[key];
  if (group === undefined) return [];
  return quorumNodes(world, key)
    .filter((node) => isVoter(group, node))
    .map((node) => node.name);
}

/** Elects a leader in each group that has a quorum, and brings its members up to date. */
export function runConsensus(world: EtcdWorld): EtcdWorld {
  return Object.keys(world.groups).reduce(agreeIn, world);
}

function agreeIn(world: EtcdWorld, key: string): EtcdWorld {
  const group = world.groups[key];
  if (group === undefined) return world;
  const quorum = quorumIn(world, key);
  if (quorum === undefined) {
    if (group.leader === undefined) return world;
    return changeGroup(world, key, { leader: undefined, lastLeader: group.leader, heard: [] });
  }
  const { leader, nodes } = quorum;
  const isLed = isSameId(memberData(leader)?.memberId, group.leader);
  return replicate(unmute(isLed ? world : elect(world, key, group, leader), key), key, nodes);
}

/** Lets members that started without a quorum begin serving. */
function unmute(world: EtcdWorld, key: string): EtcdWorld {
  const mute = worldNodes(world).filter((node) => node.isMute === true && memberData(node)?.group === key);
  return withNodes(
    world,
    mute.map(({ isMute: _isMute, ...node }) => node),
  );
}

/** Makes `winner` the leader, and records lost writes if its log is behind. */
function elect(world: EtcdWorld, key: string, group: RaftGroup, winner: EtcdWorldNode): EtcdWorld {
  const revision = revisionOf(winner);
  const leader = memberData(winner)?.memberId;
  const elected = changeGroup(world, key, { leader, term: group.term + 1, revision, heard: [] });
  if (revision >= group.revision) return elected;
  const text = `${winner.name} was elected at revision ${revision}, but revision ${group.revision} had been acknowledged`;
  return addHarm(elected, "writes-lost", winner.name, text);
}

function replicate(world: EtcdWorld, key: string, nodes: readonly EtcdWorldNode[]): EtcdWorld {
  const group = world.groups[key];
  if (group === undefined) return world;
  const quick = nodes.filter((node) => node.disk !== "slow" && isVoter(group, node)).length;
  const changed: EtcdWorldNode[] = [];
  let members = group.members;
  for (const { name } of nodes) {
    const node = worldNode(world, name);
    const data = memberData(node);
    if (data === undefined) continue;
    const entry = members.find((member) => isSameId(member.id, data.memberId));
    if (entry !== undefined && (entry.name !== node.memberName || entry.clientUrls.length === 0)) {
      // A member that starts publishes its name and its client URL.
      const published = { ...entry, name: node.memberName, clientUrls: [node.clientUrl] };
      members = members.map((member) => (member === entry ? published : member));
    }
    const isLate = node.disk === "slow" && quick >= votesNeeded(group) && !isSameId(data.memberId, group.leader);
    // A slow member never moves backward, so it lags only after a write.
    const own = Math.min(data.revision, group.revision);
    const revision = isLate ? Math.max(own, group.revision - 1) : group.revision;
    if (data.revision !== revision || data.term !== group.term)
      changed.push(withMemberData(node, { revision, term: group.term }));
  }
  let next = withNodes(world, changed);
  const heard = nodes.flatMap((node) => memberData(node)?.memberId ?? []).filter((id) => !group.heard.includes(id));
  if (members !== group.members) next = changeGroup(next, key, { members });
  if (heard.length > 0) next = changeGroup(next, key, { heard: [...group.heard, ...heard].sort() });
  return shareList(raiseAlarm(next, key, nodes), key, nodes);
}

/** Raises NOSPACE, as a member whose database exceeds its quota does at the next write. */
function raiseAlarm(world: EtcdWorld, key: string, nodes: readonly EtcdWorldNode[]): EtcdWorld {
  const group = world.groups[key];
  if (group === undefined || !group.isFull || group.alarms.length > 0) return world;
  const fragmented = group.fragmented.filter((name) => memberData(worldNode(world, name))?.group === key);
  const isFull = group.compactRevision === 0 || fragmented.length > 0;
  if (!isFull) return changeGroup(world, key, { isFull: false, fragmented: [] });
  const full = nodes.find((node) => group.compactRevision === 0 || fragmented.includes(node.name));
  const memberId = full === undefined ? undefined : memberData(full)?.memberId;
  return memberId === undefined ? world : changeGroup(world, key, { alarms: [{ memberId, alarm: "NOSPACE" }] });
}

function shareList(world: EtcdWorld, key: string, nodes: readonly EtcdWorldNode[]): EtcdWorld {
  const listed = world.groups[key]?.members ?? [];
  const behind = nodes.map(({ name }) => worldNode(world, name)).filter((node) => memberData(node)?.listed !== listed);
  return withNodes(
    world,
    behind.map((node) => withMemberData(node, { listed })),
  );
}

/** Replaces several nodes while copying the world only once. This saves time, because every client write changes all members. */
function withNodes(world: EtcdWorld, changed: readonly EtcdWorldNode[]): EtcdWorld {
  if (changed.length === 0) return world;
  const nodes = { ...world.nodes };
  for (const node of changed) nodes[node.name] = node;
  return { ...world, nodes };
}

/**
 * Simulates one client write in each raft group that can serve it. A group can serve a write if it has a quorum, and an API server runs
 * on one of the quorum's nodes. Acknowledged writes must survive. The write makes the idle copies of the data stale: backups, snapshots
 * and the data of members outside the quorum. The write is skipped if all these copies are stale already.
 */
export function writeOnce(world: EtcdWorld): EtcdWorld {
  const served = Object.keys(world.groups).filter((key) => {
    const group = world.groups[key];
    if (group === undefined || group.alarms.some((alarm) => alarm.alarm === "NOSPACE")) return false;
    const nodes = quorumNodes(world, key);
    return nodes.some((node) => node.isWriterRunning) && hasIdleCopy(world, key, group.revision, nodes);
  });
  if (served.length === 0) return world;
  const written = served.reduce(
    (next, key) => changeGroup(next, key, { revision: (next.groups[key]?.revision ?? 0) + 1 }),
    world,
  );
  return runConsensus(written);
}

/** Checks whether an up-to-date copy of the data exists that would miss the next write. */
function hasIdleCopy(world: EtcdWorld, key: string, revision: number, serving: readonly EtcdWorldNode[]): boolean {
  if (world.backups.some((backup) => backup.revision === revision)) return true;
  return worldNodes(world).some((node) => {
    if (node.snapshots.some((snapshot) => snapshot.group === key && snapshot.revision === revision)) return true;
    const data = memberData(node);
    return data?.group === key && data.revision === revision && !serving.some((other) => other.name === node.name);
  });
}

function revisionOf(node: EtcdWorldNode): number {
  return memberData(node)?.revision ?? 0;
}
