// Builds the verdict of a run: its one-sentence summary and its exit code.

import { countText } from "../../core/count";
import { isInconclusiveCode, isTimeoutCode, pendingCode } from "../../core/inconclusive-codes";
import { outdatedVerdict } from "../outdated";
import { wholeDirector } from "../run-record";
import {
  hidesNode,
  isShellDeniedBlocker,
  isUnreachableBlocker,
  onlyRecords,
  type ResultPart,
  type RunResult,
} from "../run-result";
import { type ClusterHistory, clusterClauses } from "./cluster-detail";
import { directorClauses } from "./director-clauses";
import { errorClauses, resourceClauses } from "./engine-clauses";

/** The exit codes that all commands share. */
export const exitCodes = {
  asWanted: 0,
  error: 1,
  findings: 2,
  blocked: 3,
  unreachable: 4,
  /** A node is up but timed out, was not observed or is not verified yet, and there is no other blocker. */
  timedOut: 5,
  /** Returned for `--expect-no-changes`. Source: the Pulumi CLI, 3.260. */
  unexpectedChanges: 7,
} as const;

/** A run, with everything that its resources reported. */
export interface RunOutcome
  extends Pick<RunResult, "nodes" | "skipped" | "findings" | "blockers" | "outdated" | "plan" | "steps"> {
  /** The word for a node in this run: "node" or "instance". */
  readonly noun: string;
  /** True if a director was asked about its instances. */
  readonly hasInstances?: boolean;
  readonly isPreview: boolean;
  readonly hasSucceeded: boolean;
  readonly isCancelled: boolean;
  /** True if a resource was interrupted, so that its run record does not finish with an "ended" entry. */
  readonly isCutOff: boolean;
  readonly hasChanges: boolean;
  readonly expectsNoChanges: boolean;
  /** The stack has no earlier state for these nodes. */
  readonly isNew: boolean;
  /** The nodes of the resources that have an unknown input. */
  readonly uncompared: readonly string[];
  /** The nodes at the first observation. */
  readonly first: readonly ResultPart[];
  /** The names of what the completed steps changed: nodes, instances, the deployment or the director. */
  readonly changed: readonly string[];
  readonly clusters: readonly ClusterHistory[];
  readonly resources: RunResult["resources"];
  readonly messages: RunResult["messages"];
}

/** Part of every verdict that finds no fault in instances which only their director was asked about. */
export const agentsLimit = "BOSH does not report read-only disks or hung processes";

/** Longer lists of names are shown as a count. */
const namesShown = 4;

/** Returns the one-sentence summary of a run, and its exit code. */
export function verdictOf(outcome: RunOutcome): Pick<RunResult, "verdict" | "exitCode"> {
  const exitCode = exitCodeOf(outcome);
  const nodes =
    outcome.nodes.length === 0
      ? resourceClauses(outcome)
      : [...errorClauses(outcome), ...stateClauses(outcome, exitCode), ...workClauses(outcome, exitCode)];
  const outdated = outcome.outdated === undefined ? [] : [outdatedVerdict];
  const text = [
    ...interruptionClauses(outcome),
    ...nodes,
    ...skippedClauses(outcome),
    ...directorClauses(outcome),
    ...unreachableClauses(outcome),
    ...refusalClauses(outcome),
    ...clusterClauses(outcome),
    ...(outcome.hasInstances === true && isAllClear(exitCode) && isAllHealthy(outcome) ? [agentsLimit] : []),
    ...outdated,
  ].join("; ");
  return { verdict: sentence(text), exitCode };
}

/** Returns the verdict of a run that only removes resources from the state. Node health does not affect it. */
export function verdictOfStateRemoval(outcome: RunOutcome): Pick<RunResult, "verdict" | "exitCode"> {
  const { hasSucceeded, isPreview, resources } = outcome;
  const errors = errorClauses(outcome);
  const untouched = `the nodes ${isPreview ? "would not be" : "were not"} changed`;
  if (!hasSucceeded) {
    const failure = errors[0] ?? "not all resources were removed from the state";
    return { verdict: sentence(`${failure}; ${untouched}`), exitCode: exitCodes.error };
  }
  const count = resources.filter(
    ({ operation, type }) => operation === "delete" && type !== "pulumi:pulumi:Stack",
  ).length;
  const what = `${isPreview ? "would remove" : "removed"} ${countText(count, "resource")} from the state`;
  return { verdict: sentence(`${what}; ${untouched}`), exitCode: exitCodes.asWanted };
}

/** Returns the exit code of a run that has at least one blocker. */
export function exitCodeOfBlockers(blockers: RunResult["blockers"]): number {
  if (blockers.some(isUnreachableBlocker)) return exitCodes.unreachable;
  return blockers.every(({ reason }) => isInconclusiveCode(reason)) ? exitCodes.timedOut : exitCodes.blocked;
}

