// Decides the expected outcome for a state if no further fault occurs: either a full repair, or a refusal with a reason that the state
// justifies. The decision uses the true simulated state, not the planner's observations.

import { majorityOf } from "../../core/majority";
import { includesUrl } from "../../core/url";
import { diskSpaceForDatabase } from "../../etcd/database-size";
import { openedRestore } from "../../etcd/declaration";
import type { EtcdBlockerReason } from "../../etcd/etcd-plan";
import { isRetired, withRetiredMembers } from "../../etcd/retired";
import { hasLearners, isAtLeast } from "../../etcd/version";
import { databaseBytes, freeBytesOn, freeBytesOnParentDisk, isDiskFull } from "../../etcd/world/disk-space";
import { type EtcdWorld, memberData, worldNodes } from "../../etcd/world/etcd-world";
import {
  canRegainQuorum,
  type DeclaredCluster,
  downNodes,
  hasNewerElsewhere,
  hasRevisionGoneBack,
  healthyVoterNames,
  isCutOff,
  isGivenUp,
  isObservationUnreliable,
  isOutOfReach,
  isQuorate,
  trueCluster,
  trueGroup,
  trueVoters,
} from "./truth";

/** Returns the refusal reasons that this state justifies. If the list is empty, the cluster can and must be fully repaired. */
export function justifiedRefusals(subject: DeclaredCluster, world: EtcdWorld): readonly EtcdBlockerReason[] {
  const reasons = new Set<EtcdBlockerReason>();
  const nodes = worldNodes(world);
  const away = nodes.filter(isOutOfReach);
  const blind = nodes.filter((node) => !isOutOfReach(node) && node.tools !== "good");
  const barred = nodes.filter((node) => !isOutOfReach(node) && node.certificates !== "good");
  const cut = nodes.filter((node) => !isOutOfReach(node) && isCutOff(world, node));
  const full = nodes.filter(isDiskFull);
  const cramped = nodes.filter(
    (node) => Math.min(freeBytesOn(node), freeBytesOnParentDisk(node)) < diskSpaceForDatabase(databaseBytes.usual),
  );
  const distorted = nodes.filter(isObservationUnreliable);
  // Quorate neither observes nor starts a member on an undeclared machine.
  const isMoved = nodes.some(({ name }) => !Object.hasOwn(withRetiredMembers(subject.etcd).members, name));
  const isHindered =
    isMoved || away.length + blind.length + barred.length + cut.length + full.length + distorted.length > 0;
  // If a member was moved to another machine, only the operator knows which of the two machines is the intended one.
  if (isMoved) add(reasons, "etcd-member-moved", "etcd-member-undeclared", "etcd-quorum-lost", "etcd-forked");
  if (away.length > 0) reasons.add("etcd-node-unreachable");
  if (blind.some(({ tools }) => tools !== "hanging")) reasons.add("etcd-tool-failure");
  if (nodes.some(({ tools, late, slow }) => tools === "hanging" || (late ?? slow) !== undefined))
    reasons.add("etcd-timeout");
  // Members that started without reaching each other do not respond to any request.
  if (cut.length > 0 && nodes.some(({ isMute }) => isMute === true)) reasons.add("etcd-timeout");
  // A member that fails to start keeps its data, and etcd refuses to add members while it is down.
  if (nodes.some(({ startError, isRunning }) => startError !== undefined && !isRunning))
    add(reasons, "etcd-start-failed", "etcd-voter-silent");
  if (barred.length > 0) reasons.add("etcd-certificates");
  if (cut.length > 0) add(reasons, "etcd-member-isolated", "etcd-voter-silent");
  if (isHindered) add(reasons, "etcd-unknown", "etcd-voter-silent", "etcd-quorum-would-be-lost", "etcd-member-unknown");
  if (full.length > 0) reasons.add("etcd-disk-full");
  // A new member cannot start on this node, and no other member can be added while it is down.
  if (nodes.some((node) => node.ground !== undefined)) add(reasons, "etcd-node-unready", "etcd-voter-silent");
  if (nodes.some(({ leadsTo }) => leadsTo !== undefined)) reasons.add("etcd-endpoint-misrouted");
  // Quorate never writes a copy of the database (a snapshot or a new member's data) to a disk that it would fill.
  const isSource = (name: string) => !cramped.some((node) => node.name === name);
  const sound = healthyVoterNames(world);
  if (cramped.some(({ name }) => !sound.includes(name))) add(reasons, "etcd-disk-full", "etcd-voter-silent");
  // If corrupt members outnumber the others, a member with correct data is the one that differs, and its replacement needs space.
  if (cramped.length > 0 && hasCorruptMajority(world)) reasons.add("etcd-disk-full");
  // A restore over a serving cluster writes a copy of the database to the disks of healthy voters too.
  if (cramped.length > 0 && isGivenUp(subject, world)) reasons.add("etcd-disk-full");
  // Before the last retired member is removed, a snapshot must be stored on a member that stays.
  const kept = sound.filter((name) => !isRetired(subject.etcd, name));
  if (cramped.length > 0 && !kept.some(isSource)) reasons.add("etcd-no-snapshot");
  // An unreachable retired node counts as gone, and so does its vote.
  if (away.some(({ name }) => isRetired(subject.etcd, name))) reasons.add("etcd-quorum-lost");
  if (cramped.length > 0 && trueCluster(world)?.isFull === true) reasons.add("etcd-disk-full");
  // If an empty cluster is serving next to the true (original or restored) one, the operator may have to identify the true cluster. That
  // is necessary if the true cluster's votes cannot be counted, or if its member list lacks a majority of the declared members.
  const isDoubtful = !isQuorate(world) || isHindered || !listsMajority(subject, world);
  // The operator must also decide if a node has unreadable data that may belong to the cluster of the other members.
  const isUnread = nodes.some((node) => node.data.kind === "damaged") && !listsMajority(subject, world);
  if ((hasFork(world) && isDoubtful) || isUnread || hasNewerElsewhere(world)) {
    add(reasons, "etcd-forked", "etcd-unknown", "etcd-revision-went-back");
    if (subject.etcd.restore !== undefined) add(reasons, "etcd-restore-source", "etcd-restore-node");
  }
  // If part of an observation timed out, quorate cannot identify the data of a declared member that is missing from the member list.
  if (distorted.length > 0 && !listsMajority(subject, world)) reasons.add("etcd-forked");
  // If the cluster keeps running after a fault lost writes, only the operator may accept that loss.
  if (hasRevisionGoneBack(subject, world)) {
    add(reasons, "etcd-forked", "etcd-unknown", "etcd-revision-went-back");
    if (isSourceUnfit(subject, world)) add(reasons, "etcd-restore-source");
  }
  // If a declared restore cannot run yet, the refusal reports what the restore needs.
  if (isHindered && subject.etcd.restore !== undefined)
    add(reasons, "etcd-restore-source", "etcd-restore-node", "etcd-restore-tool", "etcd-quorum-lost");
  const down = downNodes(subject, world);
  // A stopped cluster that lists few of the declared members looks the same as a new cluster that one node created on its own.
  // If no member reports the cluster size, the size is taken to be the number of declared members.
  if (!isQuorate(world) && (!listsMajority(subject, world) || isUncounted(subject, world)))
    add(reasons, "etcd-quorum-lost", "etcd-restore-source");
  if (isQuorate(world)) {
    // Without a healthy voter, a new member has no source for its data.
    if (healthyVoterNames(world).length === 0) reasons.add("etcd-quorum-would-be-lost");
    const isRebuilt = trueCluster(world)?.origin === "restored";
    // A partly observed member may be a second failed member.
    const doubted = new Set([...down, ...distorted.map(({ name }) => name)]);
    if (doubted.size > 1 && !subject.repairSeveral && !isRebuilt) reasons.add("several-nodes-down");
    if (isCorruptUndecided(world)) add(reasons, "etcd-corrupt-no-majority");
    const isGrowthBarred = !hasLearners(world.version) && healthyVoterNames(world).length < 3 && down.length > 0;
    if (isGrowthBarred) add(reasons, "etcd-growth-needs-learners", "etcd-quorum-would-be-lost");
  } else if (!canRegainQuorum(world) || isHindered) {
    // If a restored cluster is lost too, the next restore needs a new name: the old token would revive the first restored cluster.
    if (trueCluster(world)?.origin === "restored") reasons.add("etcd-restore-used");
    if (subject.etcd.restore === undefined) {
      add(reasons, "etcd-quorum-lost");
    } else {
      add(reasons, "etcd-restore-source", "etcd-restore-node", "etcd-restore-tool", "etcd-quorum-lost");
      if (isHindered) add(reasons, "etcd-unknown");
    }
  }
  return [...reasons].sort();
}

