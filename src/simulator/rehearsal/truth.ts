// The truth about a simulated cluster, which no probe sees: which cluster is the one that was declared, who votes, what is
// out of order. The checkers and the oracle judge by it.

import type { EtcdDeclaration } from "../../etcd/declaration";
import { isSameId } from "../../etcd/member-id";
import { isRetired } from "../../etcd/retired";
import {
  type EtcdWorld,
  type EtcdWorldNode,
  isLetIn,
  memberData,
  type RaftGroup,
  twinOf,
  votesNeeded,
  worldNodes,
} from "../../etcd/world/etcd-world";
import { areConnected, hasQuorum, isUp, votingNodes } from "../../etcd/world/raft";

/** What is declared of a cluster, and known of it from before. */
export interface DeclaredCluster {
  readonly etcd: EtcdDeclaration;
  /** Opt-in: several members are down, repair them one after the other. */
  readonly repairSeveral: boolean;
  /** Recorded floor of the revision; undefined before the first run. */
  readonly lastRevision: number | undefined;
}

/** The key of the true cluster: a rebuilt one once the old one is lost, else the one that was there before any began empty. */
export function trueGroup(world: EtcdWorld): string {
  const keys = Object.keys(world.groups);
  const adopted = keys.find((key) => world.groups[key]?.origin === "adopted");
  const held = new Set(worldNodes(world).map((node) => memberData(node)?.group));
  const rebuilt = keys.find((key) => world.groups[key]?.origin === "restored" && held.has(key));
  if (rebuilt !== undefined && (hasQuorum(world, rebuilt) || adopted === undefined || !hasQuorum(world, adopted)))
    return rebuilt;
  return adopted ?? keys[0] ?? "";
}

export function trueCluster(world: EtcdWorld): RaftGroup | undefined {
  return world.groups[trueGroup(world)];
}

export function isQuorate(world: EtcdWorld): boolean {
  return hasQuorum(world, trueGroup(world));
}

/** Does somebody hold writes that the true cluster has lost? Nobody but a human can choose between them. */
export function hasNewerElsewhere(world: EtcdWorld): boolean {
  const key = trueGroup(world);
  const revision = trueCluster(world)?.revision ?? 0;
  return worldNodes(world).some((node) => {
    const data = memberData(node);
    return data?.group === key && data.revision > revision;
  });
}

/** Nodes whose member votes in the true cluster. */
export function trueVoters(world: EtcdWorld): readonly EtcdWorldNode[] {
  const names = new Set(votingNodes(world, trueGroup(world)));
  return worldNodes(world).filter(({ name }) => names.has(name));
}

/** Nodes whose member votes in the true cluster and is sound: its files are there and its data is that of the others. */
export function soundVoters(world: EtcdWorld): readonly string[] {
  const voting = trueVoters(world);
  // Data is bad only beside data that is right: nobody can tell by itself.
  const isComparable = voting.some((node) => memberData(node)?.isCorrupt !== true);
  return voting
    .filter((node) => node.held === undefined && !(isComparable && memberData(node)?.isCorrupt === true))
    .map((node) => node.name);
}

/** Can it be seen that a node's data is bad: it votes beside more of those whose data is right? */
export function isFoundCorrupt(world: EtcdWorld, node: EtcdWorldNode): boolean {
  const voting = trueVoters(world);
  const corrupt = voting.filter((voter) => memberData(voter)?.isCorrupt === true);
  return corrupt.some(({ name }) => name === node.name) && corrupt.length * 2 < voting.length;
}

export function isOutOfReach(node: EtcdWorldNode): boolean {
  return node.power === "off" || node.link === "down";
}

/** Is a part of what is said of a node another's, or not there? */
export function isDistorted({ leadsTo, late, slow }: EtcdWorldNode): boolean {
  return leadsTo !== undefined || late !== undefined || slow !== undefined;
}

/** Declared members that are down: out of reach, or no healthy voter. A retired node and a machine that has yet to join are no members. */
export function downNodes({ etcd }: DeclaredCluster, world: EtcdWorld): readonly string[] {
  const sound = soundVoters(world);
  const isNew = (node: EtcdWorldNode) =>
    entryOfNode(world, node) === undefined && (memberData(node) === undefined || isOutOfReach(node));
  return worldNodes(world)
    .filter((node) => !isRetired(etcd, node.name) && !isNew(node))
    .filter((node) => isOutOfReach(node) || !sound.includes(node.name) || node.tools !== "good")
    .map((node) => node.name);
}

/** The entry of a node in the true cluster's member list. */
export function entryOfNode(world: EtcdWorld, node: EtcdWorldNode) {
  const members = trueCluster(world)?.members ?? [];
  const id = memberData(node)?.memberId;
  return (
    members.find((member) => isSameId(member.id, id)) ??
    members.find((member) => member.peerUrls.includes(node.peerUrl))
  );
}

/** Nodes that hold whole data of the true cluster as one of its voters. */
export function wholeVoters(world: EtcdWorld): readonly EtcdWorldNode[] {
  const key = trueGroup(world);
  const group = world.groups[key];
  return worldNodes(world).filter((node) => {
    const data = memberData(node);
    if (data?.group !== key || data.isCorrupt || node.held !== undefined || twinOf(world, node)) return false;
    return group?.members.some((member) => !member.isLearner && isSameId(member.id, data.memberId)) ?? false;
  });
}

/** Could the true cluster have a quorum again if everything that only has to run were running? */
export function canStandAgain(world: EtcdWorld): boolean {
  const group = trueCluster(world);
  if (group === undefined) return false;
  const whole = wholeVoters(world).filter(
    (node) => !node.quarantined.some((id) => isSameId(id, memberData(node)?.memberId)),
  );
  return whole.length >= votesNeeded(group);
}

export function isCutOff(world: EtcdWorld, node: EtcdWorldNode): boolean {
  return worldNodes(world).some((peer) => isUp(peer) && !areConnected(world, node, peer) && isLetIn(peer));
}
