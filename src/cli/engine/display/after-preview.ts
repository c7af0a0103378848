// Decides what an update prints at its end.

import { isDeepStrictEqual } from "node:util";
import type { RunResult } from "../../../reports/run-result";

/** Leaves out the plan. If the update was refused just as its preview said, leaves out the findings and the refusals too. */
export function withoutPreviewed(result: RunResult, preview: RunResult | undefined): RunResult {
  const isRefused = result.steps.length === 0 && result.blockers.length > 0;
  if (!isRefused || preview === undefined || !isDeepStrictEqual(refusalKeys(result), refusalKeys(preview)))
    return { ...result, plan: [] };
  const shown = new Set(preview.findings.map(findingKey));
  const findings = result.findings.filter((finding) => !shown.has(findingKey(finding)));
  return { ...result, plan: [], findings, blockers: [] };
}

/** Leaves out the texts, because the revisions in them rise between the preview and the update while etcd is in use. */
function refusalKeys({ blockers }: RunResult): readonly unknown[] {
  return blockers.map(({ reason, where, risks = [], nextActions = [] }) => [
    reason,
    where,
    risks.map(({ id }) => id),
    nextActions.map((action) => (action.kind === "edit-declaration" ? action.kind : action)),
  ]);
}

function findingKey({ kind, where, about, path, variant }: RunResult["findings"][number]): string {
  return JSON.stringify([kind, where, about, path, variant]);
}
