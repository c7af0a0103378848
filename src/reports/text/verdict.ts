// The one sentence that a run comes to, and its exit code.

import { countText } from "../../core/count";
import { isTimeoutCode } from "../../core/probe-timeout";
import { outdatedVerdict } from "../outdated";
import type { ReportHealth } from "../report";
import { wholeDirector } from "../run-record";
import { isAbsence, isDenial, type ResultPart, type RunResult } from "../run-result";

/** What the exit codes of every command mean. */
export const exitCodes = {
  asWanted: 0,
  error: 1,
  findings: 2,
  blocked: 3,
  unreachable: 4,
  /** A node is up and timed out or was not observed, and nothing else is refused. */
  timedOut: 5,
  /** Of `--expect-no-changes`. Source: the Pulumi CLI, 3.260. */
  unexpectedChanges: 7,
} as const;

/** A run and all that its resources told of it. */
export interface RunOutcome
  extends Pick<RunResult, "nodes" | "skipped" | "findings" | "blockers" | "outdated" | "plan" | "steps"> {
  /** What nodes are called here: "node" or "instance". */
  readonly noun: string;
  readonly isPreview: boolean;
  readonly hasSucceeded: boolean;
  readonly isCancelled: boolean;
  /** What was told of a resource has no end. */
  readonly isCutOff: boolean;
  readonly hasChanges: boolean;
  readonly expectsNoChanges: boolean;
  /** Nothing was recorded of these nodes before. */
  readonly isNew: boolean;
  /** The nodes as they were seen first. */
  readonly first: readonly ResultPart[];
  /** The places that finished steps changed: nodes, instances, a deployment or the director. */
  readonly changed: readonly string[];
  readonly clusters: readonly {
    readonly name: string;
    readonly now: Omit<ResultPart, "name">;
    /** Its health at each look, in order. */
    readonly past: readonly ReportHealth[];
  }[];
  readonly resources: RunResult["resources"];
  readonly messages: RunResult["messages"];
}

/** More names than that are a number. */
const namesShown = 4;

/** How things are in one sentence, and the exit code. */
export function verdictOf(outcome: RunOutcome): Pick<RunResult, "verdict" | "exitCode"> {
  const exitCode = exitCodeOf(outcome);
  const nodes =
    outcome.nodes.length === 0
      ? resourcesSaid(outcome)
      : [...errorsSaid(outcome), ...stateSaid(outcome, exitCode), ...workSaid(outcome, exitCode)];
  const stopped = outcome.isCancelled ? ["stopped by the operator"] : outcome.isCutOff ? ["cut off"] : [];
  const outdated = outcome.outdated === undefined ? [] : [outdatedVerdict];
  const text = [
    ...stopped,
    ...nodes,
    ...skippedSaid(outcome),
    ...directorSaid(outcome),
    ...absentSaid(outcome),
    ...refusedSaid(outcome),
    ...clustersSaid(outcome),
    ...outdated,
  ].join("; ");
  return { verdict: sentence(text), exitCode };
}

/** Of a stack whose resources are taken out of its state. How its nodes are does not matter to that. */
export function verdictOfForgetting(outcome: RunOutcome): Pick<RunResult, "verdict" | "exitCode"> {
  const { hasSucceeded, isPreview, resources } = outcome;
  const errors = errorsSaid(outcome);
  const untouched = "the nodes stay as they are";
  if (!hasSucceeded) {
    const failure = errors[0] ?? "not all resources were removed from the state";
    return { verdict: sentence(`${failure}; ${untouched}`), exitCode: exitCodes.error };
  }
  const count = resources.filter(
    ({ operation, type }) => operation === "delete" && type !== "pulumi:pulumi:Stack",
  ).length;
  const what = `what is recorded of ${countText(count, "resource")} ${isPreview ? "would be" : "is"} forgotten`;
  return { verdict: sentence(`${what}; ${untouched}`), exitCode: exitCodes.asWanted };
}

