// Handles members that exit for a reason unrelated to their data. They keep their data and are restarted once the cause is fixed.

import type { EtcdBlocker } from "../../etcd-plan";
import { etcdOf, type Planning, planningOf } from "../../planning";
import type { EtcdStep } from "../../steps";
import { startInQuorum } from "../../steps/start-member";
import { assessEtcd } from "../assess";
import { diskFullBlocker } from "../disk-space";
import type { PlanPart } from "../plan-part";
import { startBlocker } from "../preflight";
import { planWithoutQuorum } from "../without-quorum";
import { memberBlockers } from "./blockers";

/** Adds blockers and retries to a plan for members that fail to start. */
export function withFailedStarts(planning: Planning, part: PlanPart): PlanPart {
  const failed = planning.assessment.members.filter(({ state }) => state === "start-failed");
  if (failed.length === 0) return part;
  const blockers = failed.flatMap((member) => diskFullBlocker(planning, member) ?? refusalOf(planning, member.node));
  const others = part.blockers.filter(({ reason }) => reason !== "etcd-start-failed");
  const { quorum, clusterState } = planning.assessment;
  if (quorum !== undefined) {
    const startable = failed.filter(
      (member) =>
        hasGivenUp(planning, member.node) &&
        (diskFullBlocker(planning, member) ?? startBlocker(planning, member.node)) === undefined,
    );
    const retries = startable.map(({ node }) => asRetry(startInQuorum({ ...planning, quorum }, node, undefined, "")));
    return { steps: part.steps.length > 0 ? part.steps : retries, blockers: [...blockers, ...others] };
  }
  if (clusterState.kind !== "quorum-lost" || clusterState.canBeStarted)
    return { steps: part.steps, blockers: [...blockers, ...others] };
  // If a restore is declared, do not try to fix members that fail for an unknown reason: the restore may replace them.
  const isRestoring = planning.input.etcd.restore !== undefined;
  const fixable = failed.filter(({ startFailure }) => !isRestoring || startFailure?.kind === "environment");
  const steps = stepsOnceFixed(
    planning,
    fixable.map(({ node }) => node),
  );
  // Fixing these members recovers the quorum without losing writes, so do not suggest or run a restore.
  if (steps !== undefined) return { steps, blockers: [...blockers, ...memberBlockers(planning, ["unreachable"])] };
  return part.steps.length > 0 ? part : { steps: [], blockers: [...others, ...blockers] };
}

function refusalOf(planning: Planning, node: string): readonly EtcdBlocker[] {
  return memberBlockers(planning, ["start-failed"]).filter(({ where }) => where === node);
}

/** Returns the steps that recover the quorum once these members can start, or undefined if starting them is not enough. */
function stepsOnceFixed(planning: Planning, nodes: readonly string[]): readonly EtcdStep[] | undefined {
  if (nodes.length === 0) return undefined;
  const { restore: _restore, ...etcd } = planning.input.etcd;
  const { views, history, definitionDrifts } = planning.input;
  // Assess the cluster again, pretending that the configuration of these members has drifted. They then count as stopped and get started.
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

/** Checks whether the service manager has stopped restarting the member. If it still restarts the member, fixing the cause is enough. */
function hasGivenUp(planning: Planning, node: string): boolean {
  return etcdOf(planning, node)?.service.state === "failed";
}

function asRetry(step: EtcdStep): EtcdStep {
  const reason = `etcd on ${step.node} is no longer restarted automatically; retry once in case the cause is fixed`;
  return { ...step, reason, isRetry: true };
}
