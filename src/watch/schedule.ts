// Schedules the checks of `quorate watch`.

import { inputError } from "../core/errors";

const unitSeconds = { s: 1, m: 60, h: 3600, d: 86_400 } as const;

/** The minimum interval. A check takes several seconds and contacts every node. */
const shortestSeconds = 10;
const longestSeconds = 7 * unitSeconds.d;

/** Parses a duration such as 30s, 15m, 2h or 1d into seconds. @throws RecoveryError "input" if it is invalid or out of range. */
export function parseEvery(text: string): number {
  return parseInterval("--every", text);
}

/** Parses the value of --hash-every in the same way. */
export function parseHashEvery(text: string): number {
  return parseInterval("--hash-every", text);
}

export function parseInterval(flag: string, text: string): number {
  const [, count, unit = ""] = /^([1-9]\d{0,5})([smhd])$/.exec(text) ?? [];
  const seconds = Number(count) * unitSeconds[unit as keyof typeof unitSeconds];
  if (seconds >= shortestSeconds && seconds <= longestSeconds) return seconds;
  throw inputError(`invalid ${flag} value ${JSON.stringify(text)}: must be a duration from 10s to 7d, such as 15m`);
}

/**
 * Returns the time of the next check. Checks run at fixed intervals from the first one, regardless of how long they take. If a check
 * overruns the interval, the missed checks are skipped.
 */
export function nextCheckMs(firstMs: number, everySeconds: number, nowMs: number): number {
  const everyMs = everySeconds * 1000;
  return firstMs + (Math.floor((nowMs - firstMs) / everyMs) + 1) * everyMs;
}