function exitCodeOf(outcome: RunOutcome): number {
  const { isPreview, hasSucceeded, hasChanges, expectsNoChanges, findings, steps, messages, nodes } = outcome;
  const blockers = outcome.blockers.filter(
    (blocker) => !isShellDeniedBlocker(blocker) && blocker.reason !== pendingCode,
  );
  if (blockers.length > 0) return exitCodeOfBlockers(blockers);
  const hasFaults = findings.some(({ severity }) => severity === "fault");
  const hasErrors =
    steps.some(({ outcome }) => outcome !== "done") || messages.some(({ severity }) => severity === "error");
  // A read-only BOSH client is denied a shell on every run. Neither that nor a node that is not verified yet may hide a fault.
  if (outcome.blockers.length > 0 && !hasErrors) return hasFaults ? exitCodes.findings : exitCodes.timedOut;
  // An unrepaired fault makes the Pulumi resource fail, but the exit code reports it as a finding rather than an error.
  if (!hasSucceeded) return hasFaults && !hasErrors ? exitCodes.findings : exitCodes.error;
  // The engine reports a preview as successful even if a resource could not be planned, so check the messages too.
  if (messages.some(({ severity }) => severity === "error")) return exitCodes.error;
  if (expectsNoChanges && hasChanges) return exitCodes.unexpectedChanges;
  if (hasFaults && !isPreview) return exitCodes.findings;
  // As in the Pulumi CLI, a preview that shows differences has succeeded.
  const showsPlan = isPreview && hasChanges && outcome.plan.length > 0;
  return nodes.some(isUnobserved) && !showsPlan ? exitCodes.timedOut : exitCodes.asWanted;
}

function isUnobserved(part: ResultPart): boolean {
  return part.isUnobserved === true;
}

function isHealthy({ health }: ResultPart): boolean {
  return health === "up";
}

function isAllHealthy({ nodes }: RunOutcome): boolean {
  return nodes.length > 0 && nodes.every(isHealthy);
}

function isAllClear(exitCode: number): boolean {
  return exitCode === exitCodes.asWanted || exitCode === exitCodes.unexpectedChanges;
}

/** Returns the nodes that were observed and differ from the declaration or do not work. */
function faultyNodes({ nodes, blockers }: RunOutcome): readonly ResultPart[] {
  const absent = new Set(blockers.filter(hidesNode).map(({ where }) => where));
  return nodes.filter((node) => !isHealthy(node) && !isUnobserved(node) && !absent.has(node.name));
}

function interruptionClauses({ isCancelled, isCutOff }: RunOutcome): readonly string[] {
  if (isCancelled) return ["stopped by the operator"];
  return isCutOff ? ["the run was interrupted"] : [];
}

/** Reports how many nodes have drifted or are in sync. A failed run never says "all are in sync", because that sounds like success. */
function stateClauses(outcome: RunOutcome, exitCode: number): readonly string[] {
  const { nodes, noun, uncompared } = outcome;
  if (uncompared.length > 0) {
    const subject = `${countText(uncompared.length, noun)} ${uncompared.length === 1 ? "was" : "were"}`;
    return [`${subject} not compared with the new declaration, because an input is not known yet`];
  }
  const [inSync, total] = [nodes.filter(isHealthy).length, countText(nodes.length, noun)];
  const isSingle = nodes.length === 1;
  if (inSync === nodes.length) {
    if (!isAllClear(exitCode)) return failureClauses(outcome, exitCode);
    const retired = outcome.findings.filter(({ kind }) => kind === "etcd-retired-member").map(({ where }) => where);
    if (retired.length > 0) return [`the retirement of ${listOrCount(retired, noun)} is not finished`];
    const left = outcome.findings.filter(({ kind }) => kind === "difference-left").length;
    if (left > 0) return [`no fault remains; ${countText(left, "difference")} left alone`];
    return [isSingle ? `the ${noun} is in sync` : `all ${total} are in sync`];
  }
  if (hasOnlyHeldReverts(outcome)) return ["no fault remains, only working changes"];
  const drifted = faultyNodes(outcome).map(({ name }) => name);
  if (drifted.length > 0) {
    if (isSingle) return [`${noun} ${drifted[0]} has drifted`];
    const list = drifted.length > namesShown ? "" : ` (${drifted.join(", ")})`;
    return [`${drifted.length} of ${total} ${drifted.length === 1 ? "has" : "have"} drifted${list}`];
  }
  if (inSync === 0) return [`${total} ${isSingle ? "was" : "were"} not observed`];
  return [`${inSync} of ${total} ${inSync === 1 ? "is" : "are"} in sync`];
}

function hasOnlyHeldReverts({ blockers, findings, plan, steps, nodes, isPreview }: RunOutcome): boolean {
  const faults = findings.filter(({ severity }) => severity === "fault");
  return (
    !isPreview &&
    plan.length === 0 &&
    faults.length > 0 &&
    faults.every(({ difference }) => difference === "working-change") &&
    blockers.length > 0 &&
    blockers.every(({ reason }) => reason === "revert-needs-consent") &&
    steps.every(({ outcome }) => outcome === "done") &&
    !nodes.some(isUnobserved)
  );
}

