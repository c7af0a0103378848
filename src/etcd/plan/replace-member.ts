// Replaces one broken member while the quorum stands: stop, remove, archive, (member directory), add, start, promote.
// Each piece is planned only while the observation says that it is still to be done, so that a crash between any two
// effects leaves a state from which the next plan goes on.

import type { AssessedMember } from "../assessment";
import type { MemberId } from "../member-id";
import { initialCluster, isStartedAs } from "../membership";
import { answered, type EtcdObservation } from "../observation";
import {
  canRun,
  etcdOf,
  hasNeverJoined,
  healthyVoters,
  isBlank,
  isOwnData,
  keptMembers,
  type Planning,
  type QuorumPlanning,
  runnerOf,
  settingsOf,
} from "../planning";
import type { EtcdStep } from "../steps";
import { addMember } from "../steps/add-member";
import { archiveData } from "../steps/archive-data";
import { makeMemberDirectory } from "../steps/make-member-directory";
import { moveLeader } from "../steps/move-leader";
import { pauseMember } from "../steps/pause-member";
import { promoteMember } from "../steps/promote-member";
import { quarantineData } from "../steps/quarantine-data";
import { removeMember } from "../steps/remove-member";
import { startInQuorum } from "../steps/start-member";
import { stopMember } from "../steps/stop-member";
import { waitForMember } from "../steps/wait-for-member";
import { hasLearners } from "../version";
import { installationBlocker, silentBlocker, undeclaredBlocker } from "./add-blockers";
import { groundBlocker, lapsedBlocker, leaderBlocker, startBlocker } from "./ground";
import { isRefused } from "./member-blockers";
import { act, blocker, nothing, type PlanPart, refuse } from "./plan-part";
import { preserveFirst } from "./preserve";
import { roomBlocker, successorBlocker } from "./room";

/** A member that is to be replaced, what is seen of it, and the node on which its successor is announced. */
interface Replaced {
  readonly member: AssessedMember;
  readonly etcd: EtcdObservation;
  readonly survivor: string;
}

/** undefined: nothing is seen of it, or there is nobody to announce its successor. */
function asReplaced(planning: Planning, member: AssessedMember): Replaced | undefined {
  const etcd = etcdOf(planning, member.node);
  const [survivor] = healthyVoters(planning, member.node);
  return etcd === undefined || survivor === undefined ? undefined : { member, etcd, survivor: survivor.node };
}

/** Plans the replacement of a member whose data cannot be trusted or is gone. */
export function replaceMember(planning: QuorumPlanning, member: AssessedMember): PlanPart {
  const replaced = asReplaced(planning, member);
  if (replaced === undefined) return noSurvivor(member);
  const { node, entry } = member;
  const { etcd, survivor } = replaced;
  const silent = silentVoters(planning, member);
  const isAnnounced = entry?.name === "" && hasNeverJoined(etcd);
  const learners = isAnnounced ? [] : otherMembers(planning, member).filter((other) => other.entry?.isLearner === true);
  const stuck = [...silent, ...learners].filter((other) => isStuck(planning, other));
  const mayCome = isAnnounced && canRun(etcd);
  const hindered =
    installationBlocker(planning, member) ??
    groundBlocker(planning, node) ??
    leaderBlocker(planning, node) ??
    silentBlocker(member, stuck) ??
    (mayCome ? undefined : successorBlocker(planning, member)) ??
    (isAnnounced ? undefined : undeclaredBlocker(planning, member));
  if (hindered !== undefined) return refuse(hindered);
  if (mayCome && isJoining(planning, replaced)) return act(arrive(planning, replaced, entry.isLearner, entry.id));
  const reason = `${node} may join only with the membership that this plan gives it`;
  return preserveFirst(planning, node, [
    ...(isAnnounced ? [] : takeOut(planning, replaced)),
    ...(mayCome ? [stopMember(planning, node, reason)] : []),
    ...makeRoom(planning, node, joinsEmpty),
    ...(isAnnounced ? [] : clearTheWay(planning, silent)),
    ...(isAnnounced ? [] : [addMember(planning, survivor, node, planning.quorum.version)]),
    ...bringIn(planning, replaced, isAnnounced),
  ]);
}

/** Marks the data that a member still holds as the member it was, unless it is marked already. */
export function quarantineOwnData(planning: QuorumPlanning, member: AssessedMember): readonly EtcdStep[] {
  const { node, entry, state } = member;
  const etcd = etcdOf(planning, node);
  if (etcd === undefined || entry === undefined || etcd.data.isQuarantined) return [];
  if (!isOwnData(etcd, planning.quorum, member)) return [];
  return [quarantineData(planning, node, entry.id, `its data is not to be used again: ${state}`)];
}

