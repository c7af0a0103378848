// Checks that a control-plane node has rejoined the cluster: its kubelet has updated its Node object since the machine booted.
// Static pods run even if the kubelet has not registered, so no other check would notice the problem.

import { type Finding, note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import type { NodeDrift } from "../drift";
import { type ObservedNode, valueIn } from "../observation";
import type { WaitForNodeStep } from "../steps/wait-for-node";
import { isKubeletLooping, kubeletOf } from "./crash-loop";

const controlPlaneLabel = "node-role.kubernetes.io/control-plane";

/**
 * Returns the node's registration drift. Returns no drift if no API server responds or the kubelet is not running, because other checks
 * report those two problems.
 */
export function diffRegistration(observed: ObservedNode): readonly NodeDrift[] {
  const { node } = observed;
  const [registration, bootId] = [valueIn(observed.registration), valueIn(observed.host)?.bootId];
  if (registration === undefined || kubeletOf(observed)?.state !== "running" || isKubeletLooping(observed)) return [];
  // The kubelet registers only once per process. Source: kubernetes pkg/kubelet/kubelet_node_status.go (registerWithAPIServer).
  if (registration.kind === "absent")
    return [
      {
        kind: "node-unregistered",
        node,
        reason: "the Node object does not exist; restarting the kubelet recreates a deleted Node",
      },
    ];
  if (bootId === undefined || registration.bootId === bootId) return [];
  return [
    { kind: "node-unregistered", node, reason: "the kubelet has not posted node status since the machine booted" },
  ];
}

/** Plans the wait for registration. `isNew` means the machine is not set up yet, so its registration could not be checked. */
export function planRegistration(
  node: string,
  drifts: readonly NodeDrift[],
  isNew: boolean,
  timeoutSeconds: number,
): readonly WaitForNodeStep[] {
  const drift = drifts.find((candidate) => candidate.kind === "node-unregistered");
  if (drift === undefined && !isNew) return [];
  return [
    { kind: "waitForNode", node, timeoutSeconds, reason: drift?.reason ?? "the node must register with the cluster" },
  ];
}

/** Returns the problems that are left for the operator to fix. Quorate does not change Kubernetes objects or install a network plugin. */
export function noteRegistration({ node, host, registration: section }: ObservedNode): readonly Finding[] {
  const registration = valueIn(section);
  if (registration?.kind !== "present") return [];
  const name = quoteWord(valueIn(host)?.kubeletNodeName ?? node);
  const unlabeled = note(
    "node-unlabelled",
    node,
    "the Node is not labeled as a control-plane node, so any pod may be scheduled on it",
    {
      nextStep: `kubectl label node ${name} ${controlPlaneLabel}= && kubectl taint node ${name} ${controlPlaneLabel}:NoSchedule`,
    },
  );
  return [
    ...(registration.unready === undefined
      ? []
      : [note("node-not-ready", node, `the Node is not ready: ${registration.unready}`)]),
    ...(registration.isMaster ? [] : [unlabeled]),
  ];
}
