// Waits for the pods that keep a change. A run must not end by keeping one whose reader is down.

import { imageSetting } from "../../../nodes/live-change";
import { containersOf } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { assessPodHealth } from "../../../nodes/plan/pod-health";
import { controlPlaneComponents } from "../../../nodes/pod";
import { podWait } from "../../../nodes/steps/wait-for-pod";
import { isWithoutQuorum, type Plan } from "../../control-plane-plan";
import { isAboutPod, isForecast, type Step, stepKey } from "../../step";
import type { Decision } from "../change";

/** Only an exited container shows whether a kept flag is at fault, and a controller manager runs until it has its lease. */
const crashesWithinSeconds = 60;

export function awaitKeptPods(plan: Plan, decisions: readonly Decision[]): Plan {
  const held = decisions.filter(({ part, objections }) => part === "manifest" && objections.length > 0);
  const wait = isWithoutQuorum(plan) ? awaitMember : awaitKeptFlag;
  const steps = [...plan.steps, ...held.flatMap((own) => wait(own, plan))];
  const waits = decisions.filter(({ answer }) => answer === "hold" || answer === "leave").flatMap(awaitReaders);
  const byKey = new Map(waits.map((own) => [stepKey(own), own]));
  const longer = steps.map((step) => (isForecast(step) ? step : (byKey.get(stepKey(step)) ?? step)));
  return { ...plan, steps: [...longer, ...[...byKey.values()].filter((own) => !longer.includes(own))] };
}

/** A crash loop shows its cause only after several starts. */
function awaitReaders({ at: { controlPlane, node }, awaited = [] }: Decision): readonly Step[] {
  return awaited.map((pod) => {
    const reason = `${pod} must show whether it works with the settings on the node`;
    return podWait(controlPlane, node.node, pod, 3 * controlPlane.containerStartTimeoutSeconds, reason);
  });
}

function awaitKeptFlag(
  { at: { controlPlane, node, nowSeconds }, subject: pod, objections }: Decision,
  { steps }: Plan,
): readonly Step[] {
  const flag = objections.find(({ change }) => change !== undefined && change.setting !== imageSetting)?.change
    ?.setting;
  const { state, restartCount = 0, startedAtSeconds = 0 } = containersOf(node, pod)?.[0] ?? {};
  const hasRestarted =
    state === "running" && restartCount > 0 && Math.abs(nowSeconds - startedAtSeconds) < crashesWithinSeconds;
  if (flag === undefined || !hasRestarted || !controlPlaneComponents.includes(pod)) return [];
  if (steps.some((step) => isAboutPod(step, node.node, pod))) return [];
  const reason = `${pod} has just restarted, and may fail with its live ${flag}`;
  return [podWait(controlPlane, node.node, pod, crashesWithinSeconds, reason)];
}

/** etcd's plan does not start this member, but its kubelet does. */
function awaitMember(
  { at: { controlPlane, node }, subject: pod, objections }: Decision,
  { steps }: Plan,
): readonly Step[] {
  const file = manifestOf(node, pod);
  if (!objections.some(({ blocker }) => blocker.reason === "etcd-data-moved") || file?.content.kind !== "pod")
    return [];
  const timeoutSeconds = controlPlane.containerStartTimeoutSeconds;
  const isStarted = steps.some((step) => step.kind === "waitForService" && step.node === node.node);
  if (!isStarted && assessPodHealth(node, file.content.pod, file, timeoutSeconds).kind !== "pending") return [];
  const reason = `${pod} must start with the manifest that is on the node`;
  return [podWait(controlPlane, node.node, pod, timeoutSeconds, reason)];
}
