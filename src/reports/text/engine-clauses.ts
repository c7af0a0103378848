// The clauses of a verdict that come from the engine, and not from the nodes.

import { countText } from "../../core/count";
import type { RunResult } from "../run-result";

interface EngineOutcome extends Pick<RunResult, "resources" | "messages"> {
  readonly isPreview: boolean;
  readonly hasSucceeded: boolean;
}

/** Reports the first error from the engine, or from a resource that has no findings. */
export function errorClauses({ messages }: Pick<RunResult, "messages">): readonly string[] {
  const [first] = messages.filter(({ severity }) => severity === "error");
  return first === undefined ? [] : [`the run failed: ${first.text.split("\n")[0]?.replace(/:$/, "")}`];
}

const planned = { create: "to create", update: "to update", replace: "to replace", delete: "to delete" } as const;
const made = { create: "created", update: "updated", replace: "replaced", delete: "deleted" } as const;

/** Counts the changed resources, for a stack that reports no nodes. */
export function resourceClauses(outcome: EngineOutcome): readonly string[] {
  const { resources, isPreview, hasSucceeded } = outcome;
  const counts = Object.entries(isPreview ? planned : made).flatMap(([operation, word]) => {
    const count = resources.filter((resource) => resource.operation === operation && resource.isDone).length;
    return count === 0 ? [] : [`${countText(count, "resource")} ${word}`];
  });
  const errors = errorClauses(outcome);
  const failed = errors.length > 0 || hasSucceeded ? errors : ["the run failed"];
  return counts.length + failed.length === 0 ? ["no differences found"] : [...failed, ...counts];
}
