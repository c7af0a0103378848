// The clauses of a verdict about a whole BOSH director.

import { countText } from "../../core/count";
import { resurrectionUnknownCode } from "../../core/inconclusive-codes";
import { wholeDirector } from "../run-record";
import type { RunResult } from "../run-result";

interface DirectorOutcome extends Pick<RunResult, "plan" | "steps" | "blockers"> {
  readonly isPreview: boolean;
}

/** Counts the changes to the whole director, planned or made, and reports settings that could not be read. */
export function directorClauses({ isPreview, plan, steps, blockers }: DirectorOutcome): readonly string[] {
  const all = isPreview ? plan : steps.filter(({ outcome }) => outcome === "done");
  const count = all.filter(({ where }) => where === wholeDirector).length;
  const isUnverified = blockers.some(({ reason }) => reason === resurrectionUnknownCode);
  return [
    ...(count === 0 ? [] : [`${countText(count, "director-wide change")} ${isPreview ? "planned" : "made"}`]),
    ...(isUnverified ? ["resurrection could not be verified"] : []),
  ];
}
