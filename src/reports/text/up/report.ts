// Builds the report of an `up` from the run records (the logs that the resources write). For a resource without a record, it uses the
// Pulumi engine's events.

import { acceptedText } from "../../../core/consent/ids";
import type { StoredFinding } from "../../../core/finding";
import type { Report, ReportAuthor, ReportEvent, ReportStep, ReportTopology } from "../../report";
import { isStepFailure } from "../../run-record";
import type { UpResource, UpRun } from "../../up-run";
import { notesOf } from "../html/parts";
import { localTimeOf } from "../local-time";
import { summarizeStoredRun } from "../result-of-run";
import { listedItems, unresolvedFindings, upActions } from "./actions";
import { acceptedInRun } from "./consents";
import { isRecorded, lanesOf, type ResourceRun, recordedObservations, resourceRunsOf, stepsOf } from "./resources";

/** Who started the run, with which command, and whether it has finished. */
export type UpAuthor = Omit<ReportAuthor, "atMs"> & {
  readonly command: string;
  readonly isOver: boolean;
  /** Default: "quorate". */
  readonly tool?: string | undefined;
};

/** Builds the report of one run: the remaining problems, each node's health over time, and every step with its outcome. */
export function reportOfUp(run: UpRun, author?: UpAuthor): Report {
  const runs = resourceRunsOf(run);
  const ends = runs.flatMap(({ entries }) => entries.findLast((entry) => entry.kind === "ended") ?? []);
  const blockers = ends.flatMap((end) => end.blockers);
  const unresolved = unresolvedFindings(run, ends);
  const actions = upActions(blockers, unresolved);
  const cutOff = runs.filter(({ entries }) => entries.at(-1)?.kind !== "ended");
  const { isOver = true, command = "up", tool = "quorate" } = author ?? {};
  const isGood = run.hasSucceeded && isOver && actions.length === 0 && cutOff.length === 0;
  const others = run.resources.filter((resource) => resource.operation !== "refresh" && !isRecorded(resource, runs));
  const repairs = runs.flatMap((resourceRun) => repairSteps(resourceRun, unresolved));
  const steps = [...repairs, ...others.flatMap((resource) => stepOf(resource, run, runs))].sort(
    (a, b) => (a.atSeconds ?? 0) - (b.atSeconds ?? 0),
  );
  const seconds = Math.max(run.seconds, ...runs.flatMap(({ entries }) => entries.map(({ atSeconds }) => atSeconds)));
  // Pad the timeline so that the final state is visible.
  const endSeconds = seconds * 1.03 + 1;
  return {
    origin: runs.flatMap(recordedObservations).some(({ isSimulated }) => isSimulated === true) ? "simulated-up" : "up",
    title: `${tool} ${command}: ${run.stack}`,
    summary: summarizeStoredRun({ command, isOver, run }),
    isGood,
    facts: [{ name: "Cluster", value: run.stack }],
    author: author && { ...author, atMs: run.startedAtMs },
    startsAt: localTimeOf(run.startedAtMs),
    seconds,
    actions,
    figures: [],
    tallies: [],
    lanes: runs.flatMap((resourceRun) =>
      lanesOf(resourceRun, runs.length > 1, endSeconds, listedItems(blockers, unresolved)),
    ),
    events: runs.flatMap(waitsOf),
    steps,
    topologies: topologiesOf(runs),
    tables: [],
    notes: [
      ...notesOf("Accepted risks", acceptedInRun(run).map(acceptedText)),
      ...notesOf(
        "Interrupted",
        cutOff.map(({ name }) => `${name} did not finish. This report shows what it did before it was interrupted.`),
      ),
      ...notesOf(
        "Unchanged",
        others.filter(({ operation }) => operation === "same").map(({ name }) => name),
      ),
    ],
  };
}

/** Returns the steps of a resource. The message of a failed step is omitted if the report's list of next actions already shows it. */
function repairSteps(run: ResourceRun, unresolved: readonly StoredFinding[]): readonly ReportStep[] {
  const listed = new Set(unresolved.map((finding) => (isStepFailure(finding) ? finding.evidence : finding.cause)));
  // The title of a BOSH step already names its instance or deployment.
  const isPlaceInTitle = recordedObservations(run).some(({ of }) => of === "instances");
  return stepsOf(run).map(({ parts, ...step }) => ({
    ...step,
    ...(parts && { title: parts.action, reason: parts.reason }),
    isPlaceInTitle,
    message: listed.has(step.message) ? "" : step.message,
  }));
}

/** Returns a step for a resource that has no run record, from the engine's events. An unchanged resource has no step. */
function stepOf(resource: UpResource, { resources }: UpRun, runs: readonly ResourceRun[]): readonly ReportStep[] {
  const { name, operation, isDone, seconds } = resource;
  if (operation === "same") return [];
  // This step has a wall-clock time, but run records may use a simulated clock, which runs ahead. Shift the step if necessary, so that
  // it still appears after the resources that finished before it.
  const earlier = runs.filter((run) =>
    resources
      .filter((other) => isRecorded(other, [run]))
      .every((other) => other.atSeconds + other.seconds <= resource.atSeconds),
  );
  const atSeconds = Math.max(resource.atSeconds, ...earlier.map(({ entries }) => entries.at(-1)?.atSeconds ?? 0));
  const title = `${operation.replace(/-/g, " ")} ${name}`;
  const outcome = isDone ? "done" : "failed";
  return [{ title, where: name, isPlaceInTitle: true, command: undefined, outcome, atSeconds, seconds, message: "" }];
}

/** Returns the waits of a run as events. A reason is omitted if an observation already shows it. */
function waitsOf(run: ResourceRun): readonly ReportEvent[] {
  const details = recordedObservations(run).flatMap(({ places }) =>
    places.flatMap(({ items }) => items.map(({ detail }) => detail)),
  );
  return run.entries.flatMap((entry) => {
    if (entry.kind !== "said") return [];
    const { atSeconds, text, wait } = entry;
    if (wait?.target === undefined) return [{ atSeconds, kind: "wait", text: wait?.reason ?? text }];
    const reason = details.includes(wait.reason) ? "" : `: ${wait.reason}`;
    return [{ atSeconds, kind: "wait", text: `for ${wait.target}${reason}` }];
  });
}

/** Returns the state of every component at its last observation. */
function topologiesOf(runs: readonly ResourceRun[]): readonly ReportTopology[] {
  const places = runs.flatMap((run) => recordedObservations(run).at(-1)?.places ?? []);
  // The timeline already shows the details.
  const named = places.map(({ name, items }) => ({ name, items: items.map((item) => ({ ...item, detail: "" })) }));
  return named.length === 0 ? [] : [{ caption: "Final state of each component", places: named }];
}
