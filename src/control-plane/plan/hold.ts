// Takes steps out of a plan. A rule only names the steps that it holds back. The rules that depend on what a run has done so far are
// in converge/run-holds.ts.

import type { Blocker, Plan } from "../control-plane-plan";
import type { Step } from "../step";
import { findUnpausedStarts } from "./boot/order";

export interface Hold {
  /** These must be the plan's own objects, not copies. */
  readonly steps: readonly Step[];
  /** Absent if the plan already reports the reason. */
  readonly blockers?: readonly Blocker[];
  readonly notes?: Plan["notes"];
  /** Steps to append in place of the held ones: waits, and forecasts (later steps that are shown but not run). */
  readonly deferred?: readonly Step[];
}

export const noHold: Hold = { steps: [] };

/** If the step that pauses etcd on a node is held, so are the steps that could boot etcd there. */
export function withHold(plan: Plan, { steps, blockers = [], notes = [], deferred = [] }: Hold): Plan {
  const held = new Set(steps);
  const left = [...plan.steps.filter((step) => !held.has(step)), ...deferred];
  const unpaused = new Set(findUnpausedStarts({ ...plan, steps: left }));
  return {
    ...plan,
    steps: left.filter((step) => !unpaused.has(step)),
    blockers: [...plan.blockers, ...blockers],
    notes: [...plan.notes, ...notes],
    ...(plan.etcd && { etcd: { ...plan.etcd, chain: plan.etcd.chain.filter((step) => !held.has(step)) } }),
  };
}
