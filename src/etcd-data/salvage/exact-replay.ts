// Replays a WAL from a state that is known completely, and checks the result against the readable records of the database.

import type { FileValues } from "../wal/file-values";
import type { KeyState } from "../wal/key-state";
import type { Wal } from "../wal/log";
import { Replay, type ReplayStart } from "../wal/replay";
import { alarmsIn, type Buckets, leasesIn } from "./buckets";
import type { Database } from "./database";

/** Checks whether the WAL has all entries after an index. */
export function continuesFrom(wal: Wal | undefined, index: number): boolean {
  const range = wal?.ranges.at(-1);
  return range !== undefined && range.first <= index + 1 && index <= range.last;
}

export function exactStart(
  index: number,
  revision: number,
  keys: ReadonlyMap<string, KeyState>,
  buckets: Buckets,
): ReplayStart {
  return { index, revision, keys, leases: leasesIn(buckets), alarms: alarmsIn(buckets), isExact: true };
}

/** Returns undefined if the start does not fit the WAL, or the result does not fit the database. */
export function replayExactly(
  start: ReplayStart,
  wal: Wal,
  database: Database,
  values: FileValues,
): Replay | undefined {
  if (!continuesFrom(wal, start.index) || !continuesFrom(wal, Math.max(start.index, database.index ?? 0)))
    return undefined;
  const replay = new Replay(start, values.inEntry);
  const unmatched = new Set<string>();
  for (const [key, { modRevision, isUnlinked }] of database.records)
    if (modRevision > start.revision && !isUnlinked) unmatched.add(key);
  for (const entry of wal.entries(start.index)) {
    for (const { key, state } of replay.apply(entry))
      if (database.records.get(key)?.modRevision === state.modRevision) unmatched.delete(key);
    if (replay.contradictions > 0) return undefined;
  }
  // A key that only the database has is a damaged name. A known key at another revision shows that the replay went another way.
  const hasDiverged = [...unmatched].some((key) => replay.keys.has(key)) || database.revision > replay.revision;
  return hasDiverged ? undefined : replay;
}
