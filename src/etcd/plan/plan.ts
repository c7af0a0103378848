// The etcd plan over one observation of every node. Pure. Its steps are a chain: the first may run, then everything is
// observed and planned anew.

import type { EtcdBlocker, EtcdPlan } from "../etcd-plan";
import { mayRun } from "../observation";
import { type EtcdPlanInput, etcdOf, type Planning, planningOf } from "../planning";
import { assessEtcd } from "./assess";
import { withFailedStarts } from "./failed-starts";
import { driftsOf, notesOf } from "./findings";
import { lapsedBlocker } from "./ground";
import { memberBlockers, timeoutBlocker } from "./member-blockers";
import { pauseBlocker, planPauses } from "./pause-before-start";
import { type PlanPart, refuse } from "./plan-part";
import { routeAnswers } from "./routes";
import { asChain } from "./step-condition";
import { planWithQuorum } from "./with-quorum";
import { planWithoutQuorum } from "./without-quorum";

/** What is to be done about etcd, what stands in the way, and what must not be started meanwhile. */
export function planEtcd(given: EtcdPlanInput): EtcdPlan {
  const input = { ...given, views: routeAnswers(given.etcd, given.views) };
  const assessment = assessEtcd(input.etcd, input.views, input.history, input.definitionDrifts);
  const planning = planningOf(input, assessment);
  const { clusterState, quorum } = assessment;
  const part = withTimeoutBlockers(planning, withFailedStarts(planning, planMembers(planning)));
  // A timeout in the middle of a restore must not let the writers start.
  const isUnderWay = part.steps.length > 0 || clusterState.kind === "timed-out";
  const isRebuilding = quorum === undefined && isUnderWay && input.etcd.restore !== undefined;
  const isMerelyStarting = clusterState.kind === "quorum-lost" && clusterState.canBeStarted;
  const pauses = planPauses(planning);
  return {
    assessment,
    steps: asChain(planning, part.steps),
    blockers: part.blockers,
    drifts: driftsOf(planning),
    notes: notesOf(planning),
    pauses,
    mustRunOn: irreplaceable(planning, pauses),
    mustHoldWriters: isRebuilding && !isMerelyStarting,
  };
}

function planMembers(planning: Planning): PlanPart {
  const { clusterState, quorum } = planning.assessment;
  if (quorum !== undefined) return planWithQuorum({ ...planning, quorum });
  if (clusterState.kind !== "timed-out") return planWithoutQuorum(planning);
  return refuse(...memberBlockers(planning, ["unreachable", "moved", "certificates", "tool-failure", "misrouted"]));
}

/** Reports every timeout once, ahead of the blockers that may follow from it. */
function withTimeoutBlockers(planning: Planning, { steps, blockers }: PlanPart): PlanPart {
  const slow = planning.assessment.members.filter(({ timeouts }) => timeouts !== undefined);
  const isExplained = ({ reason, where }: EtcdBlocker) =>
    reason === "etcd-timeout" || (reason === "etcd-member-unknown" && slow.some(({ node }) => node === where));
  const others = blockers.filter((blocker) => !isExplained(blocker));
  return { steps, blockers: [...slow.map((member) => timeoutBlocker(planning, member)), ...others] };
}

/** Members that run and must not be ended by the way, because they would not come back or the quorum may rest on them. */
function irreplaceable(planning: Planning, pauses: EtcdPlan["pauses"]): EtcdPlan["mustRunOn"] {
  const found = planning.assessment.members.flatMap((member) => {
    const { node } = member;
    const etcd = etcdOf(planning, node);
    if (etcd === undefined || !mayRun(etcd)) return [];
    const why = lapsedBlocker(planning, node) ?? (pauses[node] && pauseBlocker(planning, member));
    return why === undefined ? [] : [[node, why] as const];
  });
  return Object.fromEntries(found);
}
