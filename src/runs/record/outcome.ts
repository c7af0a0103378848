// Decides how a repair ended, for its run record.

import { type Finding, fault } from "../../core/finding";

interface RepairEnd {
  readonly isCancelled: boolean;
  readonly plan: { readonly steps: readonly unknown[] };
  readonly failureFindings: readonly Finding[];
}

/**
 * Returns the reasons why a resource is still unhealthy after a repair, as fields for the last entry of its run record.
 * The reasons are in this order: a cancellation, the failures, and the problems that `lastPlan` still reports.
 */
export function repairOutcome(
  { isCancelled, plan, failureFindings }: RepairEnd,
  lastPlan: { readonly reasons: readonly string[]; readonly unresolved?: readonly Finding[] | undefined },
) {
  const isStopped = isCancelled && plan.steps.length > 0;
  const stopped = isStopped ? [fault("cancelled", "", "cancelled by the operator before the plan finished")] : [];
  // Clear `where`, because the cause of a failure already names its node.
  const repairFaults = [...stopped, ...failureFindings.map((failure) => ({ ...failure, where: "" }))];
  return {
    failures: failureFindings.map(({ cause }) => cause),
    failureFindings,
    reasons: [...new Set([...repairFaults.map(({ cause }) => cause), ...lastPlan.reasons])],
    unresolved: [...repairFaults, ...(lastPlan.unresolved ?? [])],
  };
}
