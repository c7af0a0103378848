// Plans the repair of a cluster that has a quorum: re-enable automatic restarts, free space, remove retired members that are down, repair
// or add members one at a time (the leader last), then remove retired members that still vote.

import { advice, quorate } from "../../core/advice";
import type { AssessedMember } from "../assessment";
import type { EtcdBlocker } from "../etcd-plan";
import { copyPath } from "../local-copy";
import { isSameId } from "../member-id";
import { addedMember, initialCluster, type Listed, peerUrlsOf } from "../membership";
import {
  etcdOf,
  healthyVoters,
  keptMembers,
  type Planning,
  type QuorumPlanning,
  runnerOf,
  runsBesideCopy,
  settingsOf,
} from "../planning";
import type { EtcdStep } from "../steps";
import { disarmAlarms } from "../steps/disarm-alarms";
import { resumeService } from "../steps/resume-service";
import { startInQuorum, startMember } from "../steps/start-member";
import { waitForMember } from "../steps/wait-for-member";
import { voteCountOf } from "../vote-count";
import { isDown } from "./assess/completeness";
import { missingHashes } from "./assess/hash-need";
import { type Chain, extendChain } from "./chain";
import { diskFullBlocker } from "./disk-space";
import { installationBlocker } from "./members/add-blockers";
import { isRefused, memberBlockers } from "./members/blockers";
import {
  clearUnlisted,
  finishLearner,
  quarantineOwnData,
  replaceMember,
  startOwnMember,
  stopForks,
  transferLeadership,
} from "./members/replace";
import { retireInactive, retireServing, unknownRetiredBlockers } from "./members/retire";
import { severalDown } from "./members/several-down";
import { correctPeerUrls, reportUndeclaredMembers } from "./members/tidy-membership";
import { act, blocker, firstNode, nothing, type PlanPart, refuse } from "./plan-part";
import { expiredCertificateBlocker, startBlocker } from "./preflight";
import { keepEndangeredData } from "./preserve";
import { planSpaceRepair } from "./quota";
import { copyAllVariants } from "./variants";

/** Plans the repair of a cluster that has a quorum. */
export function planWithQuorum(planning: QuorumPlanning): PlanPart {
  const { quorum } = planning;
  const members = keptMembers(planning);
  const resumed = resumePaused(planning);
  const refusals = refusedMembers(planning);
  const { isUndecided = false, isProvenEqual = false, corrupt = [] } = planning.assessment.hashes ?? {};
  const unhashed = missingHashes(planning);
  if (unhashed !== undefined) return refuse(unhashed);
  const held = severalDown(planning) ?? noMajority(planning);
  const copies = isUndecided ? copyAllVariants(planning) : [];
  if (held !== undefined)
    return { steps: [...resumed, ...copies, ...keepEndangeredData(planning)], blockers: [held, ...refusals] };
  const targets = members.filter((member) => !isRefused(member.state)).sort(byUrgency);
  const retiring = retireInactive(planning);
  // A retired member that is down and cannot be removed would make `member add` fail.
  const canAdd = retiring.every((part) => part.blockers.length === 0);
  const space = planSpaceRepair(planning);
  const parts = [
    space.now,
    stopForks(planning),
    clearUnlisted(planning),
    reportUndeclaredMembers(planning),
    correctPeerUrls(planning),
    ...members.filter(isJoiningUnseen).map(({ node }) => awaitLearner(planning, node)),
    // Starting a member only adds a vote, so starts go first. Corrupt data is quarantined (marked as bad) before any destructive step.
    ...targets.filter((member) => rank(member) === 0).map((member) => repairMember(planning, member)),
    quarantineCorrupt(planning, corrupt),
    relieveBadLeader(planning),
    ...retiring,
    ...targets.filter((member) => rank(member) > 0 && canAdd).map((member) => repairMember(planning, member)),
    rewriteDefinitions(planning),
    clearCorruptAlarm(planning, isProvenEqual),
    space.afterRestarts,
  ];
  const start: Chain = { steps: resumed, blockers: refusals, ballot: voteCountOf(quorum, planning.assessment.members) };
  const repaired = extendChain(planning, start, parts);
  const isFullyRepaired =
    repaired.blockers.length === 0 && members.every(({ node }) => repaired.ballot.voting.has(node));
  const { steps, blockers } = isFullyRepaired ? extendChain(planning, repaired, retireServing(planning)) : repaired;
  return { steps: exactMemberships(planning, steps), blockers: [...blockers, ...unknownRetiredBlockers(planning)] };
}

