// Waits for the pods that keep their live manifest, because the declared one is refused.

import { imageSetting } from "../../../nodes/live-change";
import { containersOf, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { assessPodHealth } from "../../../nodes/plan/pod-health";
import { podWait } from "../../../nodes/steps/wait-for-pod";
import { isWithoutQuorum, type Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isAboutPod, type Step } from "../../step";
import type { HeldManifest } from "./refusals";

/** Only an exited container shows whether a kept flag is at fault, and a controller manager runs until it has its lease. */
const crashesWithinSeconds = 60;

export function awaitKeptPods(
  plan: Plan,
  refusals: readonly HeldManifest[],
  controlPlane: ControlPlaneDeclaration,
): Plan {
  if (refusals.length === 0) return plan;
  if (isWithoutQuorum(plan))
    return { ...plan, steps: [...plan.steps, ...refusals.flatMap((held) => awaitMember(held, plan, controlPlane))] };
  const steps = [...plan.steps];
  for (const { place, change } of refusals) {
    const { node, pod, family } = place;
    if (family !== "kubernetes" || change === undefined || change.setting === imageSetting) continue;
    const { state, restartCount = 0, startedAtSeconds = 0 } = containersOf(node, pod)?.[0] ?? {};
    const upSeconds = Math.abs((valueIn(node.host)?.timeSeconds ?? Infinity) - startedAtSeconds);
    if (state !== "running" || restartCount === 0 || upSeconds >= crashesWithinSeconds) continue;
    if (steps.some((step) => isAboutPod(step, node.node, pod))) continue;
    const reason = `${pod} has just restarted, and may fail with its live ${change.setting}`;
    steps.push(podWait(controlPlane, node.node, pod, crashesWithinSeconds, reason));
  }
  return { ...plan, steps };
}

/** etcd's plan does not start this member, but its kubelet does. */
function awaitMember(
  { place, blocker }: HeldManifest,
  plan: Plan,
  controlPlane: ControlPlaneDeclaration,
): readonly Step[] {
  const { node, pod } = place;
  const file = manifestOf(node, pod);
  if (blocker.reason !== "etcd-data-moved" || file?.content.kind !== "pod") return [];
  const timeoutSeconds = controlPlane.containerStartTimeoutSeconds;
  const isStarted = plan.steps.some((step) => step.kind === "waitForService" && step.node === node.node);
  if (!isStarted && assessPodHealth(node, file.content.pod, file, timeoutSeconds).kind !== "pending") return [];
  return [
    podWait(controlPlane, node.node, pod, timeoutSeconds, `${pod} must start with the manifest that is on the node`),
  ];
}
