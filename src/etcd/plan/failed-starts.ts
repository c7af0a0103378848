// Members that exit for a reason outside their data: they keep their data, and are started again once the cause is fixed.

import type { EtcdBlocker } from "../etcd-plan";
import { etcdOf, type Planning, planningOf } from "../planning";
import type { EtcdStep } from "../steps";
import { startInQuorum } from "../steps/start-member";
import { assessEtcd } from "./assess";
import { startBlocker } from "./ground";
import { memberBlockers } from "./member-blockers";
import type { PlanPart } from "./plan-part";
import { roomBlocker } from "./room";
import { planWithoutQuorum } from "./without-quorum";

/** Adds the refusals and retries of members that fail to start to a plan. */
export function withFailedStarts(planning: Planning, part: PlanPart): PlanPart {
  const failed = planning.assessment.members.filter(({ state }) => state === "start-failed");
  if (failed.length === 0) return part;
  const blockers = failed.flatMap((member) => roomBlocker(planning, member) ?? refusalOf(planning, member.node));
  const others = part.blockers.filter(({ reason }) => reason !== "etcd-start-failed");
  const { quorum, clusterState } = planning.assessment;
  if (quorum !== undefined) {
    const startable = failed.filter(
      (member) =>
        hasGivenUp(planning, member.node) &&
        (roomBlocker(planning, member) ?? startBlocker(planning, member.node)) === undefined,
    );
    const retries = startable.map(({ node }) => asRetry(startInQuorum({ ...planning, quorum }, node, undefined, "")));
    return { steps: part.steps.length > 0 ? part.steps : retries, blockers: [...blockers, ...others] };
  }
  if (clusterState.kind !== "quorum-lost" || clusterState.canBeStarted)
    return { steps: part.steps, blockers: [...blockers, ...others] };
  // A declared restore is consent to give up members that fail for an unknown reason.
  const isRestoring = planning.input.etcd.restore !== undefined;
  const fixable = failed.filter(({ startFailure }) => !isRestoring || startFailure?.kind === "environment");
  const steps = stepsOnceFixed(
    planning,
    fixable.map(({ node }) => node),
  );
  // Fixing them brings the quorum back without losing a write, so a restore is neither advised nor run.
  if (steps !== undefined) return { steps, blockers: [...blockers, ...memberBlockers(planning, ["unreachable"])] };
  return part.steps.length > 0 ? part : { steps: [], blockers: [...others, ...blockers] };
}

function refusalOf(planning: Planning, node: string): readonly EtcdBlocker[] {
  return memberBlockers(planning, ["start-failed"]).filter(({ where }) => where === node);
}

/** Returns the steps that bring the quorum back if these members can start; undefined when that would not be enough. */
function stepsOnceFixed(planning: Planning, nodes: readonly string[]): readonly EtcdStep[] | undefined {
  if (nodes.length === 0) return undefined;
  const { restore: _restore, ...etcd } = planning.input.etcd;
  const { views, history, definitionDrifts } = planning.input;
  // A member whose definition is at fault is assessed as stopped.
  const faulty = { ...definitionDrifts, ...Object.fromEntries(nodes.map((node) => [node, "its last start failed"])) };
  const assessment = assessEtcd(etcd, views, history, faulty);
  if (assessment.clusterState.kind !== "quorum-lost" || !assessment.clusterState.canBeStarted) return undefined;
  const { steps } = planWithoutQuorum(planningOf({ ...planning.input, etcd }, assessment));
  return steps.flatMap((step) => {
    if (step.kind === "etcdWaitForMember") return [];
    if (step.kind !== "etcdStartMember" || !nodes.includes(step.node)) return [step];
    return hasGivenUp(planning, step.node) ? [asRetry(step)] : [];
  });
}

/** Has the service manager stopped restarting the member? Until then, it starts by itself once the cause is fixed. */
function hasGivenUp(planning: Planning, node: string): boolean {
  return etcdOf(planning, node)?.service.state === "failed";
}

function asRetry(step: EtcdStep): EtcdStep {
  const reason = `etcd on ${step.node} is no longer restarted automatically; try once, in case the cause is fixed`;
  return { ...step, reason, isRetry: true };
}