/** Returns the blockers for declared members. If etcd is not installed on a new machine, reports that instead of the member's state. */
function refusedMembers(planning: Planning): readonly EtcdBlocker[] {
  const blockers = memberBlockers(planning);
  return keptMembers(planning).flatMap((member) =>
    blockers.filter(({ where }) => where === member.node).map((own) => installationBlocker(planning, member) ?? own),
  );
}

/** Gives each start step the member list as it will be when the step runs, after the earlier removals and additions. */
function exactMemberships(planning: QuorumPlanning, chain: readonly EtcdStep[]): readonly EtcdStep[] {
  let list: readonly Listed[] = planning.quorum.members;
  return chain.map((step) => {
    if (step.kind === "etcdRemoveMember") list = list.filter((entry) => !isSameId(entry.id, step.memberId));
    if (step.kind === "etcdUpdatePeerUrl")
      list = list.map((entry) =>
        isSameId(entry.id, step.memberId) ? { ...entry, peerUrls: peerUrlsOf(step) } : entry,
      );
    if (step.kind === "etcdAddMember") list = [...list, addedMember(step.memberName, peerUrlsOf(step), step.isLearner)];
    if (step.kind !== "etcdStartMember") return step;
    const members = initialCluster(list, settingsOf(planning, step.node));
    return startMember(planning, step.node, members, step.token, step.reason);
  });
}

/** Checks whether a learner could not be queried. In its first seconds, a joining member may have no process yet. */
function isJoiningUnseen({ state, entry }: AssessedMember): boolean {
  return entry?.isLearner === true && ["timed-out", "tool-failure", "unknown"].includes(state);
}

/** Waits for a learner. etcd allows one learner at a time, so no other member can be added until it is promoted. */
function awaitLearner(planning: QuorumPlanning, node: string): PlanPart {
  return act([waitForMember(planning, node, false, `${node} is joining and could not be queried yet`)]);
}

/** Plans the repair of one member. */
function repairMember(planning: QuorumPlanning, member: AssessedMember): PlanPart {
  const { node, state, entry } = member;
  const drift = planning.input.definitionDrifts[node];
  const full = diskFullBlocker(planning, member);
  if (full !== undefined) return refuse(full);
  switch (state) {
    case "voting":
      return nothing;
    case "learning":
      return finishLearner(planning, member);
    case "stopped":
      return startOwnMember(
        planning,
        member,
        drift === undefined || (etcdOf(planning, node)?.service.restarts ?? 0) === 0
          ? `${node} has its data but is not running`
          : `${node} does not stay running, and ${drift}`,
      );
    case "starting":
      return act([waitForMember(planning, node, entry?.isLearner !== true, `${node} is starting`)]);
    case "crash-looping":
    case "wiped-running":
    case "behind":
    case "corrupt":
    case "forked":
    case "damaged":
    case "quarantined":
    case "empty":
    case "stale":
      return replaceMember(planning, member);
    // These members are left unchanged, and memberBlockers reports why.
    case "half-seen":
    case "misrouted":
    case "moved":
    case "isolated":
    case "certificates":
    case "start-failed":
    case "timed-out":
    case "tool-failure":
    case "unreachable":
    case "unknown":
      return nothing;
  }
}

/**
 * If several members are down, quarantines corrupt data before any destructive step. The quorum could be lost during the repair. Hashes
 * could then no longer be compared, and the corrupt data would look intact.
 */
function quarantineCorrupt(planning: QuorumPlanning, corrupt: readonly string[]): PlanPart {
  const down = keptMembers(planning).filter((member) => isDown(member, etcdOf(planning, member.node)));
  if (down.length < 2) return nothing;
  const known = down.filter(({ node }) => corrupt.includes(node));
  return act(known.flatMap((member) => quarantineOwnData(planning, member)));
}

/** Transfers leadership away from a leader with bad files before another member is replaced, because a new member copies those files. */
function relieveBadLeader(planning: QuorumPlanning): PlanPart {
  const { members } = planning.assessment;
  const hasBadFiles = ({ node, state }: AssessedMember) =>
    state === "corrupt" || state === "quarantined" || runsBesideCopy(etcdOf(planning, node));
  const leader = members.find((member) => member.isLeader && hasBadFiles(member));
  const hasOthers = members.some(
    (member) => member !== leader && member.state !== "voting" && !isRefused(member.state),
  );
  const step = leader !== undefined && hasOthers ? transferLeadership(planning, leader) : undefined;
  return step === undefined ? nothing : act([step]);
}

// Members that only need a start come first, because etcd rejects new members while a voter is down. Next come replacements in progress,
// and then members that do not vote, because replacing them cannot cost a vote. The other voters follow, and the leader comes last.
function byUrgency(a: AssessedMember, b: AssessedMember): number {
  return rank(a) - rank(b) || (a.node < b.node ? -1 : 1);
}

