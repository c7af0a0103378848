// How long a mass recovery takes, so that an operator does not interrupt one that is only long.

import { inFlight, type MaxInFlight } from "./max-in-flight";

/** One VM rebooted until its agent answers. Seed 004: 16 VMs in 26 minutes. */
export const rebootMs = 97_000;

/** One VM created with its jobs up. Seed 000: 2 min 11 s and 4 min 21 s. */
export const recreateMs = 392_000;

export interface ExpectedResolution {
  readonly group: string;
  readonly isReboot: boolean;
}

/** Returns the expected duration of a cloud check: group after group, and `max_in_flight` VMs of a group at once. */
export function estimateRecoveryMs(resolutions: readonly ExpectedResolution[], limits: MaxInFlight = {}): number {
  let totalMs = 0;
  for (const group of new Set(resolutions.map((resolution) => resolution.group))) {
    const durations = resolutions
      .filter((resolution) => resolution.group === group)
      .map(({ isReboot }) => (isReboot ? rebootMs : recreateMs))
      .sort((a, b) => b - a);
    const atOnce = inFlight(limits, group, durations.length);
    // Each batch takes as long as its slowest VM.
    totalMs += durations.filter((_, index) => index % atOnce === 0).reduce((sum, ms) => sum + ms, 0);
  }
  return totalMs;
}
