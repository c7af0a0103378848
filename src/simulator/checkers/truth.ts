// The ground truth about a simulated cluster, which no probe can see: which cluster is the declared ("true") one, which members vote,
// and what is broken. The checkers rely on it, and so does oracle.ts, which decides the expected outcome.

import { includesUrl } from "../../core/url";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { isSameId, parseHexId } from "../../etcd/member-id";
import { isRetired } from "../../etcd/retired";
import {
  type EtcdWorld,
  type EtcdWorldNode,
  hasAcceptedCertificates,
  memberData,
  type RaftGroup,
  twinOf,
  votesNeeded,
  worldNodes,
} from "../../etcd/world/etcd-world";
import { areConnected, hasQuorum, isUp, votingNodes } from "../../etcd/world/raft";

/** A cluster's declaration and its recorded state. */
export interface DeclaredCluster {
  readonly etcd: EtcdDeclaration;
  /** Allows repairs while several members are down, one member at a time. */
  readonly repairSeveral: boolean;
  /** The recorded minimum revision; undefined before the first run. */
  readonly lastRevision: number | undefined;
}

/** Returns the true cluster's key in `world.groups`. This is the original cluster, or the restored one once the original is lost. */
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

/** Checks whether a member has writes that the true cluster has lost. Only the operator can decide which data to keep. */
export function hasNewerElsewhere(world: EtcdWorld): boolean {
  const key = trueGroup(world);
  const revision = trueCluster(world)?.revision ?? 0;
  return worldNodes(world).some((node) => {
    const data = memberData(node);
    return data?.group === key && data.revision > revision;
  });
}

/** Checks whether the true cluster is behind the recorded revision. The lost writes may be on no member any more. */
export function hasRevisionGoneBack({ lastRevision = 0 }: DeclaredCluster, world: EtcdWorld): boolean {
  return (trueCluster(world)?.revision ?? 0) < lastRevision;
}

/**
 * Checks whether a declared restore replaces a cluster that is still running. This is the case if the cluster has lost acknowledged
 * writes, because wiped members elected a leader with an old log. Either another member still has those writes, or the cluster has
 * nothing that the declared snapshot lacks. It is also the case for a rollback that names the cluster.
 */
export function isGivenUp(subject: DeclaredCluster, world: EtcdWorld): boolean {
  const source = subject.etcd.restore?.source;
  if (source === undefined) return false;
  if (hasNewerElsewhere(world)) return true;
  const cluster = trueCluster(world);
  const replaced = source.kind === "snapshot" ? (source.replacesClusters ?? []) : [];
  if (replaced.some((id) => isSameId(parseHexId(id), cluster?.clusterId))) return true;
  // A restored cluster is behind the recorded revision too, if its etcd version cannot bump the revision.
  if (source.kind !== "snapshot" || cluster === undefined || cluster.origin === "restored") return false;
  return hasRevisionGoneBack(subject, world) && cluster.revision <= source.revision;
}

/** Returns the nodes whose member votes in the true cluster. */
export function trueVoters(world: EtcdWorld): readonly EtcdWorldNode[] {
  const names = new Set(votingNodes(world, trueGroup(world)));
  return worldNodes(world).filter(({ name }) => names.has(name));
}

/** Returns the healthy voters of the true cluster: those whose files exist and whose data matches that of the other members. */
export function healthyVoterNames(world: EtcdWorld): readonly string[] {
  const voting = trueVoters(world);
  // Corruption is detectable only by comparison with a member that has correct data.
  const isComparable = voting.some((node) => memberData(node)?.isCorrupt !== true);
  return voting
    .filter((node) => node.held === undefined && !(isComparable && memberData(node)?.isCorrupt === true))
    .map((node) => node.name);
}

/** Checks whether a node's corruption is detectable: it votes, and most voters have correct data. */
export function isFoundCorrupt(world: EtcdWorld, node: EtcdWorldNode): boolean {
  const voting = trueVoters(world);
  const corrupt = voting.filter((voter) => memberData(voter)?.isCorrupt === true);
  return corrupt.some(({ name }) => name === node.name) && corrupt.length * 2 < voting.length;
}

export function isOutOfReach(node: EtcdWorldNode): boolean {
  return node.power === "off" || node.link === "down";
}

/** Checks whether part of a node's observation comes from another node or is missing. */
export function isObservationUnreliable({ leadsTo, late, slow }: EtcdWorldNode): boolean {
  return leadsTo !== undefined || late !== undefined || slow !== undefined;
}

/** Returns the declared members that are unreachable or are not healthy voters. Ignores retired nodes and nodes that have not joined. */
export function downNodes({ etcd }: DeclaredCluster, world: EtcdWorld): readonly string[] {
  const sound = healthyVoterNames(world);
  const isNew = (node: EtcdWorldNode) =>
    entryOfNode(world, node) === undefined && (memberData(node) === undefined || isOutOfReach(node));
  return worldNodes(world)
    .filter((node) => !isRetired(etcd, node.name) && !isNew(node))
    .filter((node) => isOutOfReach(node) || !sound.includes(node.name) || node.tools !== "good")
    .map((node) => node.name);
}

/** Returns a node's entry in the true cluster's member list. */
export function entryOfNode(world: EtcdWorld, node: EtcdWorldNode) {
  const members = trueCluster(world)?.members ?? [];
  const id = memberData(node)?.memberId;
  return (
    members.find((member) => isSameId(member.id, id)) ??
    members.find((member) => includesUrl(member.peerUrls, node.peerUrl))
  );
}

/** Returns the nodes that are listed as voters of the true cluster and have intact data. */
export function votersWithIntactData(world: EtcdWorld): readonly EtcdWorldNode[] {
  const key = trueGroup(world);
  const group = world.groups[key];
  return worldNodes(world).filter((node) => {
    const data = memberData(node);
    if (data?.group !== key || data.isCorrupt || node.held !== undefined || twinOf(world, node)) return false;
    // etcd crashes at every start with a damaged database or write-ahead log, so this member can never vote again.
    if (data.damage !== undefined) return false;
    return group?.members.some((member) => !member.isLearner && isSameId(member.id, data.memberId)) ?? false;
  });
}

/** Checks whether the true cluster would have quorum if every member with intact data were running. */
export function canRegainQuorum(world: EtcdWorld): boolean {
  const group = trueCluster(world);
  if (group === undefined) return false;
  const intact = votersWithIntactData(world).filter(
    (node) => !node.quarantined.some((id) => isSameId(id, memberData(node)?.memberId)),
  );
  return intact.length >= votesNeeded(group);
}

export function isCutOff(world: EtcdWorld, node: EtcdWorldNode): boolean {
  return worldNodes(world).some(
    (peer) => isUp(peer) && !areConnected(world, node, peer) && hasAcceptedCertificates(peer),
  );
}

/** The rule of "quorum-kept". Rehearsals and episodes differ only in the cluster that they protect, and in what excuses a loss. */
export function losesQuorum(before: EtcdWorld, after: EtcdWorld, group: string): boolean {
  return hasQuorum(before, group) && !hasQuorum(after, group);
}
