// Makes ill health a difference. Pulumi's refresh counts only what Diff reports, and an unreachable node or a failing pod changes no
// input. So a read of an unhealthy resource sets the output `problems`, and Diff reports that output for as long as it is set.

import type { JsonObject } from "../core/json";

export const problemsOutput = "problems";

/** Pulumi prints the reasons above the diagnosis, and again before the steps of an update. */
const reasonsShown = 3;

/** Keeps the first reasons, and counts the others. */
export function firstReasons(reasons: readonly string[]): readonly string[] {
  const distinct = [...new Set(reasons)];
  if (distinct.length <= reasonsShown + 1) return distinct;
  return [...distinct.slice(0, reasonsShown), `and ${distinct.length - reasonsShown} more`];
}

/** Returns the result of a read with its reasons as an output. */
export function withProblems<State extends { readonly outputs: JsonObject; readonly reasons: readonly string[] }>(
  state: State,
): State {
  const { outputs, reasons } = state;
  return reasons.length === 0 ? state : { ...state, outputs: { ...outputs, [problemsOutput]: reasons } };
}

export function withoutProblems({ [problemsOutput]: _earlier, ...outputs }: JsonObject): JsonObject {
  return outputs;
}
