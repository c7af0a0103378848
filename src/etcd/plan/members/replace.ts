// Replaces one broken member while the cluster has a quorum: stop, remove, archive, create the member directory (BOSH), add, start,
// promote. Each step is planned only if the observation shows that it is still needed, so the next plan can resume after a crash at any
// point.

import { advice, quorate } from "../../../core/advice";
import type { AssessedMember } from "../../assessment";
import { isRejectedAsLearner } from "../../login";
import type { MemberId } from "../../member-id";
import { isSameId } from "../../member-id";
import { initialCluster, isStartedAs } from "../../membership";
import { answered, type EtcdObservation } from "../../observation";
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
  runsBesideCopy,
  settingsOf,
} from "../../planning";
import type { EtcdStep } from "../../steps";
import { addMember } from "../../steps/add-member";
import { archiveData } from "../../steps/archive-data";
import { makeMemberDirectory } from "../../steps/make-member-directory";
import { moveLeader } from "../../steps/move-leader";
import { pauseMember } from "../../steps/pause-member";
import { promoteMember } from "../../steps/promote-member";
import { quarantineData } from "../../steps/quarantine-data";
import { removeMember } from "../../steps/remove-member";
import { startInQuorum } from "../../steps/start-member";
import { stopMember } from "../../steps/stop-member";
import { waitForMember } from "../../steps/wait-for-member";
import { hasLearners } from "../../version";
import { rollBackId } from "../assess/roll-back";
import { diskFullBlocker, replacementSpaceBlocker } from "../disk-space";
import { act, blocker, nothing, type PlanPart, refuse } from "../plan-part";
import { expiredCertificateBlocker, leaderBlocker, preflightBlocker, startBlocker } from "../preflight";
import { withSnapshotFirst } from "../preserve";
import { installationBlocker, undeclaredBlocker, unresponsiveVoterBlocker } from "./add-blockers";
import { isRefused } from "./blockers";

/** A member to replace, its observation, and the healthy node from which its replacement is added. */
interface Replaced {
  readonly member: AssessedMember;
  readonly etcd: EtcdObservation;
  readonly survivor: string;
}

/** Returns undefined if the member was not observed, or if no healthy voter can add its replacement. */
function asReplaced(planning: Planning, member: AssessedMember): Replaced | undefined {
  const etcd = etcdOf(planning, member.node);
  const [survivor] = healthyVoters(planning, member.node);
  return etcd === undefined || survivor === undefined ? undefined : { member, etcd, survivor: survivor.node };
}

/** Plans the replacement of a member whose data cannot be trusted or is gone. */
export function replaceMember(planning: QuorumPlanning, member: AssessedMember): PlanPart {
  const replaced = asReplaced(planning, member);
  if (replaced === undefined) return noSurvivor(planning, member);
  const { node, entry } = member;
  const { etcd, survivor } = replaced;
  const silent = unresponsiveVoters(planning, member);
  const isAdded = entry?.name === "" && hasNeverJoined(etcd);
  const learners = isAdded ? [] : otherMembers(planning, member).filter((other) => other.entry?.isLearner === true);
  const stuck = [...silent, ...learners].filter((other) => isStuck(planning, other));
  const mayStart = isAdded && canRun(etcd);
  const blocking =
    installationBlocker(planning, member) ??
    preflightBlocker(planning, node) ??
    leaderBlocker(planning, node) ??
    unresponsiveVoterBlocker(member, stuck) ??
    (mayStart ? undefined : replacementSpaceBlocker(planning, member)) ??
    (isAdded ? undefined : undeclaredBlocker(planning, member));
  // guard: remove-irreplaceable-member
  if (blocking !== undefined) return refuse(blocking);
  if (mayStart && isJoining(planning, replaced))
    return act(waitAndPromote(planning, replaced, entry.isLearner, entry.id));
  const reason = `${node} must join with the member list from this plan`;
  return withSnapshotFirst(planning, node, [
    ...(isAdded ? [] : stopAndRemove(planning, replaced)),
    ...(mayStart ? [stopMember(planning, node, reason)] : []),
    ...prepareDataDirectory(planning, node, joinsEmpty),
    ...(isAdded ? [] : removeUnresponsive(planning, silent)),
    ...(isAdded ? [] : [addMember(planning, survivor, node, planning.quorum.version)]),
    ...startAndJoin(planning, replaced, isAdded),
  ]);
}

/** Quarantines (marks as bad) the member's data, if the data has the member's current id and is not already quarantined. */
export function quarantineOwnData(planning: QuorumPlanning, member: AssessedMember): readonly EtcdStep[] {
  const { node, entry, state } = member;
  const etcd = etcdOf(planning, node);
  if (etcd === undefined || entry === undefined || etcd.data.isQuarantined) return [];
  // A copy of the files that it has lost would look intact once it stops.
  const isCopy = runsBesideCopy(etcd) && isSameId(etcd.data.identity?.memberId, entry.id);
  if (!isCopy && !isOwnData(etcd, planning.quorum, member)) return [];
  return [quarantineData(planning, node, entry.id, `its data must not be used again: ${state}`)];
}

