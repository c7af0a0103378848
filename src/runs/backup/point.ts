// Parses the times and backup names that commands accept, such as `--at 14:02`.

import type { PointRequest } from "../../backup/journal-point";
import { isBackupId } from "../../backup/policy-record";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";

const timeHint = 'use a time such as 14:02, 14:02:30, "2026-03-01 14:02", 2026-03-01T13:02:00Z or "10m ago"';
const unitSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
const timePattern =
  /^(?:(\d{4})-(\d\d)-(\d\d)[T ])?(\d\d?):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)? ?(Z|UTC|[+-](?:[01]\d|2[0-3]):?[0-5]\d)?$/i;

/**
 * Returns Unix milliseconds. A time without a zone is local, and a time without a date is its latest occurrence.
 * Print the result with `zonedTimeText`, so that the operator sees how it was understood.
 */
export function parseTime(text: string, nowMs: number): number {
  const atMs = relativeTime(text.trim(), nowMs) ?? absoluteTime(text.trim(), nowMs);
  if (atMs === undefined || !(atMs >= 0)) throw inputError(`invalid time ${JSON.stringify(text)}`, { hint: timeHint });
  if (atMs > nowMs)
    throw inputError(`${zonedTimeText(atMs)} is in the future`, {
      hint: `it is now ${zonedTimeText(nowMs)}; a time without a zone is in this machine's zone`,
    });
  return atMs;
}

/** Parses "latest", the ID of a backup, or a time. */
export function parsePoint(text: string, nowMs: number): PointRequest {
  if (text === "latest") return { kind: "latest" };
  if (isBackupId(text)) return { kind: "backup", id: text };
  if (/:|ago/.test(text)) return { kind: "time", atMs: parseTime(text, nowMs) };
  throw inputError(`${JSON.stringify(text)} is not a backup ID, a time or "latest"`, {
    hint: advice`${quorate("backup", "list")} shows the IDs; or ${timeHint}`,
  });
}

/** Returns the local time with its zone, such as 2026-03-01T14:02:00+01:00. `parseTime` accepts it. */
export function zonedTimeText(atMs: number): string {
  const offsetMinutes = -new Date(atMs).getTimezoneOffset();
  const local = new Date(atMs + offsetMinutes * 60_000).toISOString().replace(/(\.000)?Z$/, "");
  const offset = new Date(Math.abs(offsetMinutes) * 60_000).toISOString().slice(11, 16);
  return offsetMinutes === 0 ? `${local}Z` : `${local}${offsetMinutes > 0 ? "+" : "-"}${offset}`;
}

function relativeTime(text: string, nowMs: number): number | undefined {
  if (!/^(\d{1,9} ?[smhd] ?){1,4}ago$/.test(text)) return undefined;
  const parts = [...text.matchAll(/(\d+) ?([smhd])/g)];
  return nowMs - 1000 * parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (unitSeconds[unit] ?? 0), 0);
}

function absoluteTime(text: string, nowMs: number): number | undefined {
  const [matched, year, month, day, hour = "", minute, second = "00", fraction = "", zone] =
    timePattern.exec(text) ?? [];
  if (matched === undefined || Number(hour) > 23) return undefined;
  const time = `${hour.padStart(2, "0")}:${minute}:${second}.${fraction.padEnd(3, "0").slice(0, 3)}`;
  const offsetMs = zone === undefined ? undefined : zoneOffsetMs(zone);
  const onDate = (date: string): number | undefined => {
    const wallMs = Date.parse(`${date}T${time}Z`);
    // Date.parse turns 30 February into a day in March.
    if (Number.isNaN(wallMs) || !new Date(wallMs).toISOString().startsWith(date)) return undefined;
    return offsetMs === undefined ? fromLocalTime(wallMs, text) : wallMs - offsetMs;
  };
  if (year !== undefined) return onDate(`${year}-${month}-${day}`);
  const wallNow = new Date(nowMs + (offsetMs ?? localOffsetMs(nowMs))).toISOString();
  const today = wallNow.slice(0, 10);
  const yesterday = new Date(Date.parse(today) - 86_400_000).toISOString().slice(0, 10);
  return onDate(time <= wallNow.slice(11, 23) ? today : yesterday);
}

function zoneOffsetMs(zone: string): number {
  const [, sign, hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)$/.exec(zone) ?? [];
  return (sign === "-" ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes));
}

function localOffsetMs(atMs: number): number {
  return -60_000 * new Date(atMs).getTimezoneOffset();
}

/** Refuses a local time that a change of daylight saving time skips or repeats. */
function fromLocalTime(wallMs: number, text: string): number {
  const offsets = new Set([wallMs - 86_400_000, wallMs + 86_400_000].map(localOffsetMs));
  const times = [...offsets].map((offset) => wallMs - offset).filter((atMs) => atMs + localOffsetMs(atMs) === wallMs);
  if (times.length === 1 && times[0] !== undefined) return times[0];
  throw inputError(`${text} ${times.length === 0 ? "did not occur" : "occurred twice"} in this time zone`, {
    hint: times.length === 0 ? "give the time in UTC, with a final Z" : `use ${times.map(zonedTimeText).join(" or ")}`,
  });
}
