// What became of each cluster, what follows from that for the next one, and all of it as one result.

import { countText } from "../core/count";
import { stepKey } from "../core/planned-step";
import { isAbsence, type RunResult, runResult } from "../reports/run-result";

export interface ClusterOutcome {
  readonly name: string;
  readonly result: RunResult;
}

/** Did its command succeed, with nothing left to do or to mend? */
export function isWell({ command, exitCode, findings, plan, resources, nodes, clusters }: RunResult): boolean {
  if ([...nodes, ...clusters].some(({ health }) => health !== "up")) return false;
  // A backup that is due has neither findings nor steps.
  const isDue = command === "preview" && resources.some(({ operation, isTold }) => !isTold && isChange(operation));
  return exitCode === 0 && !isDue && plan.length === 0 && findings.every(({ severity }) => severity === "note");
}

export function isChange(operation: string): boolean {
  return !["same", "refresh", "read"].includes(operation);
}

/**
 * May the next cluster be changed after this one? What fails in one may fail in all, and whoever holds a lock is at work there. A refusal counts
 * as a failure: it may be what an earlier run has left. Only nodes that are away hold up no other cluster.
 */
export function letsOthersGoOn({ exitCode, steps, blockers, findings }: RunResult): boolean {
  if (exitCode === 0) return true;
  const away = new Set(blockers.map(({ where }) => where));
  return (
    blockers.length > 0 &&
    blockers.every(isAbsence) &&
    steps.every(({ outcome, where }) => outcome === "done" && !away.has(where)) &&
    findings.every(({ severity, where }) => severity === "note" || away.has(where))
  );
}

/** Does a later preview have a step, an ailing node or a change of a resource that an earlier one had not? */
export function hasNews(shown: RunResult, now: RunResult): boolean {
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

/** As within one stack: what cannot be reached, is refused, has failed, was found, would change. */
const gravestFirst = [4, 3, 1, 2, 5, 7];
const namesShown = 4;

/** `remarks`: further parts of the verdict. */
export function fleetResult(
  command: string,
  about: string,
  outcomes: readonly ClusterOutcome[],
  remarks: readonly string[] = [],
): RunResult {
  const namesOf = (is: (result: RunResult) => boolean) =>
    outcomes.filter(({ result }) => is(result)).map(({ name }) => name);
  const [unwell, changed] = [namesOf((result) => !isWell(result)), namesOf(({ steps }) => steps.length > 0)];
  const count = countText(outcomes.length, "cluster");
  const state = [
    unwell.length === 0
      ? `Nothing is wrong in ${count}`
      : `${unwell.length} of ${count} ${unwell.length === 1 ? "needs" : "need"} attention: ${listOf(unwell)}`,
    ...(changed.length === 0 ? [] : [`steps were taken in ${listOf(changed)}`]),
  ];
  const ofAll = <Part extends { readonly where: string }>(partsOf: (result: RunResult) => readonly Part[]) =>
    outcomes.flatMap(({ name, result }) =>
      partsOf(result).map((part) => ({ ...part, where: `${name}/${part.where}` })),
    );
  return runResult({
    command,
    about,
    verdict: `${[...state, ...remarks].join("; ")}.`,
    exitCode: gravestFirst.find((code) => outcomes.some(({ result }) => result.exitCode === code)) ?? 0,
    clusters: outcomes.map(({ name, result }) => ({
      name,
      health: isWell(result) ? "up" : result.nodes.length === 0 ? "unknown" : "partial",
      detail: isWell(result) ? "" : result.verdict,
    })),
    findings: ofAll(({ findings }) => findings),
    blockers: ofAll(({ blockers }) => blockers),
    plan: ofAll(({ plan }) => plan),
    steps: ofAll(({ steps }) => steps),
    details: { stacks: Object.fromEntries(outcomes.map(({ name, result }) => [name, result])) },
  });
}

function listOf(names: readonly string[]): string {
  const more = names.length > namesShown ? ` and ${names.length - namesShown} more` : "";
  return `${names.slice(0, namesShown).join(", ")}${more}`;
}
