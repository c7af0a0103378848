// Prevents starting the kubelet or writing an etcd manifest while the node's etcd data directory is empty or unreadable. If the first
// kubeadm node has lost its data, etcd bootstraps a new, empty single-member cluster that reports itself healthy.

import { advice, quorate } from "../../../core/advice";
import type { NodeDeclaration } from "../../../nodes/declaration";
import { isManifestDrift, type NodeDrift } from "../../../nodes/drift";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type ObservedNode, unknown, valueIn } from "../../../nodes/observation";
import { canBootEtcdMember, isEtcdService } from "../../../nodes/plan/steps";
import type { NodeStep } from "../../../nodes/steps";
import type { Blocker } from "../../control-plane-plan";
import { mayBootMember } from "./condition";

export interface EtcdBootCheck {
  readonly canBootEtcd: boolean;
  readonly blockers: readonly Blocker[];
}

/**
 * Decides whether etcd may boot on this node. It may boot only if its data exists. `repairs` are the planned file changes and certificate
 * renewals: they may start the kubelet, which would boot etcd.
 */
export function checkEtcdBoot(
  node: ObservedNode,
  declared: NodeDeclaration,
  drifts: readonly NodeDrift[],
  repairs: readonly NodeStep[],
): EtcdBootCheck {
  if (!hasEtcdDefinition(node, declared)) return { canBootEtcd: true, blockers: [] };
  const data = node.etcdData ?? unknown("the probe did not check it");
  if (data.kind === "seen" && data.value.state === "present") return { canBootEtcd: true, blockers: [] };
  const restarts = repairs.some((step) => mayBootMember(step, undefined));
  if (!restarts && !wouldBoot(node, declared, drifts)) return { canBootEtcd: false, blockers: [] };
  const isEmpty = data.kind === "seen" && (data.value.state === "empty" || data.value.state === "missing");
  const dataState =
    data.kind === "seen"
      ? `${data.value.directory} is ${data.value.state} (${data.value.detail})`
      : `could not be read (${data.reason})`;
  return {
    canBootEtcd: false,
    blockers: [
      {
        reason: isEmpty ? "etcd-data-empty" : "etcd-data-unknown",
        where: node.node,
        message: `refusing to start etcd on ${node.node} because it could bootstrap a new, empty cluster: data directory ${dataState}`,
        nextStep: isEmpty
          ? advice`restore this member's data or replace the member; run ${quorate("doctor")} to see the state of the other members`
          : advice`find out why the data directory cannot be read, then run ${quorate("preview")} again`,
      },
    ],
  };
}

// An unreadable manifest directory may contain an etcd manifest.
function hasEtcdDefinition(node: ObservedNode, declared: NodeDeclaration): boolean {
  return (
    Object.values(declared.staticPods).some(isEtcdPod) ||
    Object.keys(declared.services).some(isEtcdService) ||
    node.manifests.kind === "unknown" ||
    node.manifests.value.some((file) => file.content.kind === "pod" && isEtcdPod(file.content.pod))
  );
}

// A repair boots etcd if it starts etcd, starts or enables a service that runs pods, or writes an etcd manifest.
function wouldBoot(node: ObservedNode, declared: NodeDeclaration, drifts: readonly NodeDrift[]): boolean {
  // No repair starts a service whose state is unknown.
  const isBooterDown = (valueIn(node.services) ?? [])
    .filter(({ state }) => state !== "running" && state !== "unknown")
    .some(({ name }) => Object.hasOwn(declared.services, name) && canBootEtcdMember(name));
  const isBooterDisabled = drifts.some(
    (drift) => drift.kind === "service-not-enabled" && canBootEtcdMember(drift.service),
  );
  return (
    isBooterDown ||
    isBooterDisabled ||
    drifts.some((drift) => isManifestDrift(drift) && isEtcdPod(declared.staticPods[drift.pod] ?? {}))
  );
}