/** Reports why a run failed although all nodes are in sync. Returns nothing if an earlier clause of the verdict gives the reason. */
function failureClauses(outcome: RunOutcome, exitCode: number): readonly string[] {
  if (errorClauses(outcome).length > 0 || outcome.isCancelled || outcome.isCutOff) return [];
  if (exitCode === exitCodes.error) return ["the run failed"];
  if (exitCode !== exitCodes.findings) return [`the run ${outcome.isPreview ? "would" : "did"} not finish`];
  const faults = outcome.findings.filter(({ severity }) => severity === "fault");
  return [`${countText(faults.length, "problem")} found`];
}

/** Reports what was or would be done, and which nodes were not observed. */
function workClauses(outcome: RunOutcome, exitCode: number): readonly string[] {
  const { nodes, noun, steps, plan, isPreview, isNew, resources } = outcome;
  const unobserved = nodes.every(isUnobserved) ? [] : nodes.filter(isUnobserved).map(({ name }) => name);
  const verb = unobserved.length === 1 ? "was" : "were";
  const rest = unobserved.length === 0 ? [] : [`${listOrCount(unobserved, noun)} ${verb} not observed`];
  if (outcome.uncompared.length > 0) return rest;
  if (isPreview) {
    if (plan.length > 0) return [...rest, `\`up\` would take ${countText(plan.length, "step")}`];
    // After an edit of the declaration that the nodes already match, nothing else explains the exit code.
    const isStateBehind = isNew || (exitCode === exitCodes.unexpectedChanges && onlyRecords(outcome));
    const isInSync = nodes.every(isHealthy) && isAllClear(exitCode);
    return isStateBehind && isInSync ? ["`up` would only record the current state"] : rest;
  }
  // The program failed before any resource was reached.
  const isOnlyRead = resources.every(({ operation }) => operation === "refresh");
  if (isOnlyRead && errorClauses(outcome).length > 0 && nodes.every(isHealthy)) return [];
  const failed = steps.filter(({ outcome }) => outcome !== "done").length;
  const others = resources.filter(({ isDone, isTold }) => !isDone && !isTold).map(({ name }) => name);
  return [
    ...repairClauses(outcome),
    ...rest,
    ...(failed === 0 ? [] : [`${countText(failed, "step")} failed`]),
    ...(others.length === 0 ? [] : [`${listOrCount(others, "resource")} failed`]),
  ];
}

/** Names the nodes that were repaired. If there are none, names the nodes, instances or deployment that were changed. */
function repairClauses({ nodes, noun, first, steps, changed }: RunOutcome): readonly string[] {
  if (steps.length === 0) return ["nothing was changed"];
  const places = changed.filter((name) => name !== wholeDirector);
  if (places.length === 0) return [];
  const before = new Map(first.map((part) => [part.name, part]));
  // A node counts as repaired if it was unhealthy at the first observation. A node that only helped to repair another does not count.
  // If a node was not observed at first, it counts only if a step changed it.
  const wasRepaired = (name: string): boolean => {
    const earlier = before.get(name);
    return earlier === undefined || isUnobserved(earlier) ? places.includes(name) : !isHealthy(earlier);
  };
  const repaired = nodes
    .filter(isHealthy)
    .map(({ name }) => name)
    .filter(wasRepaired);
  if (repaired.length > 0) return [`repaired ${listOrCount(repaired, noun)}`];
  return [`changed ${listOrCount(places, noun)}`];
}

/** Counts the instances that an operator stopped or ignored. */
export function skippedClauses({ skipped = [] }: Pick<RunResult, "skipped">): readonly string[] {
  const counts = (["stopped", "ignored"] as const)
    .map((state) => ({ state, count: skipped.filter((instance) => instance.state === state).length }))
    .filter(({ count }) => count > 0)
    .map(({ state, count }) => `${count} ${state}`);
  return counts.length === 0 ? [] : [`not checked: ${counts.join(", ")}`];
}

function unreachableClauses({ blockers, noun }: RunOutcome): readonly string[] {
  const clause = (found: RunOutcome["blockers"], problem: string) => {
    const nodes = [...new Set(found.map(({ where }) => where))];
    return nodes.length === 0 ? [] : [`${listOrCount(nodes, noun)} ${problem}`];
  };
  const timedOut = blockers.filter(({ reason }) => isTimeoutCode(reason));
  const pending = blockers.filter(({ reason }) => reason === pendingCode);
  return [
    ...clause(blockers.filter(isUnreachableBlocker), "cannot be reached"),
    ...clause(timedOut, "timed out"),
    ...clause(pending, "could not be verified yet"),
  ];
}

function refusalClauses({ blockers }: RunOutcome): readonly string[] {
  const refusals = blockers.filter(
    (own) => !isUnreachableBlocker(own) && !isInconclusiveCode(own.reason) && !isShellDeniedBlocker(own),
  );
  const reasons = [...new Set(refusals.map(({ reason }) => reason))];
  return reasons.length === 0 ? [] : [`refused: ${reasons.join(", ")}`];
}

function listOrCount(names: readonly string[], noun: string): string {
  return names.length > namesShown ? countText(names.length, noun) : names.join(", ");
}

/** Capitalizes the text and ends it with a period. */
export function sentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;
}