/**
 * Other voters that do not answer. etcd adds nobody, not even a learner, while a listed voter is not connected.
 * Source: etcd server/etcdserver/server.go mayAddMember, isConnectedFullySince.
 */
function silentVoters(planning: Planning, member: AssessedMember): readonly AssessedMember[] {
  return otherMembers(planning, member).filter((other) => other.entry?.isLearner === false && !other.isCounted);
}

/** Returns the other declared members. A retired one that is in the way has been removed by then. */
function otherMembers(planning: Planning, member: AssessedMember): readonly AssessedMember[] {
  return keptMembers(planning).filter(({ node }) => node !== member.node);
}

/** Is this a silent voter that can neither be started nor be replaced? */
function isStuck(planning: Planning, silent: AssessedMember): boolean {
  return (
    isRefused(silent.state) ||
    roomBlocker(planning, silent) !== undefined ||
    (!onlyHasToRun(silent) && groundBlocker(planning, silent.node) !== undefined) ||
    successorBlocker(planning, silent) !== undefined
  );
}

/** Takes those out that are to be replaced anyway. Those that only have to be started are started before. */
function clearTheWay(planning: QuorumPlanning, silent: readonly AssessedMember[]): readonly EtcdStep[] {
  return silent.flatMap((other) => {
    const replaced = onlyHasToRun(other) ? undefined : asReplaced(planning, other);
    return replaced === undefined ? [] : takeOut(planning, replaced);
  });
}

function onlyHasToRun({ state }: AssessedMember): boolean {
  return state === "stopped" || state === "starting";
}

/** Starts a member whose data is its own, and waits for it. */
export function startOwnMember(planning: QuorumPlanning, { node, entry }: AssessedMember, reason: string): PlanPart {
  const unready = startBlocker(planning, node);
  if (unready !== undefined) return refuse(unready);
  const [survivor] = healthyVoters(planning, node);
  const isLearner = entry?.isLearner === true;
  return act([
    startInQuorum(planning, node, undefined, reason),
    waitForMember(planning, node, !isLearner, `${node} has to answer before anything else is done`),
    ...(isLearner && survivor !== undefined ? [promoteMember(planning, survivor.node, node, entry.id)] : []),
  ]);
}

/** Makes a learner that answers a voter, once it is in step with its leader. */
export function finishLearner(planning: QuorumPlanning, member: AssessedMember): PlanPart {
  const { node, entry } = member;
  const [survivor] = healthyVoters(planning, node);
  if (survivor === undefined) return noSurvivor(member);
  const indexOn = (one: string) => answered(etcdOf(planning, one)?.status)?.raftIndex;
  const ahead = Math.max(0, ...planning.quorum.nodes.flatMap((one) => indexOn(one) ?? []));
  // Source: etcd server readyPercentThreshold, 0.9 of the leader's index.
  const isReady = (indexOn(node) ?? -1) >= 0.9 * ahead;
  const wait = waitForMember(planning, node, false, `${node} is still catching up as a learner`);
  const promote = promoteMember(planning, survivor.node, node, entry?.id);
  return act(isReady ? [promote] : [wait, promote]);
}

/** Stops a member that is to be replaced, and hands its leadership over first. */
function stopForGood(planning: QuorumPlanning, { member, etcd }: Replaced): readonly EtcdStep[] {
  if (!canRun(etcd)) return [];
  const handed = member.isCounted && member.isLeader ? handOver(planning, member) : undefined;
  return [
    // Stopped, it would look like a member that only has to be started.
    ...quarantineOwnData(planning, member),
    ...(handed === undefined ? [] : [...holdBack(planning, member, etcd), handed]),
    stopMember(planning, member.node, `${member.node} is to be replaced: ${member.state}`),
  ];
}

/** Hands leadership to the first healthy follower, one whom others can connect to if there is one; undefined when there is none. */
export function handOver(planning: Planning, leader: AssessedMember): EtcdStep | undefined {
  const heirs = healthyVoters(planning, leader.node);
  const heir = heirs.find(({ node }) => lapsedBlocker(planning, node) === undefined) ?? heirs[0];
  return heir?.entry && moveLeader(planning, leader.node, heir.node, heir.entry.id);
}

/** A leader without its files must not come back with nothing while it is seen whether the others agree without it. */
function holdBack(planning: Planning, { node, state }: AssessedMember, etcd: EtcdObservation): readonly EtcdStep[] {
  const isPausable = runnerOf(planning).canPause && !etcd.service.isPaused;
  if (state !== "wiped-running" || !isPausable) return [];
  const reason = `${node} leads without its files: should it end now, it must not vote again with nothing`;
  return [pauseMember(planning, node, reason)];
}

