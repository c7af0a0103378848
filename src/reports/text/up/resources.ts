// Converts the times in the run records (the logs that resources write) to one clock. Derives each resource's steps and health over time.

import type { ReportHealth, ReportLane } from "../../report";
import type { RunEntry, RunPlace } from "../../run-record";
import type { UpRun } from "../../up-run";

type Timed = RunEntry & { readonly atSeconds: number };

export interface ResourceRun {
  readonly type: string;
  readonly name: string;
  readonly entries: readonly Timed[];
  /** The index of the first entry of the last phase. */
  readonly lastPhaseIndex: number;
  /** True if an input was unknown in the preview. The entries then come from the refresh, which uses the previous declaration. */
  readonly isDeferred: boolean;
}

/**
 * Returns the recorded entries of each resource, with times in seconds since the run started. One record can contain two phases: a refresh
 * and a repair. Each phase starts with a "began" entry and may use a simulated clock.
 */
export function resourceRunsOf({ records, startedAtMs }: UpRun): readonly ResourceRun[] {
  return records.flatMap((record) => {
    let began: (RunEntry & { readonly kind: "began" }) | undefined;
    const entries: Timed[] = [];
    let lastPhaseIndex = 0;
    for (const entry of record) {
      if (entry.kind === "began") {
        began = entry;
        lastPhaseIndex = entries.length;
      } else if (began !== undefined) {
        const atMs = began.wallMs - startedAtMs + entry.atMs - began.atMs;
        entries.push({ ...entry, atSeconds: Math.max(0, atMs / 1000) });
      }
    }
    if (began?.accepted !== undefined) return [];
    const isDeferred = began?.phase === "deferred";
    // A new resource has no refresh, so it has nothing to report.
    if (began === undefined || (isDeferred && entries.length === 0)) return [];
    return [{ type: began.type, name: began.name, entries, lastPhaseIndex, isDeferred }];
  });
}

export function isRecorded({ type, name }: Pick<ResourceRun, "type" | "name">, runs: readonly ResourceRun[]): boolean {
  return runs.some((run) => run.type === type && run.name === name);
}

/** Returns the observations of a resource, in order. */
export function recordedObservations({ entries }: ResourceRun) {
  return entries.filter((entry) => entry.kind === "seen");
}

/** Returns the repair's own first observation, if there is one. The refresh before it compares the nodes with the previous declaration. */
export function firstObservation(run: ResourceRun) {
  return run.entries.slice(run.lastPhaseIndex).find((entry) => entry.kind === "seen") ?? recordedObservations(run)[0];
}

/** Returns the steps of a resource in order, each with its outcome. */
export function stepsOf({ entries }: ResourceRun) {
  return entries.flatMap((entry, index) => {
    if (entry.kind !== "step-started") return [];
    const { title, parts, where, command, atSeconds } = entry;
    const end = entries.slice(index).find((later) => later.kind === "step-ended");
    const { outcome = "running" as const, message = "no outcome was recorded" } = end ?? {};
    const seconds = end && end.atSeconds - atSeconds;
    return [{ title, parts, where, command, outcome, atSeconds, seconds, message, changed: end?.changed }];
  });
}

/** Checks whether an item's details already appear in the report's list of actions. If so, the timeline omits these details. */
export type IsListed = (place: string, item: RunPlace["items"][number]) => boolean;

/**
 * Returns the rows (lanes) of the timeline: the health over time of the etcd cluster, if any, and of each node or instance group.
 * Omits the details of items that `isListed` matches.
 */
export function lanesOf(
  run: ResourceRun,
  isOneOfSeveral: boolean,
  endSeconds: number,
  isListed: IsListed,
): readonly ReportLane[] {
  const spans = new Map<string, { fromSeconds: number; health: ReportHealth; why: string }[]>();
  for (const { atSeconds, whole, places } of recordedObservations(run)) {
    const rows = places.map((place) => ({ name: place.name, health: placeHealth(place), why: whyOf(place, isListed) }));
    for (const row of whole === undefined ? rows : [whole, ...rows]) {
      const laneSpans = spans.get(row.name) ?? [];
      spans.set(row.name, laneSpans);
      if (laneSpans.at(-1)?.health !== row.health)
        laneSpans.push({ fromSeconds: atSeconds, health: row.health, why: row.why });
    }
  }
  // Drop lanes whose health is never known, such as BOSH errands.
  const known = [...spans].filter(([, laneSpans]) => laneSpans.some(({ health }) => health !== "unknown"));
  return known.map(([lane, laneSpans]) => ({
    name: isOneOfSeveral ? `${lane} (${run.name})` : lane,
    spans: laneSpans.map((span, index) => ({ ...span, toSeconds: laneSpans[index + 1]?.fromSeconds ?? endSeconds })),
  }));
}

export function placeHealth({ items }: RunPlace): ReportHealth {
  const bad = items.filter(({ health }) => health !== "up");
  if (bad.length === 0) return "up";
  // An idle errand or an ignored instance does not affect the health of its group.
  if (bad.every(({ health }) => health === "unknown")) return bad.length === items.length ? "unknown" : "up";
  return items.every(({ health }) => health === "down" || health === "unknown") ? "down" : "partial";
}

/** Describes the faults of a node or instance group. Omits items whose health is unknown, because one of the faults usually causes that. */
function whyOf({ name: place, items }: RunPlace, isListed: IsListed): string {
  const bad = items.filter(({ health }) => health === "down" || health === "partial");
  return bad
    .filter((item) => !isListed(place, item))
    .map(({ name, detail }) => `${name}: ${detail}`)
    .join("; ");
}
