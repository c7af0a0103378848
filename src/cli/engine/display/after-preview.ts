// Decides what an update prints at its end.

import { isDeepStrictEqual } from "node:util";
import type { RunResult } from "../../../reports/run-result";

/** Leaves out the plan. If the update was refused just as its preview said, leaves out the findings and the refusals too. */
export function withoutPreviewed(result: RunResult, preview: RunResult | undefined): RunResult {
  const isRefused = result.steps.length === 0 && result.blockers.length > 0;
  if (!isRefused || preview === undefined || !isDeepStrictEqual(result.blockers, preview.blockers))
    return { ...result, plan: [] };
  const findings = result.findings.filter(
    (finding) => !preview.findings.some((shown) => isDeepStrictEqual(shown, finding)),
  );
  return { ...result, plan: [], findings, blockers: [] };
}
