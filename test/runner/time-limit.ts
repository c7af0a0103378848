// Passes the time limit of a run (`--within`) to the test processes, so that they start no long build near its end.

import { UsageError } from "./main";

/** Parses the value of `--within`, which is in minutes. */
export function parseLimitMs(within: string | undefined): number | undefined {
  if (within === undefined) return undefined;
  if (!/^\d{1,4}(\.\d+)?$/.test(within))
    throw new UsageError(`invalid --within '${within}': must be a number of minutes`);
  return Math.round(Number(within) * 60_000);
}

/** Sets the time limit for this process and the processes that it starts. */
export function setTimeLimit(untilMs: number): void {
  process.env.QUORATE_TEST_UNTIL = new Date(untilMs).toISOString();
}

/** Returns the minutes until the time limit: 0 after it, and Infinity if the run has none. */
export function minutesLeft(): number {
  const until = process.env.QUORATE_TEST_UNTIL;
  return until === undefined ? Infinity : Math.max(0, (Date.parse(until) - Date.now()) / 60_000);
}

/** Returns a signal that also aborts after this time. */
export function withTimeout(signal: AbortSignal, ms: number): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(Math.ceil(ms))]);
}