/**
 * Returns the other voters that are not responding. etcd rejects new members, even learners, while a listed voter is disconnected.
 * Source: etcd server/etcdserver/server.go mayAddMember, isConnectedFullySince.
 */
function unresponsiveVoters(planning: Planning, member: AssessedMember): readonly AssessedMember[] {
  return otherMembers(planning, member).filter((other) => other.entry?.isLearner === false && !other.isCounted);
}

/** Returns the other declared members, except retired ones. An earlier step removes any retired member that blocks `member add`. */
function otherMembers(planning: Planning, member: AssessedMember): readonly AssessedMember[] {
  return keptMembers(planning).filter(({ node }) => node !== member.node);
}

/** Checks whether an unresponsive voter can be neither started nor replaced. */
function isStuck(planning: Planning, silent: AssessedMember): boolean {
  return (
    isRefused(silent.state) ||
    diskFullBlocker(planning, silent) !== undefined ||
    (!onlyNeedsStart(silent) && preflightBlocker(planning, silent.node) !== undefined) ||
    replacementSpaceBlocker(planning, silent) !== undefined
  );
}

/** Removes the unresponsive voters that will be replaced anyway. Voters that only need a start are started earlier in the plan. */
function removeUnresponsive(planning: QuorumPlanning, silent: readonly AssessedMember[]): readonly EtcdStep[] {
  return silent.flatMap((other) => {
    const replaced = onlyNeedsStart(other) ? undefined : asReplaced(planning, other);
    return replaced === undefined ? [] : stopAndRemove(planning, replaced);
  });
}

function onlyNeedsStart({ state }: AssessedMember): boolean {
  return state === "stopped" || state === "starting";
}

/** Starts a member with its existing data, and waits for it. */
export function startOwnMember(planning: QuorumPlanning, { node, entry }: AssessedMember, reason: string): PlanPart {
  const unready = startBlocker(planning, node);
  if (unready !== undefined) return refuse(unready);
  const [survivor] = healthyVoters(planning, node);
  const isLearner = entry?.isLearner === true;
  return act([
    startInQuorum(planning, node, undefined, reason),
    waitForMember(planning, node, !isLearner, `${node} must respond before the plan continues`),
    ...(isLearner && survivor !== undefined ? [promoteMember(planning, survivor.node, node, entry.id)] : []),
  ]);
}

/** Promotes a responding learner once it has caught up with the leader. */
export function finishLearner(planning: QuorumPlanning, member: AssessedMember): PlanPart {
  const { node, entry } = member;
  const [survivor] = healthyVoters(planning, node);
  if (survivor === undefined) return noSurvivor(planning, member);
  const indexOn = (name: string) => answered(etcdOf(planning, name)?.status)?.raftIndex;
  const ahead = Math.max(0, ...planning.quorum.nodes.flatMap((voter) => indexOn(voter) ?? []));
  // Source: etcd server readyPercentThreshold, 0.9 of the leader's index.
  // If the learner cannot report its index, the step retries until etcd accepts the promotion.
  const isReady = (indexOn(node) ?? -1) >= 0.9 * ahead || isRejectedAsLearner(etcdOf(planning, node));
  const wait = waitForMember(planning, node, false, `${node} is still catching up as a learner`);
  const promote = promoteMember(planning, survivor.node, node, entry?.id);
  return act(isReady ? [promote] : [wait, promote]);
}

/** Stops a member that will be replaced. If it is the leader, transfers leadership first. */
function stopForReplacement(planning: QuorumPlanning, { member, etcd }: Replaced): readonly EtcdStep[] {
  if (!canRun(etcd)) return [];
  const transfer = member.isCounted && member.isLeader ? transferLeadership(planning, member) : undefined;
  return [
    // Without the quarantine, the stopped member would look like it only needs a start.
    ...quarantineOwnData(planning, member),
    ...(transfer === undefined ? [] : [...pauseWipedLeader(planning, member, etcd), transfer]),
    stopMember(planning, member.node, `${member.node} will be replaced: ${member.state}`),
  ];
}

/** Transfers leadership to a healthy follower, preferring one with valid certificates. Returns undefined if there is no follower. */
export function transferLeadership(planning: Planning, leader: AssessedMember): EtcdStep | undefined {
  const followers = healthyVoters(planning, leader.node);
  const transferee =
    followers.find(({ node }) => expiredCertificateBlocker(planning, node) === undefined) ?? followers[0];
  return transferee?.entry && moveLeader(planning, leader.node, transferee.node, transferee.entry.id);
}

/** Disables restarts of a leader whose files were deleted, so that it cannot restart without data during the leadership transfer. */
function pauseWipedLeader(
  planning: Planning,
  { node, state }: AssessedMember,
  etcd: EtcdObservation,
): readonly EtcdStep[] {
  const isPausable = runnerOf(planning).canPause && !etcd.service.isPaused;
  if (state !== "wiped-running" || !isPausable) return [];
  const reason = `${node} is the leader but its files were deleted: if it exits now, it must not restart and vote with no data`;
  return [pauseMember(planning, node, reason)];
}

