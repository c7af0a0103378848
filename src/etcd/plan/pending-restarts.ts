// A kubelet can take 20 s to act on a rewritten manifest. Its member still votes meanwhile, but that vote is about to go.

import { healthyVoters, type QuorumPlanning } from "../planning";
import type { EtcdStep } from "../steps";
import { waitForMember } from "../steps/wait-for-member";
import type { PlanPart } from "./plan-part";

/** Returns the part with a wait for each such member before the first step that takes a healthy voter away. */
export function awaitPendingRestarts(planning: QuorumPlanning, part: PlanPart): PlanPart {
  const { pendingRestarts = [], definitionDrifts } = planning.input;
  const voters = healthyVoters(planning);
  // A manifest that differs from the declaration is put right first: its container may never come up.
  const pending = voters.filter(({ node }) => pendingRestarts.includes(node) && definitionDrifts[node] === undefined);
  const takesVote = (step: EtcdStep): boolean => {
    if (step.kind === "etcdRemoveMember") return voters.some(({ entry }) => entry?.id === step.memberId);
    const isDisruptive = ["etcdStartMember", "etcdStopMember", "etcdMoveLeader"].includes(step.kind);
    return isDisruptive && voters.some(({ node }) => node === step.node);
  };
  const first = part.steps.findIndex(takesVote);
  if (first < 0) return part;
  const waits = pending.map(({ node }) =>
    waitForMember(planning, node, true, `the kubelet on ${node} has yet to restart etcd with its new manifest`),
  );
  return { ...part, steps: [...part.steps.slice(0, first), ...waits, ...part.steps.slice(first)] };
}
