// What has to become of a state when nothing more goes wrong: restored, or refused for one of these reasons. Read off the
// truth of the world, not off what the planner sees.

import { majorityOf } from "../../core/majority";
import { roomForDatabase } from "../../etcd/database-size";
import type { EtcdBlockerReason } from "../../etcd/etcd-plan";
import { isRetired, withRetiredMembers } from "../../etcd/retired";
import { hasLearners, isAtLeast } from "../../etcd/version";
import { databaseBytes, freeBytesAbove, freeBytesOn, isDiskFull } from "../../etcd/world/disk-space";
import { type EtcdWorld, memberData, worldNodes } from "../../etcd/world/etcd-world";
import {
  canStandAgain,
  type DeclaredCluster,
  downNodes,
  hasNewerElsewhere,
  isCutOff,
  isDistorted,
  isOutOfReach,
  isQuorate,
  soundVoters,
  trueCluster,
  trueGroup,
  trueVoters,
} from "./truth";

/** What a refusal of this state names one of; empty: it can be brought back whole by what is declared, and must be. */
export function reasonsGivenBy(subject: DeclaredCluster, world: EtcdWorld): readonly EtcdBlockerReason[] {
  const reasons = new Set<EtcdBlockerReason>();
  const nodes = worldNodes(world);
  const away = nodes.filter(isOutOfReach);
  const blind = nodes.filter((node) => !isOutOfReach(node) && node.tools !== "good");
  const barred = nodes.filter((node) => !isOutOfReach(node) && node.certificates !== "good");
  const cut = nodes.filter((node) => !isOutOfReach(node) && isCutOff(world, node));
  const full = nodes.filter(isDiskFull);
  const cramped = nodes.filter(
    (node) => Math.min(freeBytesOn(node), freeBytesAbove(node)) < roomForDatabase(databaseBytes.usual),
  );
  const distorted = nodes.filter(isDistorted);
  // What runs on a machine that nobody has declared is neither seen nor started.
  const isMoved = nodes.some(({ name }) => !Object.hasOwn(withRetiredMembers(subject.etcd).members, name));
  const isHindered =
    isMoved || away.length + blind.length + barred.length + cut.length + full.length + distorted.length > 0;
  // Only a person knows which of the two machines is meant.
  if (isMoved) add(reasons, "etcd-member-moved", "etcd-member-undeclared", "etcd-quorum-lost", "etcd-forked");
  if (away.length > 0) reasons.add("etcd-node-unreachable");
  if (blind.some(({ tools }) => tools !== "hanging")) reasons.add("etcd-tool-failure");
  if (nodes.some(({ tools, late, slow }) => tools === "hanging" || (late ?? slow) !== undefined))
    reasons.add("etcd-timeout");
  // Members that started without reaching each other answer no request.
  if (cut.length > 0 && nodes.some(({ isMute }) => isMute === true)) reasons.add("etcd-timeout");
  // It keeps its data, and etcd adds no member while it is silent.
  if (nodes.some(({ startError, isRunning }) => startError !== undefined && !isRunning))
    add(reasons, "etcd-start-failed", "etcd-voter-silent");
  if (barred.length > 0) reasons.add("etcd-certificates");
  if (cut.length > 0) add(reasons, "etcd-member-isolated", "etcd-voter-silent");
  if (isHindered) add(reasons, "etcd-unknown", "etcd-voter-silent", "etcd-quorum-would-be-lost", "etcd-member-unknown");
  if (full.length > 0) reasons.add("etcd-disk-full");
  // Its place can take no new member; and nobody else is added while it is silent.
  if (nodes.some((node) => node.ground !== undefined)) add(reasons, "etcd-node-unready", "etcd-voter-silent");
  if (nodes.some(({ leadsTo }) => leadsTo !== undefined)) reasons.add("etcd-endpoint-misrouted");
  // A copy of the database is put on no disk that it would fill: no snapshot beside a voter, no successor of a member.
  const isSource = (name: string) => !cramped.some((node) => node.name === name);
  const sound = soundVoters(world);
  if (cramped.some(({ name }) => !sound.includes(name))) add(reasons, "etcd-disk-full", "etcd-voter-silent");
  // The last retired member's snapshot has to be on a member that stays.
  const kept = sound.filter((name) => !isRetired(subject.etcd, name));
  if (cramped.length > 0 && !kept.some(isSource)) reasons.add("etcd-no-snapshot");
  // A retired node that cannot be reached is taken to be gone, with its vote.
  if (away.some(({ name }) => isRetired(subject.etcd, name))) reasons.add("etcd-quorum-lost");
  if (cramped.length > 0 && trueCluster(world)?.isFull === true) reasons.add("etcd-disk-full");
  // While an empty cluster serves and the true one cannot be counted, a human has to say which is which.
  // The same when the true one lists no majority of those who are declared.
  const isDoubtful = !isQuorate(world) || isHindered || !listsMajority(subject, world);
  // The same when data that nobody can read may be that of the others.
  const isUnread = nodes.some((node) => node.data.kind === "damaged") && !listsMajority(subject, world);
  if ((hasFork(world) && isDoubtful) || isUnread || hasNewerElsewhere(world)) {
    add(reasons, "etcd-forked", "etcd-unknown", "etcd-revision-went-back");
    if (subject.etcd.restore !== undefined) add(reasons, "etcd-restore-source", "etcd-restore-node");
  }
  // With a part of a look late nobody knows what a declared member holds that is on no list.
  if (distorted.length > 0 && !listsMajority(subject, world)) reasons.add("etcd-forked");
  // Writes that a fault took from a cluster that goes on without them are a human's to give up.
  if ((trueCluster(world)?.revision ?? 0) < (subject.lastRevision ?? 0))
    add(reasons, "etcd-forked", "etcd-unknown", "etcd-revision-went-back");
  // A restore that cannot be made now says what it wants for.
  if (isHindered && subject.etcd.restore !== undefined)
    add(reasons, "etcd-restore-source", "etcd-restore-node", "etcd-restore-tool", "etcd-quorum-lost");
  const down = downNodes(subject, world);
  // One that lists few of the declared members and does not run cannot be told from one that began by itself.
  // Where nobody tells how many they are, all who are declared count.
  if (!isQuorate(world) && (!listsMajority(subject, world) || isUncounted(subject, world)))
    add(reasons, "etcd-quorum-lost", "etcd-restore-source");
  if (isQuorate(world)) {
    // With no sound voter there is nobody to bring another in from.
    if (soundVoters(world).length === 0) reasons.add("etcd-quorum-would-be-lost");
    const isRebuilt = trueCluster(world)?.origin === "restored";
    // Nobody can tell that one of which not all is seen is no second one.
    const doubted = new Set([...down, ...distorted.map(({ name }) => name)]);
    if (doubted.size > 1 && !subject.repairSeveral && !isRebuilt) reasons.add("several-nodes-down");
    if (isCorruptUndecided(world)) add(reasons, "etcd-corrupt-no-majority");
    const isGrowthBarred = !hasLearners(world.version) && soundVoters(world).length < 3 && down.length > 0;
    if (isGrowthBarred) add(reasons, "etcd-growth-needs-learners", "etcd-quorum-would-be-lost");
  } else if (!canStandAgain(world) || isHindered) {
    // A rebuilt cluster that is lost in its turn needs a new name: the old one's token would bring the first one back.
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

/** Are those that vote and are sound no majority of those that vote? */
function isCorruptUndecided(world: EtcdWorld): boolean {
  const voting = trueVoters(world);
  const corrupt = voting.filter((node) => memberData(node)?.isCorrupt === true).length;
  return corrupt > 0 && corrupt * 2 >= voting.length;
}

/** Does a node serve a cluster that began empty beside the true one? */
function hasFork(world: EtcdWorld): boolean {
  return worldNodes(world).some((node) => world.groups[memberData(node)?.group ?? ""]?.origin === "began-empty");
}

/**
 * Does nobody show the member list, and fewer hold their data than a majority of those who are declared? From 3.5 on there is
 * no list without a quorum. Source: etcd CHANGELOG-3.5 (linearizable member list).
 */
function isUncounted({ etcd }: DeclaredCluster, world: EtcdWorld): boolean {
  const isListed = !isAtLeast(world.version, [3, 5, 0]) && worldNodes(world).some((node) => node.isRunning);
  const whole = worldNodes(world).filter((node) => memberData(node)?.group === trueGroup(world)).length;
  return !isListed && whole < majorityOf(Object.keys(etcd.members).length);
}

function listsMajority({ etcd }: DeclaredCluster, world: EtcdWorld): boolean {
  const urls = Object.values(etcd.members).map((member) => member.peerUrl);
  const listed = urls.filter((url) => trueCluster(world)?.members.some(({ peerUrls }) => peerUrls.includes(url)));
  return listed.length >= majorityOf(urls.length);
}

function add(reasons: Set<EtcdBlockerReason>, ...more: readonly EtcdBlockerReason[]): void {
  for (const reason of more) reasons.add(reason);
}
