// Reports nodes that accepted the ssh login, but on which sudo failed. They count as unreachable, because nothing on them can be read.
// But they are up, so no advice may point to the network or suggest replacing them.

import type { NodeObservation } from "../../../nodes/observation";
import { isSudoFailure, sudoNextStep } from "../../../nodes/sudo-failure";
import type { Blocker, Plan } from "../../control-plane-plan";

/** Replaces the advice to bring these nodes back. If sudo failed on every node, nothing else is reported. */
export function reportSudoFailures(plan: Plan, observations: readonly NodeObservation[]): Plan {
  const failed = observations.filter(isSudoFailure).map(({ node }) => node);
  if (failed.length === 0) return plan;
  const isAboutFailed = ({ reason, where, nextActions = [] }: Blocker) =>
    ((reason === "node-unreachable" || reason === "etcd-node-unreachable") && failed.includes(where)) ||
    nextActions.some((action) => action.kind === "bring-back" && failed.includes(action.node));
  const blockers = plan.blockers
    .filter(({ reason }) => failed.length < observations.length || reason === "node-unreachable")
    .map((blocker) => (isAboutFailed(blocker) ? { ...blocker, nextStep: sudoNextStep } : blocker));
  return { ...plan, blockers };
}
