// Removes old journal segments. The journal is kept for as long as the hourly backups.

import type { Retention } from "../../control-plane/backup-policy";
import type { ObjectStore } from "../object-store";
import { type Cluster, ownBackups } from "../plan/ownership";
import { isComplete } from "../policy-record";
import { findStoredDamage, listPolicyBackups } from "../repository";
import { readJournalIndex } from "./reach";
import { listSequences, readHeader, segmentKey } from "./segment";

/** Allows for a backup that was taken on a machine with another clock. */
const marginMs = 5 * 60_000;

/**
 * Removes the segments before the oldest complete backup that is within the retention time, after reading that backup back.
 * Never removes the last segment, from which the next writer continues. Returns the number of removed segments.
 * Keeps the segments that continue a backup of another cluster than `cluster`, by default the newest backup's.
 */
export async function pruneJournal(
  store: ObjectStore,
  { hours }: Retention,
  nowMs: number,
  signal?: AbortSignal,
  cluster?: Cluster,
): Promise<number> {
  const { records } = await listPolicyBackups(store);
  const owner = cluster ?? records[0];
  const owned = owner === undefined ? [] : ownBackups(owner, records);
  const complete = owned.filter((record) => isComplete(record) && Date.parse(record.takenAt) <= nowMs);
  const cutoffMs = nowMs - hours * 3_600_000;
  const base = complete.findLast(({ takenAt }) => Date.parse(takenAt) >= cutoffMs) ?? complete[0];
  if (base === undefined) return 0;
  const beforeMs = Math.min(Date.parse(base.takenAt), cutoffMs) - marginMs;
  const runs = owned.length === records.length ? [] : (await readJournalIndex(store, records)).runs;
  const kept = runs.filter(({ bases }) => bases.length > 0 && !bases.some((record) => owned.includes(record)));
  let removed = 0;
  // An unreadable segment goes only together with a later one that is known to be old.
  let expired: number[] = [];
  for (const sequence of (await listSequences(store)).slice(0, -1)) {
    // guard: prune-other-clusters-journal
    if (kept.some(({ first, last }) => first.sequence <= sequence && sequence <= last.sequence)) continue;
    const header = await readHeader(store, sequence);
    expired.push(sequence);
    if (header === undefined) continue;
    // guard: prune-recent-journal
    if (header.observedAtMs >= beforeMs || signal?.aborted === true) break;
    // guard: prune-journal-behind-damaged-backup
    if (removed === 0 && (await findStoredDamage(store, base)).length > 0) break;
    for (const old of expired) {
      if ((await store.remove(segmentKey(old))) === "locked") return removed;
      removed += 1;
    }
    expired = [];
  }
  return removed;
}
