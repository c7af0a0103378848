// Decides which backups a retention policy no longer needs.

import type { Retention } from "../../control-plane/backup-policy";
import { isComplete, isConfirmed, type PolicyRecord } from "../policy-record";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const weekMs = 7 * dayMs;
/** The first Monday after the Unix epoch. Hours, days and weeks start in UTC. */
const mondayMs = 4 * dayMs;

const timeOf = (record: PolicyRecord) => Date.parse(record.takenAt);

/**
 * Returns the backups to remove, oldest first. `verified` is a complete backup whose stored files were just checked.
 *
 * These backups are kept:
 * - `verified`, any later backup, and all backups of the last hour;
 * - the newest complete backup whose data another member has confirmed;
 * - the first complete backup of each hour, day and week that the policy covers, or the first one if none is complete. The first one
 *   is chosen because the journal continues from it, and because a later backup never displaces it;
 * - the last backup of each cluster ID within the longest period, because it holds the data that a restore replaced;
 * - the last backup before a pause that exceeds the longest period, until that period has passed again. Otherwise the first backup
 *   after an outage, or one taken with a wrong clock, would remove all others.
 */
export function expiredBackups(
  records: readonly PolicyRecord[],
  verified: PolicyRecord,
  retention: Retention,
  nowMs: number,
): readonly PolicyRecord[] {
  const oldestFirst = records.toSorted((a, b) => timeOf(a) - timeOf(b));
  const tiers = [
    { periodMs: hourMs, count: retention.hours },
    { periodMs: dayMs, count: retention.days },
    { periodMs: weekMs, count: retention.weeks },
  ];
  const longestMs = Math.max(...tiers.map(({ periodMs, count }) => periodMs * count));
  const recent = oldestFirst.filter((record) => nowMs - timeOf(record) <= longestMs);
  const beforePause = oldestFirst[oldestFirst.length - recent.length - 1];
  const hasPause =
    beforePause !== undefined && recent[0] !== undefined && timeOf(recent[0]) - timeOf(beforePause) > longestMs;
  const kept = new Set([
    // guard: prune-last-compared-backup
    oldestFirst.findLast((record) => isConfirmed(record) && timeOf(record) <= timeOf(verified)),
    // guard: prune-backup-before-pause
    ...(hasPause && longestMs > 0 ? [beforePause] : []),
    // guard: prune-first-backup-of-period
    ...tiers.flatMap(({ periodMs, count }) => firstOfEachPeriod(oldestFirst, periodMs, count, nowMs)),
    // guard: prune-backup-before-restore
    ...new Map(recent.map((record) => [record.clusterId, record])).values(),
  ]);
  return oldestFirst.filter((record) => {
    // guard: prune-verified-or-later-backup
    if (timeOf(record) >= timeOf(verified)) return false;
    // guard: prune-backup-of-last-hour
    if (timeOf(record) >= nowMs - hourMs) return false;
    return !kept.has(record);
  });
}

/** Covers the current period and the `count` periods before it, so that the oldest backup is at least `count` periods old. */
function firstOfEachPeriod(
  oldestFirst: readonly PolicyRecord[],
  periodMs: number,
  count: number,
  nowMs: number,
): readonly PolicyRecord[] {
  if (count === 0) return [];
  const periodAt = (atMs: number) => Math.floor((atMs - mondayMs) / periodMs);
  const chosen = new Map<number, PolicyRecord>();
  for (const record of oldestFirst) {
    const period = periodAt(timeOf(record));
    if (periodAt(nowMs) - period > count) continue;
    const first = chosen.get(period);
    if (first === undefined || (!isComplete(first) && isComplete(record))) chosen.set(period, record);
  }
  return [...chosen.values()];
}