function exitCodeOf(outcome: RunOutcome): number {
  const { isPreview, hasSucceeded, hasChanges, expectsNoChanges, findings, steps, messages, nodes } = outcome;
  const blockers = outcome.blockers.filter((blocker) => !isDenial(blocker));
  if (blockers.some(isAbsence)) return exitCodes.unreachable;
  if (blockers.length > 0) return blockers.every(isTimeout) ? exitCodes.timedOut : exitCodes.blocked;
  const hasFaults = findings.some(({ severity }) => severity === "fault");
  const hasErrors = steps.some(({ outcome }) => outcome !== "done") || messages.some((one) => one.severity === "error");
  // A client that may only read gets this on every run, so a fault that the director reports has to take precedence.
  if (outcome.blockers.some(isDenial) && !hasErrors) return hasFaults ? exitCodes.findings : exitCodes.timedOut;
  // What was left as it is has failed the resource, and is no error.
  if (!hasSucceeded) return hasFaults && !hasErrors ? exitCodes.findings : exitCodes.error;
  // A preview goes on where a resource could not be planned.
  if (messages.some(({ severity }) => severity === "error")) return exitCodes.error;
  if (expectsNoChanges && hasChanges) return exitCodes.unexpectedChanges;
  if (hasFaults && !isPreview) return exitCodes.findings;
  // A preview that shows differences has done its work, as the Pulumi CLI has it.
  const showsPlan = isPreview && hasChanges && outcome.plan.length > 0;
  return nodes.some(isUnobserved) && !showsPlan ? exitCodes.timedOut : exitCodes.asWanted;
}

function isUnobserved(part: ResultPart): boolean {
  return part.isUnobserved === true;
}

function isWhole({ health }: ResultPart): boolean {
  return health === "up";
}

function isAllClear(exitCode: number): boolean {
  return exitCode === exitCodes.asWanted || exitCode === exitCodes.unexpectedChanges;
}

/** Returns the nodes that were observed and differ from the declaration or do not work. */
function faultyNodes({ nodes, blockers }: RunOutcome): readonly ResultPart[] {
  const absent = new Set(blockers.filter((one) => isAbsence(one) || isTimeout(one)).map(({ where }) => where));
  return nodes.filter((node) => !isWhole(node) && !isUnobserved(node) && !absent.has(node.name));
}

/** Says how many nodes are as declared. "All" is only said of a run that went well, as it reads as an all-clear. */
function stateSaid(outcome: RunOutcome, exitCode: number): readonly string[] {
  const { nodes, noun } = outcome;
  const whole = nodes.filter(isWhole).length;
  const count = countText(nodes.length, noun);
  const isSingle = nodes.length === 1;
  if (nodes.every(isUnobserved)) return [`${count} ${isSingle ? "was" : "were"} not observed`];
  if (whole === nodes.length) {
    if (!isAllClear(exitCode)) return troubleSaid(outcome, exitCode);
    return [isSingle ? `the ${noun} is as declared` : `all ${count} are as declared`];
  }
  if (!isSingle) return [`${whole} of ${count} ${whole === 1 ? "is" : "are"} as declared`];
  return [
    faultyNodes(outcome).length > 0 ? `${noun} ${names(nodes)} is not as declared` : `1 ${noun} was not observed`,
  ];
}

/** Says why a run did not go well although no node has a fault, unless another part of the verdict opens with it. */
function troubleSaid(outcome: RunOutcome, exitCode: number): readonly string[] {
  if (errorsSaid(outcome).length > 0 || outcome.isCancelled || outcome.isCutOff) return [];
  if (exitCode === exitCodes.error) return ["it failed"];
  if (exitCode !== exitCodes.findings) return [outcome.isPreview ? "up would not finish" : "it did not finish"];
  const faults = outcome.findings.filter(({ severity }) => severity === "fault");
  return [`${countText(faults.length, "problem")} found`];
}

/** Says what was or would be done, and names the nodes that are left. */
function workSaid(outcome: RunOutcome, exitCode: number): readonly string[] {
  const { nodes, steps, plan, isPreview, isNew, resources } = outcome;
  // The state has named a single node already.
  const off = nodes.length === 1 ? [] : faultyNodes(outcome);
  const unobserved = nodes.every(isUnobserved) ? [] : nodes.filter(isUnobserved);
  const rest = [
    ...(off.length === 0 ? [] : [`${names(off)} ${off.length === 1 ? "is" : "are"} not`]),
    ...(unobserved.length === 0
      ? []
      : [`${names(unobserved)} ${unobserved.length === 1 ? "was" : "were"} not observed`]),
  ];
  if (isPreview) {
    if (plan.length > 0) return [...rest, `up would take ${countText(plan.length, "step")}`];
    return isNew && nodes.every(isWhole) && isAllClear(exitCode) ? ["up records that and touches nothing"] : rest;
  }
  // The program failed before any resource was reached.
  const isOnlyRead = resources.every(({ operation }) => operation === "refresh");
  if (isOnlyRead && errorsSaid(outcome).length > 0 && nodes.every(isWhole)) return [];
  const failed = steps.filter(({ outcome }) => outcome !== "done").length;
  const others = resources.filter(({ isDone, isTold }) => !isDone && !isTold);
  return [
    ...repairsSaid(outcome),
    ...rest,
    ...(failed === 0 ? [] : [`${countText(failed, "step")} failed`]),
    ...(others.length === 0 ? [] : [`${names(others)} failed`]),
  ];
}