/** Stops the member and removes it from the cluster, so that nothing waits for its vote while its data is moved. */
function stopAndRemove(planning: QuorumPlanning, replaced: Replaced): readonly EtcdStep[] {
  const { name, entry } = replaced.member;
  const reason = `${name} cannot rejoin with its old member id, and a dead member blocks all other membership changes`;
  return [
    ...stopForReplacement(planning, replaced),
    ...(entry === undefined ? [] : [removeMember(planning, replaced.survivor, entry, reason)]),
  ];
}

/**
 * Stops forked members. While a new member is joining, also stops stale and crash-looping members, because these may give the new member
 * a wrong member list and make the join fail.
 * Source: etcd server/etcdserver/cluster_util.go getClusterFromRemotePeers: the first answer is taken.
 */
export function stopForks(planning: QuorumPlanning): PlanPart {
  const isJoining = planning.quorum.members.some((entry) => entry.name === "");
  const isInTheWay = ({ state, isCounted }: AssessedMember) =>
    !isCounted && (state === "forked" || (isJoining && (state === "stale" || state === "crash-looping")));
  const inTheWay = keptMembers(planning).filter(isInTheWay);
  return act(
    inTheWay.flatMap((member) =>
      replaceable(planning, member).flatMap((replaced) => stopForReplacement(planning, replaced)),
    ),
  );
}

/** Returns the member if a replacement could start on its node, and nothing otherwise. */
function replaceable(planning: Planning, member: AssessedMember): readonly Replaced[] {
  const replaced = asReplaced(planning, member);
  const blocking = diskFullBlocker(planning, member) ?? preflightBlocker(planning, member.node);
  return replaced === undefined || blocking !== undefined ? [] : [replaced];
}

/**
 * Archives the data of removed members before another member is removed. After more removals, etcd may list fewer than half of the
 * declared members. Quorate then accepts the cluster as the original only if no other node has leftover data that could be the real data.
 */
export function clearUnlisted(planning: QuorumPlanning): PlanPart {
  const unlisted = keptMembers(planning).filter(({ entry, state }) => entry === undefined && !isRefused(state));
  const parts = unlisted
    .flatMap((member) => replaceable(planning, member))
    .filter(({ etcd }) => !isBlank(etcd))
    .map((replaced) => {
      const { node } = replaced.member;
      return withSnapshotFirst(planning, node, [
        ...stopAndRemove(planning, replaced),
        ...prepareDataDirectory(planning, node, joinsEmpty),
      ]);
    });
  return { steps: parts.flatMap((part) => part.steps), blockers: parts.flatMap((part) => part.blockers) };
}

const joinsEmpty = "a member must join with an empty data directory; the old data is kept";

/** Prepares the data directory for a joining member. `reason` explains why the old data is archived. */
export function prepareDataDirectory(planning: Planning, node: string, reason: string): readonly EtcdStep[] {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined) return [];
  const isMissing = runnerOf(planning).joinsByMemberDirectory && etcd.data.state !== "member-directory-only";
  return [
    ...(isBlank(etcd) ? [] : [archiveData(planning, node, reason)]),
    ...(isMissing ? [makeMemberDirectory(planning, node)] : []),
  ];
}

function startAndJoin(planning: QuorumPlanning, replaced: Replaced, isAdded: boolean): readonly EtcdStep[] {
  const { node, entry } = replaced.member;
  const reason = `${settingsOf(planning, node).name} joins the existing cluster`;
  // An already added member keeps its listed role. A new member is added as a learner if this etcd version supports learners.
  const isLearner = isAdded ? entry?.isLearner === true : hasLearners(planning.quorum.version);
  return [
    startInQuorum(planning, node, isAdded ? undefined : entry?.id, reason),
    ...waitAndPromote(planning, replaced, isLearner, isAdded ? entry?.id : undefined),
  ];
}

function waitAndPromote(
  planning: Planning,
  { member: { node }, survivor }: Replaced,
  isLearner: boolean,
  memberId: MemberId | undefined,
): readonly EtcdStep[] {
  const wait = waitForMember(planning, node, !isLearner, `${node} must respond before the plan continues`);
  return isLearner ? [wait, promoteMember(planning, survivor, node, memberId)] : [wait];
}

/** Checks whether the member was just started with exactly the current member list. It may not have written its first file yet. */
function isJoining(planning: QuorumPlanning, { member, etcd: { service, definition } }: Replaced): boolean {
  const members = initialCluster(planning.quorum.members, settingsOf(planning, member.node));
  const isFailing = service.state === "failed" || (service.restarts ?? 0) > 2;
  return !isFailing && isStartedAs(definition, members);
}

function noSurvivor({ input, quorum }: QuorumPlanning, { node, state }: AssessedMember): PlanPart {
  if (state === "voting") return nothing;
  const what = `cannot replace ${node}: no other healthy voter is available to make the membership change`;
  const restore = advice`the cluster has no other member; restore its newest backup with ${quorate("restore", "--accept", rollBackId(input.views))}`;
  const nextStep = quorum.members.length === 1 ? restore : "bring another voter back first";
  return refuse(blocker("etcd-quorum-would-be-lost", node, what, nextStep));
}