/** Checks whether the declared restore cannot improve on a serving cluster: its source is one of the members, or an older snapshot. */
function isSourceUnfit({ etcd }: DeclaredCluster, world: EtcdWorld): boolean {
  const source = openedRestore(etcd)?.source;
  const cluster = trueCluster(world);
  if (source === undefined || cluster?.origin !== "adopted" || !isQuorate(world)) return false;
  return source.kind === "survivor" || source.revision < cluster.revision;
}

/** Checks whether corrupt members make up at least half of the voting members. */
function isCorruptUndecided(world: EtcdWorld): boolean {
  return corruptShare(world) >= 0.5;
}

/** Checks whether most of the voting members are corrupt, but not all. */
function hasCorruptMajority(world: EtcdWorld): boolean {
  const share = corruptShare(world);
  return share > 0.5 && share < 1;
}

function corruptShare(world: EtcdWorld): number {
  const voting = trueVoters(world);
  return voting.filter((node) => memberData(node)?.isCorrupt === true).length / Math.max(1, voting.length);
}

/** Checks whether any node belongs to a second cluster that started empty. */
function hasFork(world: EtcdWorld): boolean {
  return worldNodes(world).some((node) => world.groups[memberData(node)?.group ?? ""]?.origin === "began-empty");
}

/**
 * Checks whether two things are both true: no member can return the member list, and fewer than a majority of the declared members have
 * their data. Since 3.5, listing members requires quorum. Source: etcd CHANGELOG-3.5 (linearizable member list).
 */
function isUncounted({ etcd }: DeclaredCluster, world: EtcdWorld): boolean {
  const isListed = !isAtLeast(world.version, [3, 5, 0]) && worldNodes(world).some((node) => node.isRunning);
  const withData = worldNodes(world).filter((node) => memberData(node)?.group === trueGroup(world)).length;
  return !isListed && withData < majorityOf(Object.keys(etcd.members).length);
}

function listsMajority({ etcd }: DeclaredCluster, world: EtcdWorld): boolean {
  const urls = Object.values(etcd.members).map((member) => member.peerUrl);
  const listed = urls.filter((url) => trueCluster(world)?.members.some(({ peerUrls }) => includesUrl(peerUrls, url)));
  return listed.length >= majorityOf(urls.length);
}

function add(reasons: Set<EtcdBlockerReason>, ...more: readonly EtcdBlockerReason[]): void {
  for (const reason of more) reasons.add(reason);
}
