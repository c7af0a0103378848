// Builds the etcd plan from one observation of every node, without side effects. Only the first step runs; then all nodes are observed
// again and the plan is rebuilt.

import type { EtcdRestore } from "../declaration";
import { openedRestore } from "../declaration";
import type { EtcdBlocker, EtcdPlan } from "../etcd-plan";
import { mayRun } from "../observation";
import { type EtcdPlanInput, etcdOf, type Planning, planningOf, settingsOf } from "../planning";
import type { EtcdStep } from "../steps";
import { requireAccess } from "./access";
import { assessEtcd } from "./assess";
import { discardMisroutedAnswers } from "./assess/misrouting";
import { withRetiredVoters } from "./assess/retired-voters";
import { discardStaleCopies } from "./assess/stale-copies";
import { unsafeStartBlocker } from "./assess/unsafe-start";
import { driftsOf, notesOf } from "./findings";
import { withLastCopyRescue } from "./last-copy";
import { memberBlockers, replacementRisk, timeoutBlocker } from "./members/blockers";
import { withFailedStarts } from "./members/failed-starts";
import { pauseBlocker, planPauses } from "./members/pause-before-start";
import { awaitPendingRestarts } from "./members/pending-restarts";
import { type PlanPart, refuse } from "./plan-part";
import { expiredCertificateBlocker } from "./preflight";
import { restoreQuorum, restoreSteps } from "./restore";
import { withAcceptedRollBack } from "./restore/discarded-data";
import { restoreGoal } from "./restore/goal";
import { asChain } from "./step-condition";
import { requireRestoreTools, requireTools } from "./tools";
import { afterUpgradeSnapshot } from "./upgrade";
import { planWithQuorum } from "./with-quorum";
import { type MembersPlan, planWithoutQuorum, refuseForeign } from "./without-quorum";

/** Assesses the members, including the retired ones that still vote. */
export function assess(given: EtcdPlanInput): Planning {
  const merged = withRetiredVoters(given);
  // Ties between nodes are broken by name, whatever order the probes finished in.
  const views = [...merged.views].sort((a, b) => (a.node < b.node ? -1 : 1));
  const routed = { ...merged, views: discardMisroutedAnswers(merged.etcd, views) };
  const input = withAcceptedRollBack({ ...routed, views: discardStaleCopies(routed) });
  const assessment = assessEtcd(input.etcd, input.views, input.history, input.definitionDrifts, input.damagedIds);
  return planningOf(input, assessment);
}

/** Plans each of these restores, even if the cluster's state keeps `planEtcd` from planning one yet. */
export function planRestores(given: EtcdPlanInput, restores: readonly EtcdRestore[]): readonly PlanPart[] {
  const planning = assess(given);
  return restores.map((restore) =>
    requireAccess(planning, requireRestoreTools(planning, restoreQuorum(planning, restore))),
  );
}

/** Returns the blockers of the declared restore. */
export function checkRestore(given: EtcdPlanInput): readonly EtcdBlocker[] {
  const restore = openedRestore(given.etcd);
  return restore === undefined ? [] : planRestores(given, [restore]).flatMap(({ blockers }) => blockers);
}

/** Returns the steps that the declared restore would have without its blockers. They are only shown. */
export function forecastRestore(given: EtcdPlanInput): readonly EtcdStep[] {
  const restore = openedRestore(given.etcd);
  if (restore === undefined) return [];
  const planning = assess(given);
  return restoreSteps(planning, restoreGoal(planning, restore)).map((step) => ({ ...step, isForecast: true }));
}

/** Returns etcd's steps and blockers, and the members that must not be started in the meantime. */
export function planEtcd(given: EtcdPlanInput): EtcdPlan {
  const planning = withAcceptedReplacements(given, assess(given));
  const { input, assessment } = planning;
  const { clusterState, quorum } = assessment;
  const planned = withLastCopyRescue(planning, planMembers(planning));
  const withTools = planned.isRestoring === true ? requireRestoreTools : requireTools;
  const runnable = requireAccess(planning, withTools(planning, withFailedStarts(planning, planned)));
  const part = withTimeoutBlockers(planning, runnable);
  // A timeout in the middle of a restore must not let the API servers start.
  const mayBeRestoring = quorum === undefined && clusterState.kind === "timed-out" && input.etcd.restore !== undefined;
  const pauses = planPauses(planning);
  const foreign =
    quorum === undefined && planned.isRestoring !== true ? refuseForeign(planning, part.blockers) : undefined;
  return {
    assessment,
    ...(foreign && { foreign }),
    steps: asChain(planning, part.steps),
    blockers:
      foreign === undefined || part.blockers.includes(foreign.refusal)
        ? part.blockers
        : [foreign.refusal, ...part.blockers],
    drifts: driftsOf(planning),
    notes: notesOf(planning),
    pauses,
    mustRunOn: irreplaceable(planning, pauses),
    mustHoldWriters: mayBeRestoring || (planned.isRestoring === true && part.steps.length > 0),
  };
}

/** Assesses the members again if the operator has agreed that the data of one is damaged. */
function withAcceptedReplacements(given: EtcdPlanInput, planning: Planning): Planning {
  const accepted = planning.assessment.members
    .filter(({ state }) => ["start-failed", "crash-looping", "corrupt", "quarantined"].includes(state))
    .flatMap(({ node }) => {
      const id = etcdOf(planning, node)?.data.identity?.memberId;
      return id !== undefined && given.consents.accepts(replacementRisk(planning, node, id)) ? [id] : [];
    });
  return accepted.length === 0 ? planning : assess({ ...given, damagedIds: accepted });
}

function planMembers(planning: Planning): MembersPlan {
  const { clusterState, quorum } = planning.assessment;
  if (quorum !== undefined) {
    const withQuorum = { ...planning, quorum };
    return awaitPendingRestarts(withQuorum, afterUpgradeSnapshot(withQuorum, planWithQuorum));
  }
  if (clusterState.kind !== "timed-out") return planWithoutQuorum(planning);
  return refuse(...memberBlockers(planning, ["unreachable", "moved", "certificates", "tool-failure", "misrouted"]));
}

/** Reports every timeout once. Timeouts are listed first, because they may be the cause of the other blockers. */
function withTimeoutBlockers(planning: Planning, { steps, blockers }: PlanPart): PlanPart {
  const slow = planning.assessment.members.filter(({ timeouts }) => timeouts !== undefined);
  const isExplained = ({ reason, where }: EtcdBlocker) =>
    reason === "etcd-timeout" || (reason === "etcd-member-unknown" && slow.some(({ node }) => node === where));
  const others = blockers.filter((blocker) => !isExplained(blocker));
  return { steps, blockers: [...slow.map((member) => timeoutBlocker(planning, member)), ...others] };
}

/** Returns the running members that other repairs must not stop. Such a member could not rejoin, or the quorum may depend on it. */
function irreplaceable(planning: Planning, pauses: EtcdPlan["pauses"]): EtcdPlan["mustRunOn"] {
  const found = planning.assessment.members.flatMap((member) => {
    const { node } = member;
    const etcd = etcdOf(planning, node);
    if (etcd === undefined || !mayRun(etcd)) return [];
    const why =
      expiredCertificateBlocker(planning, node) ??
      unsafeStartBlocker(settingsOf(planning, node), etcd) ??
      (pauses[node] && pauseBlocker(planning, member));
    return why === undefined ? [] : [[node, why] as const];
  });
  return Object.fromEntries(found);
}
