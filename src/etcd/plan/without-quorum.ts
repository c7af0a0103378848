// Plans the recovery of a cluster without a quorum: run a declared restore, start the members that have data, or refuse and give advice.

import type { AssessedMember, EtcdClusterState } from "../assessment";
import type { EtcdRestore } from "../declaration";
import { openedRestore } from "../declaration";
import { type EtcdBlocker, type EtcdPlan, isAboutIdentity } from "../etcd-plan";
import { declaredCluster } from "../membership";
import { isStartable } from "../observation";
import { etcdOf, hasNeverJoined, type Planning } from "../planning";
import { startMember } from "../steps/start-member";
import { stopMember } from "../steps/stop-member";
import { waitForMember } from "../steps/wait-for-member";
import { isRestoreLeftOver } from "./assess/cluster-identity";
import { findForeignCluster } from "./assess/foreign-cluster";
import { minimumRevisionOf } from "./assess/minimum-revision";
import { diskFullBlocker } from "./disk-space";
import { deadAddressBlockers, memberBlockers } from "./members/blockers";
import { findReturningNode, returnToDeclaredData } from "./members/return-to-data";
import { retiredForkBlockers } from "./members/uncounted-retired";
import { type PlanPart, refuse } from "./plan-part";
import { memberListBlocker, startBlocker } from "./preflight";
import { restoreQuorum } from "./restore";
import { blockersOnceStopped, onceStopped } from "./restore/foresee";
import { findUncountedCluster } from "./restore/fork-advice";
import { isRestoredData, restoreGoal } from "./restore/goal";
import {
  countMissingVoters,
  foreignDiskBlocker,
  forkBlocker,
  lostBlocker,
  unknownBlockers,
} from "./restore/quorum-blockers";
import { hasFailed, isUnread, servingSources } from "./restore/sources";

type LostQuorum = Extract<EtcdClusterState, { readonly kind: "quorum-lost" }>;

/** The plan for the members. If `isRestoring` is true, its steps restore the cluster and the API servers must stay down. */
export interface MembersPlan extends PlanPart {
  readonly isRestoring?: boolean;
}

/** Plans the recovery of a cluster without a quorum. */
export function planWithoutQuorum(planning: Planning): MembersPlan {
  const { clusterState } = planning.assessment;
  const restore = openedRestore(planning.input.etcd);
  const mayReturn = restore === undefined || isRestoreLeftOver(planning.input.etcd, planning.input.history);
  const wayBack = mayReturn ? returnToDeclaredData(planning) : [];
  if (wayBack.length > 0) return { steps: wayBack, blockers: [], isRestoring: true };
  switch (clusterState.kind) {
    case "quorum-lost":
      return planLost(planning, clusterState);
    case "forked": {
      const part = planRestoreOverServing(planning, restore) ?? refuse(forkBlocker(planning));
      // The declared cluster may have a quorum, but its votes cannot be counted until its misrouted and retired members can be queried.
      const unqueried =
        part.steps.length > 0 ? [] : [...memberBlockers(planning, ["misrouted"]), ...retiredForkBlockers(planning)];
      return { ...part, blockers: [...unqueried, ...part.blockers] };
    }
    case "unknown": {
      const { reason } = clusterState;
      const restored = reason === "revision-went-back" ? planRestoreOverServing(planning, restore) : undefined;
      const members = reason === "no-recorded-revision" ? [] : memberBlockers(planning, uncounted);
      const unqueried = reason === "votes-not-countable" ? deadAddressBlockers(planning) : [];
      return restored ?? refuse(...unknownBlockers(planning, reason), ...members, ...unqueried);
    }
    default:
      return refuse(...memberBlockers(planning));
  }
}

