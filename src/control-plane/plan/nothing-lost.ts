// Steps by which nothing can be lost, as nothing serves where they act. They need not wait until another node has proved itself, which
// it may be unable to do without them. Each goes by what was seen: a part of a look that is unknown allows nothing.

import { mayRun } from "../../etcd/observation";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { kubeletOf } from "../../nodes/plan/crash-loop";
import { mayPodRun } from "../../nodes/plan/pod-proof";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { Step } from "../step";

/** Is it one of those? */
export function losesNothing(
  controlPlane: ControlPlaneDeclaration,
  step: Step,
  plan: Plan,
  observations: readonly NodeObservation[],
): boolean {
  if (step.kind !== "startService" && step.kind !== "waitForService")
    return bringsBack(controlPlane, step, observations) || putsBackApiServer(step, plan, observations);
  const node = observedNode(observations, step.node);
  return node !== undefined && isKubeletDown(node) && hasLostOwnEtcd(controlPlane, node);
}

/** Does it give a kubelet certificates that cannot start without them? A member of etcd may come back by it for which others wait. */
export function bringsBack(
  controlPlane: ControlPlaneDeclaration,
  step: Step,
  observations: readonly NodeObservation[],
): boolean {
  const node = observedNode(observations, step.node);
  if (step.kind !== "renewCertificates" || node === undefined || !isKubeletDown(node)) return false;
  return !mayPodRun(observations, step.node, "kube-apiserver") || hasLostOwnEtcd(controlPlane, node);
}

/** Does it write the manifest of an API server where there is none, and none runs? What the manifest says does not matter then. */
export function putsBackApiServer(step: Step, { drifts }: Plan, observations: readonly NodeObservation[]): boolean {
  if (step.kind !== "writeManifest" || step.pod !== "kube-apiserver") return false;
  const { node, pod } = step;
  const isMissing = drifts.some((one) => one.kind === "manifest-missing" && one.node === node && one.pod === pod);
  return isMissing && !mayPodRun(observations, node, pod);
}

function isKubeletDown(node: ObservedNode): boolean {
  const state = kubeletOf(node)?.state;
  return node.services.kind === "seen" && state !== "running" && state !== "unknown";
}

/** An API server beside a static pod of etcd asks that member alone. Source: kubeadm app/phases/controlplane/manifests.go. */
function hasLostOwnEtcd({ etcd }: ControlPlaneDeclaration, node: ObservedNode): boolean {
  const member = valueIn(node.etcd);
  return etcd?.runner.kind === "static-pod" && member !== undefined && !mayRun(member);
}
