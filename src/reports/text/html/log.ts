// Builds a report's log: steps, events and health changes in time order. Some rows also have a marker on the timeline chart. Such a row
// and its marker show the same number.

import { durationText, timeText } from "../../../core/duration";
import type { Report, ReportHealth, ReportStep } from "../../report";

export interface LogRow {
  readonly atSeconds: number;
  /** The row's number on the timeline. Undefined if it is not marked there. */
  readonly mark: number | undefined;
  /** The one-word label of the row's badge. Empty for a step that is only planned. */
  readonly word: string;
  readonly health: ReportHealth;
  readonly title: string;
  /** The node or deployment. Empty if the title already names it. */
  readonly where: string;
  readonly text: string;
  readonly took: string;
  readonly command: string | undefined;
}

const outcomeHealth: Readonly<Record<ReportStep["outcome"], ReportHealth>> = {
  done: "up",
  failed: "down",
  refused: "partial",
  running: "unknown",
  planned: "unknown",
};

/** The kinds of event that are marked on the timeline. */
const markedKinds = ["fault", "over", "given", "alert"];

/**
 * Returns the rows in time order. Within one second, marked events and steps shorter than a second come first, because they may have
 * caused a health change. Health changes follow, and then the other steps and events.
 */
export function logOf(report: Report): readonly LogRow[] {
  const rows = [
    ...report.events.map((event) => {
      const isMarked = markedKinds.includes(event.kind);
      return { row: rowOfEvent(event), isMarked, rank: isMarked ? 0 : 3 };
    }),
    ...healthChanges(report).map((row) => ({ row, isMarked: false, rank: 1 })),
    ...report.steps.map((step) => {
      const isInstant = step.seconds !== undefined && step.seconds < 1;
      return { row: rowOfStep(step), isMarked: step.atSeconds !== undefined, rank: isInstant ? 0 : 2 };
    }),
  ];
  rows.sort((a, b) => Math.round(a.row.atSeconds) - Math.round(b.row.atSeconds) || a.rank - b.rank);
  let marks = 0;
  return rows.map(({ row, isMarked }) => {
    if (isMarked) marks += 1;
    return { ...row, mark: isMarked ? marks : undefined };
  });
}

/** Formats a time on the report's clock. */
export function clockText({ startsAt }: Pick<Report, "startsAt">, seconds: number): string {
  return startsAt === undefined ? `+${durationText(seconds)}` : timeText(seconds, startsAt);
}

type UnnumberedRow = Omit<LogRow, "mark">;
const plain = { title: "", where: "", took: "", command: undefined };
const eventHealth: Readonly<Record<string, ReportHealth>> = { fault: "down", over: "up" };

function rowOfEvent({ atSeconds, kind, text }: Report["events"][number]): UnnumberedRow {
  return {
    ...plain,
    atSeconds,
    word: kind,
    health: eventHealth[kind] ?? "unknown",
    text,
  };
}

function rowOfStep(step: ReportStep): UnnumberedRow {
  const { title, reason = "", where, command, outcome, atSeconds = 0, seconds, message } = step;
  return {
    atSeconds,
    word: outcome === "planned" ? "" : outcome,
    health: outcomeHealth[outcome],
    title,
    where: step.isPlaceInTitle === true ? "" : where,
    text: [reason, message].filter((text) => text !== "").join(". "),
    took: seconds === undefined ? "" : durationText(seconds),
    command,
  };
}

/** Returns a row per health change. Changes with the same time and reason share a row. An initial "up" gets no row. */
function healthChanges({ lanes, events }: Report): readonly UnnumberedRow[] {
  const rows = new Map<string, UnnumberedRow>();
  for (const { name, spans } of lanes)
    for (const [index, { fromSeconds, health, why }] of spans.entries()) {
      if (index === 0 && health === "up") continue;
      const isReported = events.some(
        (event) => Math.round(event.atSeconds) === Math.round(fromSeconds) && (event.cause ?? event.text) === why,
      );
      const text = health === "up" || isReported ? "" : why;
      const key = JSON.stringify([Math.round(fromSeconds), health, text]);
      const title = [rows.get(key)?.title ?? [], name].flat().join(", ");
      rows.set(key, { ...plain, atSeconds: fromSeconds, word: health, health, title, text });
    }
  return [...rows.values()];
}
