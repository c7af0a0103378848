// Removes old journal segments. The journal is kept for as long as the hourly backups.

import type { Retention } from "../../control-plane/backup-policy";
import type { ObjectStore } from "../object-store";
import { isComplete } from "../policy-record";
import { listSequences, readHeader, segmentKey } from "./journal-segment";
import { findStoredDamage, listPolicyBackups } from "./repository";

/** Allows for a backup that was taken on a machine with another clock. */
const marginMs = 5 * 60_000;

/**
 * Removes the segments before the oldest complete backup that is within the retention time, after reading that backup back.
 * Never removes the last segment, from which the next writer continues. Returns the number of removed segments.
 */
export async function pruneJournal(
  store: ObjectStore,
  { hours }: Retention,
  nowMs: number,
  signal?: AbortSignal,
): Promise<number> {
  const complete = (await listPolicyBackups(store)).records.filter(
    (record) => isComplete(record) && Date.parse(record.takenAt) <= nowMs,
  );
  const cutoffMs = nowMs - hours * 3_600_000;
  const base = complete.findLast(({ takenAt }) => Date.parse(takenAt) >= cutoffMs) ?? complete[0];
  if (base === undefined) return 0;
  const beforeMs = Math.min(Date.parse(base.takenAt), cutoffMs) - marginMs;
  let removed = 0;
  // An unreadable segment goes only together with a later one that is known to be old.
  let expired: number[] = [];
  for (const sequence of (await listSequences(store)).slice(0, -1)) {
    const header = await readHeader(store, sequence);
    expired.push(sequence);
    if (header === undefined) continue;
    if (header.observedAtMs >= beforeMs || signal?.aborted === true) break;
    if (removed === 0 && (await findStoredDamage(store, base)).length > 0) break;
    for (const old of expired) {
      if ((await store.remove(segmentKey(old))) === "locked") return removed;
      removed += 1;
    }
    expired = [];
  }
  return removed;
}