/** Stop, then out of the membership, so that nothing waits for its vote while its data is moved. */
function takeOut(planning: QuorumPlanning, replaced: Replaced): readonly EtcdStep[] {
  const { name, entry } = replaced.member;
  const reason = `${name} cannot come back as the member it was, and a dead member blocks every other change`;
  return [
    ...stopForGood(planning, replaced),
    ...(entry === undefined ? [] : [removeMember(planning, replaced.survivor, entry, reason)]),
  ];
}

/**
 * Stops members of no cluster but their own, and, while somebody is to join, those that come up only to end. Such a one answers
 * whoever joins with a member list that is not this cluster's, so that the join fails.
 * Source: etcd server/etcdserver/cluster_util.go getClusterFromRemotePeers: the first answer is taken.
 */
export function stopForks(planning: QuorumPlanning): PlanPart {
  const isJoining = planning.quorum.members.some((entry) => entry.name === "");
  const isInTheWay = ({ state, isCounted }: AssessedMember) =>
    !isCounted && (state === "forked" || (isJoining && (state === "stale" || state === "crash-looping")));
  const inTheWay = keptMembers(planning).filter(isInTheWay);
  return act(inTheWay.flatMap((member) => replaceable(planning, member).flatMap((one) => stopForGood(planning, one))));
}

/** The member, where somebody new could take its place. */
function replaceable(planning: Planning, member: AssessedMember): readonly Replaced[] {
  const replaced = asReplaced(planning, member);
  const hindered = roomBlocker(planning, member) ?? groundBlocker(planning, member.node);
  return replaced === undefined || hindered !== undefined ? [] : [replaced];
}

/**
 * Moves the data of members that were taken out aside, before another one is taken out: with fewer than half of the declared
 * members left on the list, nobody else may hold data that would make the cluster doubtful.
 */
export function clearUnlisted(planning: QuorumPlanning): PlanPart {
  const unlisted = keptMembers(planning).filter(({ entry, state }) => entry === undefined && !isRefused(state));
  const parts = unlisted
    .flatMap((member) => replaceable(planning, member))
    .filter(({ etcd }) => !isBlank(etcd))
    .map((replaced) => {
      const { node } = replaced.member;
      return preserveFirst(planning, node, [...takeOut(planning, replaced), ...makeRoom(planning, node, joinsEmpty)]);
    });
  return { steps: parts.flatMap((part) => part.steps), blockers: parts.flatMap((part) => part.blockers) };
}

const joinsEmpty = "a member joins with an empty data directory; the old data is kept";

/** Leaves a data directory as a member needs it that joins. `reason`: why old data is moved aside. */
export function makeRoom(planning: Planning, node: string, reason: string): readonly EtcdStep[] {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined) return [];
  const isMissing = runnerOf(planning).joinsByMemberDirectory && etcd.data.state !== "member-directory-only";
  return [
    ...(isBlank(etcd) ? [] : [archiveData(planning, node, reason)]),
    ...(isMissing ? [makeMemberDirectory(planning, node)] : []),
  ];
}

function bringIn(planning: QuorumPlanning, replaced: Replaced, isAnnounced: boolean): readonly EtcdStep[] {
  const { node, entry } = replaced.member;
  const reason = `${settingsOf(planning, node).name} joins the existing cluster`;
  // Announced as what it is listed as; a member still to be added becomes a learner where there are learners.
  const isLearner = isAnnounced ? entry?.isLearner === true : hasLearners(planning.quorum.version);
  return [
    startInQuorum(planning, node, isAnnounced ? undefined : entry?.id, reason),
    ...arrive(planning, replaced, isLearner, isAnnounced ? entry?.id : undefined),
  ];
}

function arrive(
  planning: Planning,
  { member: { node }, survivor }: Replaced,
  isLearner: boolean,
  memberId: MemberId | undefined,
): readonly EtcdStep[] {
  const wait = waitForMember(planning, node, !isLearner, `${node} has to answer before anything else is done`);
  return isLearner ? [wait, promoteMember(planning, survivor, node, memberId)] : [wait];
}

/** It was started with exactly this membership a moment ago, and has not written its first file. */
function isJoining(planning: QuorumPlanning, { member, etcd: { service, definition } }: Replaced): boolean {
  const members = initialCluster(planning.quorum.members, settingsOf(planning, member.node));
  const isFailing = service.state === "failed" || (service.restarts ?? 0) > 2;
  return !isFailing && isStartedAs(definition, members);
}

function noSurvivor({ node, state }: AssessedMember): PlanPart {
  if (state === "voting") return nothing;
  const what = `${node} cannot be replaced: no other healthy voter is there to do it from`;
  return refuse(blocker("etcd-quorum-would-be-lost", node, what, "bring another voter back first"));
}
