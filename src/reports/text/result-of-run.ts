// Builds the result of a `preview` or `up` from the Pulumi engine's events and the run records (the logs that the resources write).

import { worded } from "../../core/advice";
import { acceptedField } from "../../core/consent/ids";
import { knownFields } from "../../core/known-fields";
import { chooseNextStep, type Situation } from "../../core/next-step";
import { uniqueBy } from "../../core/unique-by";
import { outdatedField } from "../outdated";
import { isStepFailure, oldestBackup, wholeDirector } from "../run-record";
import { type ResultPart, type RunResult, runResult } from "../run-result";
import type { UpRun } from "../up-run";
import { type Machines, machinesOf } from "./machines";
import { acceptedInRun, unusedInRun } from "./up/consents";
import { isRecorded, type ResourceRun, recordedObservations, resourceRunsOf, stepsOf } from "./up/resources";
import { type RunOutcome, verdictOf, verdictOfStateRemoval } from "./verdict";

interface CommandRun extends Pick<Situation, "repair" | "hasUnfinishedRestore"> {
  /** Such as "preview". */
  readonly command: string;
  readonly run: UpRun;
  /** True if any change is an error (`--expect-no-changes`). Default: false. */
  readonly expectsNoChanges?: boolean;
  readonly hasChanges: boolean;
  /** True if the run only removes resources from the state. Default: false. */
  readonly forgets?: boolean;
}

export function resultOfRun({
  command,
  run,
  hasChanges,
  expectsNoChanges = false,
  forgets = false,
  repair,
  hasUnfinishedRestore,
}: CommandRun): RunResult {
  const runs = resourceRunsOf(run).filter((resourceRun) => forgets || !isRemoved(resourceRun, run));
  const ends = runs.flatMap(({ entries }) => entries.findLast((entry) => entry.kind === "ended") ?? []);
  const machines = machinesOf(runs);
  const named = <Item extends { readonly where: string }>(item: Item): Item => ({
    ...item,
    where: machines.nameOf(item.where),
  });
  const blockers = uniqueBy(
    ends.flatMap((end) => end.blockers).map(named),
    ({ reason, message }) => `${reason} ${message}`,
  );
  const findings = findingsOfMachines(
    ends.flatMap((end) => end.findings),
    machines,
  );
  const uncompared = [...new Set(machinesOf(runs.filter(({ isDeferred }) => isDeferred)).now.map(({ name }) => name))];
  const nodes = machines.now.map((node) => markUncompared(withFaults(node, findings), uncompared));
  const resources = run.resources.map((resource) => {
    const { type, name, operation, isDone, changes } = resource;
    const isTold = isRecorded(resource, runs);
    return { type, name, operation, isDone, isTold, changes: isTold ? [] : changes };
  });
  const taken = runs.flatMap(stepsOf);
  const steps = taken.map(({ where, title, outcome, message, seconds, command }) => {
    // Include the command only for steps that change the whole BOSH director. Other steps run long scripts, which only the report shows.
    const shown = where === wholeDirector ? command : undefined;
    return { where: machines.nameOf(where), title, outcome, message, ...knownFields({ seconds, command: shown }) };
  });
  const changed = taken.filter(({ outcome }) => outcome === "done").flatMap((step) => step.changed ?? [step.where]);
  const reported = [...steps, ...blockers].map(({ message }) => message);
  const messages = [
    ...run.messages.map(({ severity, resource, text }) => ({ severity, resource, text })),
    ...runs.flatMap(failuresOf).filter(({ text }) => !reported.includes(text)),
  ];
  const outdated = outdatedField(ends.flatMap((end) => end.outdated ?? []));
  const outcome: RunOutcome = {
    ...outdated,
    noun: runs.flatMap(recordedObservations).some(({ of }) => of === "nodes") ? "node" : "instance",
    hasInstances: runs.flatMap(recordedObservations).some(({ of }) => of === "instances"),
    isPreview: command === "preview",
    hasSucceeded: run.hasSucceeded,
    isCancelled: run.isCancelled,
    isCutOff: runs.some(({ entries }) => entries.at(-1)?.kind !== "ended"),
    hasChanges,
    expectsNoChanges,
    isNew: resources.some(({ operation, isTold }) => operation === "create" && isTold),
    uncompared,
    first: machines.first,
    changed: [...new Set(changed.map(machines.nameOf))],
    skipped: machines.skipped,
    nodes,
    clusters: runs.flatMap(clusterHistory),
    blockers,
    findings,
    plan: mergePlans(ends.flatMap(({ plan }) => plan)).map(named),
    steps,
    resources,
    messages,
  };
  const forgetting = { command, about: run.stack, seconds: run.seconds, messages, steps, resources };
  if (forgets) return runResult({ ...forgetting, ...verdictOfStateRemoval(outcome) });
  const deferredRisks = ends.flatMap((end) => end.deferredRisks ?? []);
  const isPlanned =
    command !== "refresh" && !run.isCancelled && run.messages.every(({ severity }) => severity !== "error");
  const hasRepair = outcome.plan.some(({ changesNode }) => changesNode !== false);
  const next = chooseNextStep({ blockers, findings, repair: hasRepair ? repair : undefined, hasUnfinishedRestore });
  return runResult({
    ...(next && { next: worded(next) }),
    command,
    about: run.stack,
    ...verdictOf(outcome),
    seconds: run.seconds,
    nodes,
    ...(machines.skipped.length > 0 && { skipped: machines.skipped }),
    clusters: outcome.clusters.map(({ name, now }) => ({ name, ...now })),
    ...knownFields({
      backup: oldestBackup(runs.flatMap((resourceRun) => recordedObservations(resourceRun).at(-1) ?? [])),
      service: serviceIn(runs),
    }),
    findings: [...findings, ...(isPlanned ? unusedInRun(run) : [])],
    blockers,
    ...(deferredRisks.length > 0 && { deferredRisks }),
    ...acceptedField(acceptedInRun(run).map(named)),
    ...outdated,
    plan: outcome.plan,
    steps: outcome.steps,
    resources,
    messages,
  });
}