function rank(member: AssessedMember): number {
  if (["learning", "starting", "stopped"].includes(member.state)) return 0;
  if (member.entry?.name === "" || member.entry?.isLearner === true || member.state === "quarantined") return 1;
  if (!member.isCounted) return 2;
  return member.isLeader ? 4 : 3;
}

/** Re-enables automatic restarts for running members. An interrupted run may have left their unit masked or their job unmonitored. */
function resumePaused(planning: Planning): readonly EtcdStep[] {
  if (!runnerOf(planning).canPause) return [];
  return keptMembers(planning).flatMap((member) => {
    const etcd = etcdOf(planning, member.node);
    // Starting a stopped member also resumes it.
    if (member.state !== "voting" || etcd?.service.isPaused !== true) return [];
    const reason = `etcd on ${member.node} is running but would not be restarted if it exited (${etcd.service.detail || "paused"})`;
    return [resumeService(planning, member.node, reason)];
  });
}

// guard: repair-corrupt-without-majority
function noMajority(planning: Planning): EtcdBlocker | undefined {
  if (planning.assessment.hashes?.isUndecided !== true) return undefined;
  return blocker(
    "etcd-corrupt-no-majority",
    firstNode(planning),
    `${planning.assessment.clusterState.summary}: replacing any member could destroy the only correct data`,
    advice`run ${quorate("up")} to copy each member's data to ${copyPath(planning.input.history, "variant-*.db")}; find the correct copy, stop etcd on every member, then run ${quorate("restore", "--snapshot", "FILE")} with that file`,
  );
}

/** Restarts members whose definition has drifted, one at a time, and only if all members are healthy. */
function rewriteDefinitions(planning: QuorumPlanning): PlanPart {
  const { definitionDrifts } = planning.input;
  const healthy = healthyVoters(planning);
  const voters = healthy.filter(({ node }) => definitionDrifts[node] !== undefined);
  if (voters.length === 0 || planning.assessment.members.some(({ state }) => state !== "voting")) return nothing;
  // A member with an expired certificate votes over its open connections. Each restart of a peer closes one of these connections,
  // until the member loses its vote.
  const expired = healthy.flatMap(({ node }) => expiredCertificateBlocker(planning, node) ?? []);
  const why = "its peers are not restarted either, because they could not reconnect to it";
  if (expired.length > 0)
    return refuse(...expired.map((refusal) => ({ ...refusal, message: `${refusal.message}; ${why}` })));
  const barred = voters.flatMap(({ node }) => startBlocker(planning, node) ?? strayDataBlocker(planning, node) ?? []);
  const free = voters.filter(({ node }) => !barred.some(({ where }) => where === node));
  const steps = free.flatMap((voter) => [
    ...(voter.isLeader ? [transferLeadership(planning, voter) ?? []].flat() : []),
    startInQuorum(planning, voter.node, undefined, definitionDrifts[voter.node] ?? ""),
    waitForMember(planning, voter.node, true, `${voter.node} must vote again before the next member is changed`),
  ]);
  return { steps, blockers: barred };
}

/** Returns a blocker if a voter is not using the declared data directory. Restarted with that directory, it would have no data. */
function strayDataBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const service = etcdOf(planning, node)?.service;
  if (service === undefined || service.hasProcess || service.state === "unknown") return undefined;
  const { dataDirectory } = settingsOf(planning, node);
  return blocker(
    "etcd-node-unready",
    node,
    `cannot restart the member on ${node}: it votes, but no etcd process is using the declared data directory ${dataDirectory}`,
    "set etcd.dataDirectory to the directory that etcd is using, or move the data to the declared directory",
  );
}

function clearCorruptAlarm(planning: QuorumPlanning, isProvenEqual: boolean): PlanPart {
  const [first] = healthyVoters(planning);
  const isAlarmed = planning.quorum.alarms.some((alarm) => alarm.alarm === "CORRUPT");
  // While a member is still corrupt, the alarm keeps writes away from it.
  const isNeeded = planning.assessment.members.some((member) => member.state === "corrupt");
  if (!isAlarmed || isNeeded || first === undefined) return nothing;
  if (isProvenEqual) return act([disarmAlarms(planning, first.node, "all voters have the same data")]);
  const what = "cannot disarm the CORRUPT alarm: the voters' hashes could not be compared at the same revision";
  const next = advice`run ${quorate("preview")} again; the alarm blocks writes, so the revisions will converge`;
  return refuse({ ...blocker("etcd-corrupt-no-majority", first.node, what, next), nextActions: [{ kind: "retry" }] });
}
