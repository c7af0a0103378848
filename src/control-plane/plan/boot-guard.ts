// The pause rule for static pods: the kubelet is never started, and an etcd manifest never written, while etcd on that
// node could boot a member over a data directory that is empty or unknown. A first kubeadm node whose data is gone
// starts a new, empty cluster of one that answers healthy.

import type { NodeDeclaration } from "../../nodes/declaration";
import { isManifestDrift, type NodeDrift } from "../../nodes/drift";
import { isEtcdPod } from "../../nodes/etcd-pod";
import { type ObservedNode, unknown, valueIn } from "../../nodes/observation";
import { canBootEtcdMember, isEtcdService } from "../../nodes/plan/steps";
import type { NodeStep } from "../../nodes/steps";
import type { Blocker } from "../control-plane-plan";
import { mayBootMember } from "./boot-condition";

export interface BootJudgement {
  readonly canBootEtcd: boolean;
  readonly blockers: readonly Blocker[];
}

/** May etcd be booted on this node? Only beside data that is there. `renewals`: they may restart the kubelet. */
export function judgeBoot(
  node: ObservedNode,
  declared: NodeDeclaration,
  drifts: readonly NodeDrift[],
  renewals: readonly NodeStep[],
): BootJudgement {
  if (!hasEtcdDefinition(node, declared)) return { canBootEtcd: true, blockers: [] };
  const data = node.etcdData ?? unknown("the probe did not look at an etcd data directory");
  if (data.kind === "seen" && data.value.state === "present") return { canBootEtcd: true, blockers: [] };
  const restarts = renewals.some((step) => mayBootMember(step, undefined));
  if (!restarts && !wouldBoot(node, declared, drifts)) return { canBootEtcd: false, blockers: [] };
  const isEmpty = data.kind === "seen" && (data.value.state === "empty" || data.value.state === "missing");
  const what =
    data.kind === "seen" ? `${data.value.directory} is ${data.value.state} (${data.value.detail})` : data.reason;
  return {
    canBootEtcd: false,
    blockers: [
      {
        reason: isEmpty ? "etcd-data-empty" : "etcd-data-unknown",
        where: node.node,
        message: `etcd is not started on ${node.node}: its data directory ${what}, and a member started over it could begin a new, empty cluster`,
        nextStep: isEmpty
          ? "restore this member's data or replace the member; `quorate doctor` shows what the other members hold"
          : "find out why the data directory cannot be read, then look again",
      },
    ],
  };
}

// A directory that cannot be read may hold one.
function hasEtcdDefinition(node: ObservedNode, declared: NodeDeclaration): boolean {
  return (
    Object.values(declared.staticPods).some(isEtcdPod) ||
    Object.keys(declared.services).some(isEtcdService) ||
    node.manifests.kind === "unknown" ||
    node.manifests.value.some((file) => file.content.kind === "pod" && isEtcdPod(file.content.pod))
  );
}

// Only a repair that would boot etcd is refused: what starts pods, or etcd itself, to be started; an etcd manifest to be
// written.
function wouldBoot(node: ObservedNode, declared: NodeDeclaration, drifts: readonly NodeDrift[]): boolean {
  const isBooterDown = (valueIn(node.services) ?? []).some(
    ({ name, state }) => Object.hasOwn(declared.services, name) && canBootEtcdMember(name) && state !== "running",
  );
  return (
    isBooterDown || drifts.some((drift) => isManifestDrift(drift) && isEtcdPod(declared.staticPods[drift.pod] ?? {}))
  );
}