/** A StaticPod or NodeService sees too little to judge a cluster, and several control planes have no common answer. */
function serviceIn(runs: readonly ResourceRun[]): RunResult["service"] {
  const [only, ...others] = runs.filter(({ type }) => type.endsWith("ControlPlane"));
  return only === undefined || others.length > 0 ? undefined : recordedObservations(only).at(-1)?.service;
}

/** A resource that the program no longer declares is still refreshed first. Its faults and its plan are not part of the result. */
function isRemoved({ type, name }: ResourceRun, { resources }: UpRun): boolean {
  const own = resources.filter(
    (resource) => resource.type === type && resource.name === name && resource.operation !== "refresh",
  );
  return own.length > 0 && own.every(({ operation, isDone }) => operation === "delete" && isDone);
}

/**
 * Merges the steps of all resources into one plan. Steps that change the whole BOSH director come first, because they run first.
 * An interrupted run may have left the resurrector paused. If both a director-wide step and a deployment's step would remove that
 * pause, the deployment's step is dropped.
 */
export function mergePlans(steps: RunResult["plan"]): RunResult["plan"] {
  const ofDirector = steps.filter(({ where }) => where === wholeDirector);
  const commands = new Set(ofDirector.map(({ command }) => command));
  // Check the kind too. A repair also removes its own pause at the end, with the same command, and that step must stay in the plan.
  const isDone = ({ kind, command }: RunResult["plan"][number]): boolean =>
    kind === "undoPause" && commands.has(command);
  const others = steps.filter((step) => step.where !== wholeDirector && !isDone(step));
  return [...ofDirector, ...others];
}

/** Uses one name per machine, and drops a "service not running" finding if the BOSH director reports the same failure. */
function findingsOfMachines(findings: RunResult["findings"], machines: Machines): RunResult["findings"] {
  const left = findings.filter(({ severity, where }) => severity === "note" || !machines.isLeftToEtcd(where));
  const ofDirector = left.filter(({ where }) => machines.nameOf(where) !== where);
  const isDuplicate = ({ kind, where, about = "" }: RunResult["findings"][number]): boolean =>
    kind === "service-not-running" &&
    ofDirector.some(
      (other) => machines.nameOf(other.where) === where && machines.failingComponents(other.where).includes(about),
    );
  return left
    .filter((finding) => !isDuplicate(finding))
    .map((finding) => ({ ...finding, where: machines.nameOf(finding.where) }));
}

// A node can have drifted while everything runs: it may have a stray file, or a manifest that the kubelet has not read yet.
function withFaults(node: ResultPart, findings: RunResult["findings"]): ResultPart {
  const hasFault = findings.some(
    ({ severity, kind, where }) => (severity === "fault" || kind === "left-alone") && where === node.name,
  );
  return hasFault && node.health === "up" ? { ...node, health: "partial", detail: "running, but has drifted" } : node;
}

function markUncompared(node: ResultPart, uncompared: readonly string[]): ResultPart {
  if (node.health !== "up" || !uncompared.includes(node.name)) return node;
  return { ...node, detail: "running, but not compared with the new declaration" };
}

/** Returns a cluster's current health and its health at each observation. */
function clusterHistory(run: ResourceRun): RunOutcome["clusters"] {
  const states = recordedObservations(run).flatMap(({ whole }) => whole ?? []);
  const last = states.at(-1);
  if (last === undefined) return [];
  const { name, health, why, headline } = last;
  return [
    { name, now: { health, detail: why, ...(headline && { headline }) }, past: states.map((state) => state.health) },
  ];
}

/** Returns the reasons why a repair stopped, except for failures that a step already reports. */
function failuresOf({ type, name, entries }: ResourceRun): RunResult["messages"] {
  const end = entries.findLast((entry) => entry.kind === "ended");
  const ofSteps = new Set(end?.failureFindings?.filter(isStepFailure).map(({ cause }) => cause));
  const failures = [...new Set(end?.failures)].filter((text) => !ofSteps.has(text));
  return failures.map((text) => ({ severity: "error", resource: `${type} ${name}`, text }));
}

/** Returns the one-sentence summary of a stored run. */
export function summarizeStoredRun(stored: {
  readonly command: string;
  readonly isOver: boolean;
  readonly run: UpRun;
}): string {
  const { command, isOver, run } = stored;
  if (!isOver) return "The run has not finished: it is still running or was killed.";
  if (command === "restore-files")
    return `${run.hasSucceeded ? "Wrote" : "Could not write all of"} the certificates and settings from a backup.`;
  // The usual verdict does not fit `undo`: the restored files rarely match the declaration.
  if (command === "undo")
    return `${run.hasSucceeded ? "Restored" : "Could not restore all of"} the files that an earlier run replaced.`;
  if (command === "undelete")
    return `${run.hasSucceeded ? "Brought back" : "Could not bring back all of"} the deleted objects.`;
  return resultOfRun({ command, run, hasChanges: false, forgets: command === "destroy" }).verdict;
}
