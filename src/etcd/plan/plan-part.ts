// Defines the sub-plan that each function of the etcd planner returns, and helpers to build one.

import type { Advice } from "../../core/advice";
import type { EtcdBlocker, EtcdBlockerReason } from "../etcd-plan";
import type { Planning } from "../planning";
import type { EtcdStep } from "../steps";

/** A sub-plan: steps to run, and blockers that prevent other steps. */
export interface PlanPart {
  readonly steps: readonly EtcdStep[];
  readonly blockers: readonly EtcdBlocker[];
}

/** The empty sub-plan. */
export const nothing: PlanPart = { steps: [], blockers: [] };

/** Returns a sub-plan with steps and no blockers. */
export function act(steps: readonly EtcdStep[]): PlanPart {
  return { steps, blockers: [] };
}

/** Returns a sub-plan with blockers and no steps. */
export function refuse(...blockers: readonly EtcdBlocker[]): PlanPart {
  return { steps: [], blockers };
}

/** Creates a blocker for the node `where`. */
export function blocker(reason: EtcdBlockerReason, where: string, message: string, nextStep: Advice): EtcdBlocker {
  return { reason, where, message, nextStep };
}

/** Returns the node on which cluster-wide blockers are reported. */
export function firstNode(planning: Planning): string {
  return planning.settings[0]?.node ?? "";
}
