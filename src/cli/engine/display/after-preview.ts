// Decides what an update prints at its end.

import { isDeepStrictEqual } from "node:util";
import type { RunResult } from "../../../reports/run-result";

/** Leaves out the plan. If the update took no step and found what its preview showed, leaves that out too. */
export function withoutPreviewed(result: RunResult, preview: RunResult | undefined): RunResult {
  const isRepeat =
    preview !== undefined && result.steps.length === 0 && isDeepStrictEqual(refusalKeys(result), refusalKeys(preview));
  if (!isRepeat) return { ...result, plan: [] };
  const shown = new Set(preview.findings.map(findingKey));
  const findings = result.findings.filter((finding) => !shown.has(findingKey(finding)));
  const rest = { ...result, plan: [], findings, blockers: [] };
  if (!isDeepStrictEqual(statusKeys(result), statusKeys(preview))) return rest;
  const { service: _service, backup: _backup, ...withoutStatus } = rest;
  return { ...withoutStatus, nodes: [], skipped: [], clusters: [] };
}

/** Checks whether the preview has ended with the same next step, which it does if it has no plan. */
export function repeatsNextStep(result: RunResult, preview: RunResult | undefined): boolean {
  const keyOf = (own: RunResult) => [own.next?.code, own.next?.where, refusalKeys(own)];
  return preview?.plan.length === 0 && result.steps.length === 0 && isDeepStrictEqual(keyOf(result), keyOf(preview));
}

function statusKeys({ service, nodes, clusters }: RunResult): readonly unknown[] {
  return [service?.health, ...[...nodes, ...clusters].map(({ name, health }) => [name, health])];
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