/** Returns the cluster that the plan must leave alone, with the blocker that says why. */
export function refuseForeign(planning: Planning, blockers: readonly EtcdBlocker[]): EtcdPlan["foreign"] {
  const { etcd, history } = planning.input;
  const foreign = findForeignCluster(planning.input);
  if (foreign === undefined) return undefined;
  const reported = blockers.find(isAboutIdentity);
  if (reported !== undefined) return { ...foreign, refusal: reported, returningNode: findReturningNode(planning) };
  const restore = openedRestore(etcd);
  if (restore !== undefined && !isRestoreLeftOver(etcd, history)) {
    // A restore whose source is accepted may still need certificates, files or a container runtime first.
    const refusal = restoreQuorum(planning, restore).blockers.find(isAboutIdentity);
    return refusal && { ...foreign, refusal };
  }
  const own = foreignDiskBlocker(planning, foreign);
  // A database that etcd rejects may be far behind its log. A rollback would lose the writes that a replay of the log recovers.
  const needsReplay =
    foreign.kind === "behind" && planning.assessment.members.some(({ state }) => state === "crash-looping");
  const hasOwnRemedy = (own.risks !== undefined && !needsReplay) || findUncountedCluster(planning) !== undefined;
  const lost = !hasOwnRemedy ? blockers.find(({ reason }) => reason === "etcd-quorum-lost") : undefined;
  return { ...foreign, refusal: lost ?? own };
}

/** States that keep a member's vote from being counted. Each state has its own blocker. */
const uncounted = ["unreachable", "moved", "certificates", "tool-failure"] as const;

function planRestore(planning: Planning, restore: EtcdRestore): MembersPlan {
  const part = restoreQuorum(planning, restore);
  if (part.steps.length === 0) return part;
  const later = blockersOnceStopped(planning, restoreGoal(planning, restore));
  return later.length > 0 ? refuse(...later) : { ...part, isRestoring: true };
}

/** Plans the declared restore, unless the restored cluster is already serving. A finished restore must not run again for a later fork. */
function planRestoreOverServing(planning: Planning, restore: EtcdRestore | undefined): MembersPlan | undefined {
  const isFinished = servingSources(planning).some(({ quorum }) => quorum.isRestored);
  if (restore === undefined || isFinished) return undefined;
  const part = planRestore(planning, restore);
  const isolated = part.steps.length > 0 ? isolatedMajority(planning, restore) : [];
  return isolated.length > 0 ? refuse(...isolated) : part;
}

/** Once the serving members are stopped, a majority that runs without a leader would hold up the restore. It only needs its network. */
function isolatedMajority(planning: Planning, restore: EtcdRestore): readonly EtcdBlocker[] {
  const serving = planning.settings
    .map(({ node }) => node)
    .filter((node) => etcdOf(planning, node)?.read.kind === "seen");
  const later = onceStopped(planning, serving);
  const { clusterState: state } = later.assessment;
  if (state.kind !== "quorum-lost" || !state.canBeStarted || !mustStartFirst(later, state, restore)) return [];
  const isolated = memberBlockers(later, ["isolated"]);
  // One member alone has no peer that a repaired network would bring back.
  return isolated.length >= Math.max(2, state.votesNeeded ?? Infinity) ? isolated : [];
}

/** The refusals of a restore that say nothing against its source. */
const nodeProblems: readonly EtcdBlocker["reason"][] = [
  "etcd-disk-full",
  "etcd-node-unready",
  "etcd-restore-node",
  "etcd-restore-tool",
  "etcd-no-snapshot",
  "etcd-tool-failure",
  "etcd-certificates",
];

function planLost(planning: Planning, state: LostQuorum): MembersPlan {
  const restore = openedRestore(planning.input.etcd);
  const { canBeStarted, wholeNodes = [], votesNeeded = 0 } = state;
  if (canBeStarted) {
    if (restore === undefined || mustStartFirst(planning, state, restore))
      return startIntactMembers(planning, wholeNodes);
    const restoring = planRestore(planning, restore);
    // If the members were stopped for this restore, starting them would undo that, and hide what the operator must fix on a node.
    const needsFix = restoring.blockers.some(({ reason }) => nodeProblems.includes(reason)) && hasVariants(planning);
    return restoring.steps.length > 0 || needsFix ? restoring : startIntactMembers(planning, wholeNodes);
  }
  if (restore !== undefined) return planRestore(planning, restore);
  const blockers = [lostBlocker(planning), ...memberBlockers(planning, ["unreachable", "moved"])];
  // Undeclared voters may be running. If so, a stopped member only needs a start, and a restore would fork the cluster.
  const missing = countMissingVoters(planning);
  const mayRejoin = missing > 0 && wholeNodes.length + missing >= votesNeeded;
  const starts = mayRejoin ? startIntactMembers(planning, wholeNodes).steps : [];
  return { steps: starts.filter(({ kind }) => kind !== "etcdWaitForMember"), blockers };
}

