// Builds the report of a drill (a simulated outage and its recovery).

import { durationText } from "../../core/duration";
import type { DrillResult } from "../drill";
import type { Report } from "../report";
import { agreementText, valueText } from "./drill-text";
import { actionOf, notesOf, tableOf } from "./html/parts";

/** Builds the report of one drill: its timeline, its objectives and the comparison with the incident log. */
export function reportOfDrill(result: DrillResult): Report {
  const figures = result.figures.map((figure) => ({
    name: figure.service ?? "lost writes",
    value: figure.value === undefined ? "never" : valueText(figure, figure.value),
    promised: valueText(figure, figure.objective),
    isMet: figure.isMet,
    detail: figure.detail,
    seconds: figure.unit === "seconds" ? figure.value : undefined,
    promisedSeconds: figure.unit === "seconds" ? figure.objective : undefined,
  }));
  const missed = figures.filter(({ isMet }) => !isMet).map(({ name }) => name);
  return {
    origin: "drill",
    title: result.title,
    summary: `${result.variant === "" ? "" : `${result.variant}: `}${endOf(result)}${missed.length === 0 ? " All objectives were met." : ` Objectives missed: ${missed.join(", ")}.`}`,
    isGood: result.isRecovered && missed.length === 0,
    facts: [
      { name: "Drill", value: result.name },
      ...(result.source === undefined ? [] : [{ name: "Source", value: result.source }]),
    ],
    author: undefined,
    startsAt: result.startsAt,
    seconds: result.seconds,
    actions: result.advice.map(({ when, what, command }) => actionOf({ title: when, what, command })),
    figures,
    tallies: [],
    lanes: result.lanes,
    events: eventsOf(result),
    steps: result.steps.map(({ action, ...step }) => ({ ...step, title: action ?? step.title, where: "" })),
    topologies: [
      ...(result.worst.length === 0 ? [] : [{ caption: "Right after the fault", places: result.worst }]),
      // After a full recovery, the summary already describes the final state.
      ...(result.isRecovered ? [] : [{ caption: "At the end", places: result.places }]),
    ],
    tables: [...comparisonTable(result), ...parameterTable(result)],
    notes: notesOf("Assumptions", result.assumptions),
  };
}

function endOf({ isRecovered, seconds, lanes }: DrillResult): string {
  if (isRecovered) return `Fully recovered after ${durationText(seconds)}.`;
  const unhealthy = lanes.filter(({ spans }) => spans.at(-1)?.health !== "up").map(({ name }) => name);
  return `Not recovered after ${durationText(seconds)}: ${unhealthy.join(", ")}.`;
}

/** Returns the events that the timeline, the steps and the summary do not already show. Repeats are dropped, except for faults. */
function eventsOf({ events }: DrillResult): Report["events"] {
  const reported = new Set<string>();
  return events.flatMap((event) => {
    const { atSeconds, kind, id = "" } = event;
    if (["service", "operator", "end"].includes(kind) || (kind === "progress" && /-(done|failed)$/.test(id))) return [];
    // The text of a "looked" event lists the problems that the operator finds. The report's log already shows them, so replace it.
    const text = id === "looked" ? "the operator checks the state with quorate" : event.text;
    if (reported.has(text) && kind !== "fault") return [];
    reported.add(text);
    return [{ atSeconds, kind: endsFault(event) ? "over" : kind, text, cause: event.given }];
  });
}

/** Checks whether a "fault" event marks the end of an earlier fault. */
function endsFault({ kind, id = "" }: DrillResult["events"][number]): boolean {
  return kind === "fault" && /(^|-)(back|freed|mended|quick|reachable)$/.test(id);
}

function comparisonTable({ comparison }: DrillResult): Report["tables"] {
  return tableOf({
    title: "Comparison with the incident log",
    columns: ["logged", "log entry", "simulated", "matches", "origin", "explanation"],
    rows: comparison.map((line) => [
      line.at,
      line.says,
      line.simulatedAt ?? "never",
      agreementText(line),
      line.origin,
      line.because,
    ]),
    notes: [
      "simulated: the time from which the entry is true in the simulation.",
      "input: set by the scenario. given: also set by the scenario, because the model has no cause for it; not tuned. model: follows from the parameters.",
    ],
    isFolded: false,
  });
}

function parameterTable({ parameters, seed }: DrillResult): Report["tables"] {
  return tableOf({
    title: "Model parameters",
    columns: ["parameter", "value", "default", "description", "source"],
    rows: parameters.map(({ name, value, defaultValue, unit, meaning, source }) => [
      name,
      `${value} ${unit}`,
      String(defaultValue),
      meaning,
      source,
    ]),
    notes: [`Override a parameter with --set ${parameters[0]?.name}=NUMBER. Random seed: "${seed}".`],
    isFolded: true,
  });
}
