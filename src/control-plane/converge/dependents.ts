// Waits for the pods that are still recovering from a repair of etcd or of their API server.

import type { Finding } from "../../core/finding";
import { isEtcdStep } from "../../etcd/steps";
import { leaderElectedPods } from "../../nodes/api/checks";
import { componentOfService } from "../../nodes/declaration";
import { restartedWithinSeconds } from "../../nodes/plan/pod-health";
import { podWait } from "../../nodes/steps/wait-for-pod";
import { isRetried, type Plan } from "../control-plane-plan";
import type { ChangeStep } from "../step";
import type { ConvergeOptions } from "./options";

interface Repairs {
  readonly etcdChangedAtMs: number;
  /** By node. */
  readonly clientsDisturbedAtMs: ReadonlyMap<string, number>;
  readonly givenUp: ReadonlySet<string>;
}

/**
 * Returns the next wait. Its timeout counts from the repair and not from the container's start: the longer the outage was, the longer
 * the kubelet backs off before it restarts the pod.
 */
export function waitForDependents(
  plan: Plan,
  { controlPlane, clock }: ConvergeOptions,
  { etcdChangedAtMs, clientsDisturbedAtMs, givenUp }: Repairs,
) {
  const usual = controlPlane.containerStartTimeoutSeconds;
  // The controller manager and the scheduler also crash while the API server of their node is down.
  const repairedAtMs = (problem: Finding) => {
    const { where: node, about = "" } = problem;
    const isClient = isRetried(problem) && leaderElectedPods.some((pod) => pod === about);
    return Math.max(etcdChangedAtMs, (isClient ? clientsDisturbedAtMs.get(node) : undefined) ?? -Infinity);
  };
  const secondsFor = (problem: Finding) => (isRetried(problem) ? Math.max(usual, restartedWithinSeconds) : usual);
  const problem = plan.problems.find(
    (candidate) =>
      !givenUp.has(candidate.where) &&
      controlPlane.nodes[candidate.where]?.staticPods[candidate.about ?? ""] !== undefined &&
      clock.nowMs() - repairedAtMs(candidate) <= secondsFor(candidate) * 1000,
  );
  if (problem === undefined) return undefined;
  const { where: node, about: subject = "" } = problem;
  const reason = `${subject} must recover after the change to ${repairedAtMs(problem) === etcdChangedAtMs ? "etcd" : "its node"}`;
  return podWait(controlPlane, node, subject, secondsFor(problem), reason);
}

export function changesEtcd(step: ChangeStep): boolean {
  return isEtcdStep(step) || (step.kind === "renewCertificates" && step.isOfEtcd);
}

/** A start of the kubelet does not count: it ends the back-off, and every pod's timeout begins again. */
export function disturbsClients(step: ChangeStep): boolean {
  if (step.kind === "startService" || step.kind === "restartService")
    return componentOfService(step.service) === "runtime";
  return step.kind === "restartPod" || (step.kind === "writeManifest" && step.pod === "kube-apiserver");
}
