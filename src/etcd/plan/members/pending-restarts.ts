// Waits for pending restarts. A kubelet can take 20 s to act on a rewritten manifest, so a member that still votes may be about to stop.

import { healthyVoters, type QuorumPlanning } from "../../planning";
import type { EtcdStep } from "../../steps";
import { waitForMember } from "../../steps/wait-for-member";
import type { PlanPart } from "../plan-part";

/** Inserts a wait for each member with a pending restart, before the first step that disrupts a healthy voter. */
export function awaitPendingRestarts(planning: QuorumPlanning, part: PlanPart): PlanPart {
  const { pendingRestarts = [], definitionDrifts } = planning.input;
  const voters = healthyVoters(planning);
  // If a manifest differs from the declaration, do not wait, because its container may never start. The manifest is fixed instead.
  const pending = voters.filter(({ node }) => pendingRestarts.includes(node) && definitionDrifts[node] === undefined);
  const takesVote = (step: EtcdStep): boolean => {
    if (step.kind === "etcdRemoveMember") return voters.some(({ entry }) => entry?.id === step.memberId);
    const isDisruptive = ["etcdStartMember", "etcdStopMember", "etcdMoveLeader"].includes(step.kind);
    return isDisruptive && voters.some(({ node }) => node === step.node);
  };
  const first = part.steps.findIndex(takesVote);
  if (first < 0) return part;
  const waits = pending.map(({ node }) =>
    waitForMember(planning, node, true, `the kubelet on ${node} has not yet restarted etcd with its new manifest`),
  );
  return { ...part, steps: [...part.steps.slice(0, first), ...waits, ...part.steps.slice(first)] };
}
