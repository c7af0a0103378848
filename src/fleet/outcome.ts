// Evaluates each cluster's result, decides whether the fleet run may continue, and combines the results into one.

import { countText } from "../core/count";
import { stepKey } from "../core/planned-step";
import { isChange, isUnreachableBlocker, type RunResult, runResult } from "../reports/run-result";

export interface ClusterOutcome {
  readonly name: string;
  readonly result: RunResult;
}

/** Checks whether the command succeeded and left nothing to do or repair. */
export function isCleanResult({ command, exitCode, findings, plan, resources, nodes, clusters }: RunResult): boolean {
  if ([...nodes, ...clusters].some(({ health }) => health !== "up")) return false;
  // Also check for changed resources, because a recovery inventory that is due has neither findings nor steps.
  const isDue = command === "preview" && resources.some(({ operation, isTold }) => !isTold && isChange(operation));
  return exitCode === 0 && !isDue && plan.length === 0 && findings.every(({ severity }) => severity === "note");
}

/**
 * Checks whether the fleet run may continue with the next cluster after this result. The run continues if this cluster succeeded, or if
 * unreachable nodes are the cluster's only problem. Anything else stops the run:
 * - A failure may repeat in every cluster.
 * - A held lock means that another operator is at work.
 * - A refusal may have been caused by an earlier run.
 */
export function canContinueFleet({ exitCode, steps, blockers, findings }: RunResult): boolean {
  if (exitCode === 0) return true;
  const unreachable = new Set(blockers.map(({ where }) => where));
  return (
    blockers.length > 0 &&
    blockers.every(isUnreachableBlocker) &&
    steps.every(({ outcome, where }) => outcome === "done" && !unreachable.has(where)) &&
    findings.every(({ severity, where }) => severity === "note" || unreachable.has(where))
  );
}

/** Checks whether a later preview has a step, an unhealthy node or a resource change that the earlier preview did not show. */
export function hasNewChanges(shown: RunResult, now: RunResult): boolean {
  const marksOf = ({ plan, nodes, resources }: RunResult) => [
    ...plan.filter(({ changesNode }) => changesNode !== false).map(stepKey),
    ...nodes.filter(({ health }) => health !== "up").map(({ name }) => name),
    ...resources
      .filter(({ operation }) => isChange(operation))
      .map(({ operation, type, name }) => `${operation} ${type} ${name}`),
  ];
  const known = new Set(marksOf(shown));
  return marksOf(now).some((mark) => !known.has(mark));
}

/** Exit codes by priority, as for a single stack: unreachable, refused, error, findings, timed out, unexpected changes. */
const exitCodePriority = [4, 3, 1, 2, 5, 7];
const namesShown = 4;

/** Combines the clusters' results. `remarks` are appended to the verdict. */
export function fleetResult(
  command: string,
  about: string,
  outcomes: readonly ClusterOutcome[],
  remarks: readonly string[] = [],
): RunResult {
  const namesOf = (is: (result: RunResult) => boolean) =>
    outcomes.filter(({ result }) => is(result)).map(({ name }) => name);
  const unhealthy = namesOf((result) => !isCleanResult(result));
  const changed = namesOf(({ steps }) => steps.length > 0);
  const count = countText(outcomes.length, "cluster");
  const state = [
    unhealthy.length === 0
      ? `No problems found in ${count}`
      : `${unhealthy.length} of ${count} ${unhealthy.length === 1 ? "needs" : "need"} attention: ${listOf(unhealthy)}`,
    ...(changed.length === 0 ? [] : [`ran steps in ${listOf(changed)}`]),
  ];
  const ofAll = <Part extends { readonly where: string }>(partsOf: (result: RunResult) => readonly Part[]) =>
    outcomes.flatMap(({ name, result }) =>
      partsOf(result).map((part) => ({ ...part, where: `${name}/${part.where}` })),
    );
  const accepted = ofAll((result) => result.accepted ?? []);
  return runResult({
    command,
    about,
    verdict: `${[...state, ...remarks].join("; ")}.`,
    exitCode: exitCodePriority.find((code) => outcomes.some(({ result }) => result.exitCode === code)) ?? 0,
    clusters: outcomes.map(({ name, result }) => ({
      name,
      health: isCleanResult(result) ? "up" : result.nodes.length === 0 ? "unknown" : "partial",
      detail: isCleanResult(result) ? "" : result.verdict,
    })),
    findings: ofAll(({ findings }) => findings),
    blockers: ofAll(({ blockers }) => blockers),
    ...(accepted.length > 0 && { accepted }),
    plan: ofAll(({ plan }) => plan),
    steps: ofAll(({ steps }) => steps),
    details: { stacks: Object.fromEntries(outcomes.map(({ name, result }) => [name, result])) },
  });
}

function listOf(names: readonly string[]): string {
  const more = names.length > namesShown ? ` and ${names.length - namesShown} more` : "";
  return `${names.slice(0, namesShown).join(", ")}${more}`;
}
