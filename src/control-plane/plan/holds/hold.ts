// The result of a safety rule that keeps steps from running ("holds them back"). A rule only names the steps; apply.ts removes them.

import type { Blocker, Plan } from "../../control-plane-plan";
import type { Step } from "../../step";

/** The steps that one rule holds back. `blockers` gives the reason, and is empty or omitted if the plan already reports the reason. */
export interface Hold {
  /** These must be the same objects that were passed to the rule, not copies. */
  readonly steps: readonly Step[];
  readonly blockers?: readonly Blocker[];
}

/** A hold that applies to a complete plan. */
export interface PlanHold extends Hold {
  readonly defeatedWaits?: Plan["defeatedWaits"];
  readonly notes?: Plan["notes"];
  /** Steps to append to the plan instead of the held steps: waits, and forecasts (later steps that are displayed but not run). */
  readonly deferred?: readonly Step[];
}

export const noHold: Hold = { steps: [] };
