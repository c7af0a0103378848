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

function refusalKeys({ blockers }: RunResult): readonly string[] {
  return blockers.map(({ where, message, nextStep }) => keyOf(where, `${message} ${nextStep}`));
}

function findingKey({ where, cause }: RunResult["findings"][number]): string {
  return keyOf(where, cause);
}

/** Ignores revisions, which rise between the preview and the update while etcd is in use. */
function keyOf(where: string, text: string): string {
  return `${where} ${text.replaceAll(/(?<=revision )\d+/g, "")}`;
}
