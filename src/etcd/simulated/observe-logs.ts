// Simulates what the probe reads from a member's write-ahead log and server log.

import type { EtcdObservation } from "../observation";
import { type EtcdWorld, type EtcdWorldNode, type MemberData, memberData, worldNodes } from "../world/etcd-world";
import { isUp } from "../world/raft";

/** Returns the raft index. An election and a membership change each add an entry but no revision, so a member that missed one has a lower index. */
export function raftIndexOf(world: EtcdWorld, data: MemberData): number {
  const current = world.groups[data.group]?.members ?? [];
  const isCurrent =
    data.listed.length === current.length &&
    data.listed.every((own) => current.some(({ id, isLearner }) => id === own.id && isLearner === own.isLearner));
  return data.revision + data.term + (isCurrent ? 2 : 1);
}

export function loggedMembersOf(
  world: EtcdWorld,
  { data }: EtcdWorldNode,
): Pick<EtcdObservation, "loggedMembers" | "loggedIndex"> {
  if (data.kind !== "present" || data.lacksWalHeader) return {};
  const loggedMembers = data.listed.map(({ id, peerUrls, isLearner }) => ({
    id,
    peerUrls,
    ...(isLearner ? { isLearner } : {}),
  }));
  return { loggedMembers, loggedIndex: raftIndexOf(world, data) };
}

/**
 * Returns the exit message, or the warnings that a member without quorum logs about its dead peers. Timestamps are local and have
 * no time zone, as in etcd 3.4. Source: etcd etcdserver/api/rafthttp/probing_status.go.
 */
export function logTailOf(world: EtcdWorld, node: EtcdWorldNode): string[] {
  if (node.exit !== undefined) return [node.exit];
  const data = memberData(node);
  if (!isUp(node) || data === undefined || world.groups[data.group]?.leader !== undefined) return [];
  const localSeconds = world.timeSeconds + 60 * (node.utcOffsetMinutes ?? 0);
  const time = new Date(localSeconds * 1000).toISOString().replace("T", " ").slice(0, 19);
  const running = worldNodes(world)
    .filter(isUp)
    .map((peer) => memberData(peer)?.memberId);
  return data.listed
    .filter(({ id }) => !running.includes(id))
    .map(({ id }) => `${time} W | rafthttp: health check for peer ${id} could not connect: connection refused`);
}