/** Names the nodes that were repaired or, if there are none, the places that were changed. */
function repairsSaid({ nodes, first, steps, changed }: RunOutcome): readonly string[] {
  if (steps.length === 0) return ["nothing was touched"];
  const places = changed.filter((name) => name !== wholeDirector);
  if (places.length === 0) return [];
  const before = new Map(first.map((part) => [part.name, part]));
  // A healthy member that takes part in the repair of another was not repaired. Nor was one that merely had not been observed.
  const repaired = nodes.filter(isWhole).filter(({ name }) => {
    const earlier = before.get(name);
    return earlier === undefined || isUnobserved(earlier) ? places.includes(name) : !isWhole(earlier);
  });
  if (repaired.length > 0) return [`${names(repaired)} repaired`];
  return [`${names(places.map((name) => ({ name })))} changed`];
}

/** Counts the instances that an operator stopped or ignored. */
export function skippedSaid({ skipped = [] }: Pick<RunResult, "skipped">): readonly string[] {
  const counts = (["stopped", "ignored"] as const)
    .map((state) => ({ state, count: skipped.filter((instance) => instance.state === state).length }))
    .filter(({ count }) => count > 0)
    .map(({ state, count }) => `${count} ${state}`);
  return counts.length === 0 ? [] : [`not checked: ${counts.join(", ")}`];
}

/** Counts the changes to the whole director, planned or made. */
function directorSaid({ isPreview, plan, steps }: RunOutcome): readonly string[] {
  const all = isPreview ? plan : steps.filter(({ outcome }) => outcome === "done");
  const count = all.filter(({ where }) => where === wholeDirector).length;
  return count === 0 ? [] : [`${countText(count, "director-wide change")} ${isPreview ? "planned" : "made"}`];
}

/** What the engine or a resource without findings has called an error. */
function errorsSaid({ messages }: RunOutcome): readonly string[] {
  const [first] = messages.filter(({ severity }) => severity === "error");
  return first === undefined ? [] : [`it failed: ${first.text.split("\n")[0]?.replace(/:$/, "")}`];
}

const planned = { create: "to create", update: "to update", replace: "to replace", delete: "to delete" } as const;
const made = { create: "created", update: "updated", replace: "replaced", delete: "deleted" } as const;

/** Of a stack that leaves no word of nodes. */
function resourcesSaid(outcome: RunOutcome): readonly string[] {
  const { resources, isPreview, hasSucceeded } = outcome;
  const counts = Object.entries(isPreview ? planned : made).flatMap(([operation, word]) => {
    const count = resources.filter((one) => one.operation === operation && one.isDone).length;
    return count === 0 ? [] : [`${countText(count, "resource")} ${word}`];
  });
  const errors = errorsSaid(outcome);
  const failed = errors.length > 0 || hasSucceeded ? errors : ["it failed"];
  return counts.length + failed.length === 0 ? ["nothing differs from what is declared"] : [...failed, ...counts];
}

function absentSaid({ blockers }: RunOutcome): readonly string[] {
  const said = (found: RunOutcome["blockers"], what: string) => {
    const nodes = [...new Set(found.map(({ where }) => where))];
    return nodes.length === 0 ? [] : [`${names(nodes.map((name) => ({ name })))} ${what}`];
  };
  return [...said(blockers.filter(isAbsence), "cannot be reached"), ...said(blockers.filter(isTimeout), "timed out")];
}

function isTimeout({ reason }: RunOutcome["blockers"][number]): boolean {
  return isTimeoutCode(reason);
}

function refusedSaid({ blockers }: RunOutcome): readonly string[] {
  const reasons = [
    ...new Set(
      blockers.filter((one) => !isAbsence(one) && !isTimeout(one) && !isDenial(one)).map(({ reason }) => reason),
    ),
  ];
  return reasons.length === 0 ? [] : [`refused: ${reasons.join(", ")}`];
}

function clustersSaid({ clusters, steps }: RunOutcome): readonly string[] {
  return clusters.flatMap(({ name, now, past }) => {
    if (now.health === "down" || now.health === "unknown") return [`${name}: ${now.detail}`];
    if (steps.length === 0) return now.health === "up" ? [] : [`${name} has its quorum`];
    if (past.includes("down")) return [`${name} has its quorum again`];
    // What could not be seen for a while may have been there all the time.
    return [past.includes("unknown") ? `${name} has its quorum` : `${name} kept its quorum`];
  });
}

function names(parts: readonly Pick<ResultPart, "name">[]): string {
  return parts.length > namesShown ? String(parts.length) : parts.map(({ name }) => name).join(", ");
}

/** Parts of a verdict as a sentence. */
export function sentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;
}
