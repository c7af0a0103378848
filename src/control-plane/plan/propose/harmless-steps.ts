// Identifies steps that cannot cause an outage, because they change only components that are already down. Normally, after a pod is
// changed, steps on other nodes wait until that pod stays up. Harmless steps do not wait, because they cannot make anything worse. The
// changed pod may even need one of them before it can start.
// Each check needs positive evidence: a component whose state could not be read does not count as down.

import { mayRun } from "../../../etcd/observation";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../../nodes/observation";
import { kubeletOf } from "../../../nodes/plan/crash-loop";
import { mayPodRun } from "../../../nodes/plan/pod-stability";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isFileChange, isFileLoad, type Step } from "../../step";

/** Checks whether the step affects only components that are already down. */
export function cannotCauseOutage(
  controlPlane: ControlPlaneDeclaration,
  step: Step,
  plan: Plan,
  observations: readonly NodeObservation[],
): boolean {
  // The plan restarts a working reader only while its peers work, and the changed pod may need this node.
  if (isFileChange(step) || isFileLoad(step) || step.kind === "settleFiles") return true;
  if (step.kind !== "startService" && step.kind !== "waitForService")
    return revivesKubelet(controlPlane, step, observations) || restoresApiServer(step, plan, observations);
  const node = observedNode(observations, step.node);
  return node !== undefined && isKubeletDown(node) && hasLostOwnEtcd(controlPlane, node);
}

/** Checks whether the step renews the certificates of a stopped kubelet. That may bring back an etcd member that other nodes need. */
export function revivesKubelet(
  controlPlane: ControlPlaneDeclaration,
  step: Step,
  observations: readonly NodeObservation[],
): boolean {
  const node = observedNode(observations, step.node);
  if (step.kind !== "renewCertificates" || node === undefined || !isKubeletDown(node)) return false;
  return !mayPodRun(observations, step.node, "kube-apiserver") || hasLostOwnEtcd(controlPlane, node);
}

/** Checks whether the step writes a missing manifest for an API server that is not running. Even a wrong manifest does no harm then. */
export function restoresApiServer(step: Step, { drifts }: Plan, observations: readonly NodeObservation[]): boolean {
  if (step.kind !== "writeManifest" || step.pod !== "kube-apiserver") return false;
  const { node, pod } = step;
  const isMissing = drifts.some(
    (drift) => drift.kind === "manifest-missing" && drift.node === node && drift.pod === pod,
  );
  return isMissing && !mayPodRun(observations, node, pod);
}

function isKubeletDown(node: ObservedNode): boolean {
  const state = kubeletOf(node)?.state;
  return node.services.kind === "seen" && state !== "running" && state !== "unknown";
}

/** With etcd as a static pod, the API server uses only the local member. Source: kubeadm app/phases/controlplane/manifests.go. */
function hasLostOwnEtcd({ etcd }: ControlPlaneDeclaration, node: ObservedNode): boolean {
  const member = valueIn(node.etcd);
  return etcd?.runner.kind === "static-pod" && member !== undefined && !mayRun(member);
}
