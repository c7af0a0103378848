// Decides which checks of `quorate watch` compare the data hashes of the etcd members. Hashing reads each member's whole database.

import type { Clock } from "../core/clock";
import type { CheckResult } from "./check-result";

/** One check's result, and what became of the hashes in it. */
export interface HashedCheck {
  readonly result: CheckResult;
  /** One entry for each etcd cluster that was observed. */
  readonly hashes: readonly ("compared" | "not-compared" | "not-requested")[];
}

/** Checks start at fixed intervals, but not to the millisecond. Without this margin, a comparison could slip to the following check. */
const marginMs = 5000;

/**
 * Returns a function that runs one check. Hashes are left out only while etcd is healthy and the last comparison is recent. So after a
 * mismatch every check compares them, and the cluster is not reported healthy again just because a check did not look.
 */
export function withHashSchedule(
  check: (skipsHashes: boolean) => Promise<HashedCheck>,
  everySeconds: number,
  clock: Pick<Clock, "nowMs">,
): () => Promise<CheckResult> {
  let comparedAtMs: number | undefined;
  let isTrusted = false;
  return async () => {
    const startedAtMs = clock.nowMs();
    const isRecent = comparedAtMs !== undefined && startedAtMs - comparedAtMs < everySeconds * 1000 - marginMs;
    const { result, hashes } = await check(isTrusted && isRecent);
    const areCompared = hashes.length > 0 && hashes.every((state) => state === "compared");
    if (areCompared) comparedAtMs = startedAtMs;
    const isHealthy = result.clusters.length > 0 && result.clusters.every(({ health }) => health === "up");
    isTrusted = isHealthy && !hashes.includes("not-compared");
    if (comparedAtMs === undefined) return result;
    return { ...result, hashesComparedAt: new Date(comparedAtMs).toISOString(), areHashesCompared: areCompared };
  };
}