/** Checks whether an earlier run stored copies of members that disagree about the data. */
function hasVariants({ input }: Planning): boolean {
  return (input.history.variants?.length ?? 0) > 0;
}

/** Checks whether to start the members instead of running the declared restore. A restore could discard a working cluster or newer data. */
function mustStartFirst(
  planning: Planning,
  { wholeNodes = [], votesNeeded = 0 }: LostQuorum,
  restore: EtcdRestore,
): boolean {
  const { etcd, history } = planning.input;
  if (isRestoreLeftOver(etcd, history)) return true;
  const intact = wholeNodes.flatMap((node) => etcdOf(planning, node) ?? []);
  // If enough members are running, an election may be under way.
  const running = intact.filter((seen) => seen.status.kind === "seen" || (seen.service.hasProcess && !hasFailed(seen)));
  if (running.length >= votesNeeded) return true;
  // A member that was just started may have newer data. Wait for it to report its revision instead of stopping it to read its files.
  if (running.some(isUnread)) return true;
  // Without learner support, a restore covers all members at once. They may have accepted writes since, so start them instead.
  const goal = restoreGoal(planning, restore);
  if (intact.some((seen) => isRestoredData(seen, goal))) return goal.nodes.length > 1;
  const { source } = restore;
  if (source.kind === "survivor") return false;
  return source.revision < (minimumRevisionOf(etcd, history) ?? 0);
}

/** Starts the members with intact data. They form a quorum once they are running and connected. */
function startIntactMembers(planning: Planning, wholeNodes: readonly string[]): PlanPart {
  const members = declaredCluster(planning.settings);
  const { token } = planning.input.etcd;
  const { members: declared } = planning.assessment;
  const barred = declared.flatMap((member) => {
    const { node, state } = member;
    if (state === "stopped" && !wholeNodes.includes(node)) return [];
    const full = diskFullBlocker(planning, member);
    if (full !== undefined || state !== "stopped") return full ?? [];
    return startBlocker(planning, node) ?? memberListBlocker(planning, node) ?? [];
  });
  const free = declared.filter(({ node }) => wholeNodes.includes(node) && !barred.some(({ where }) => where === node));
  const held = (node: string) => etcdOf(planning, node)?.data.offline?.revision ?? 0;
  // Start the member with the newest data first. Otherwise two others could form a quorum without its latest writes.
  const stopped = free
    .filter(({ state }) => state === "stopped")
    .sort((a, b) => held(b.node) - held(a.node) || (a.node < b.node ? -1 : 1));
  // First stop the members that have lost their data but are still in the member list. Such a member would join as soon as an intact
  // member responds, and would then vote without the writes that it had acknowledged.
  const wiped = stopped.length === 0 ? [] : declared.filter((member) => wouldStartEmpty(planning, member));
  const awaited = free.find(({ state }) => ["stopped", "starting", "isolated"].includes(state));
  const steps = [
    ...wiped.map(({ node }) =>
      stopMember(planning, node, `${node} has lost its data: its vote could lose acknowledged writes`),
    ),
    ...stopped.map(({ node }) => {
      const reason = `${node} has its data but is not running; starting enough such members recovers the quorum`;
      return startMember(planning, node, members, token, reason);
    }),
    ...(awaited === undefined
      ? []
      : [waitForMember(planning, awaited.node, true, "the running members must connect to each other")]),
  ];
  // All members respond but have no leader. The wait allows for an election; if it times out, report them as isolated.
  const areCutOff = free.length > 1 && free.every(({ state }) => state === "isolated");
  const refusals = memberBlockers(planning, areCutOff ? [...uncounted, "isolated"] : uncounted);
  return { steps, blockers: [...barred, ...refusals] };
}

/** Checks whether the member would start, or is already starting, with its old id and no data. */
function wouldStartEmpty(planning: Planning, { node }: AssessedMember): boolean {
  const etcd = etcdOf(planning, node);
  // A member that responds has data, even if that data is not in the declared directory.
  if (etcd === undefined || etcd.status.kind === "seen" || !hasNeverJoined(etcd)) return false;
  return !etcd.service.isPaused && isStartable(etcd.definition);
}
