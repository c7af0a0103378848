// Replays a WAL from a state that is known completely, and checks the result against the readable records of the database.

import { leasesIn } from "../leases";
import type { FileValues } from "../wal/file-values";
import { absent, type KeyState } from "../wal/key-state";
import type { Wal } from "../wal/log";
import { Replay, type ReplayStart } from "../wal/replay";
import { alarmsIn, type Buckets } from "./buckets";
import type { Database } from "./database";
import { hasSameValue } from "./merge-backup";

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

export interface Replayed {
  readonly replay: Replay;
  /** The keys whose state depends on etcd's patch release, if the database does not show which release it was. */
  readonly undecidedKeys: readonly string[];
  /** The highest revision that etcd can have reached. */
  readonly revision: number;
}

/** Returns undefined if the start does not fit the WAL, or the result does not fit the database. */
export function replayExactly(
  start: ReplayStart,
  wal: Wal,
  database: Database,
  values: FileValues,
): Replayed | undefined {
  if (!continuesFrom(wal, start.index) || !continuesFrom(wal, Math.max(start.index, database.index ?? 0)))
    return undefined;
  const trials = [tryReplay(start, wal, database, values)];
  // etcd's files have only its minor version, so both behaviors are tried.
  if (trials[0]?.replay.dependsOnRelease === true)
    trials.push(tryReplay({ ...start, rejectsNestedPuts: true }, wal, database, values));
  const [best, other] = trials.filter(({ fits }) => fits).sort((a, b) => b.confirmedWrites - a.confirmedWrites);
  if (best === undefined) return undefined;
  const { replay } = best;
  if (other?.confirmedWrites !== best.confirmedWrites) return { replay, undecidedKeys: [], revision: replay.revision };
  const undecidedKeys = [...new Set([...replay.keys.keys(), ...other.replay.keys.keys()])].filter(
    (key) => !hasSameValue(replay.keys.get(key) ?? absent, other.replay.keys.get(key) ?? absent),
  );
  return { replay, undecidedKeys, revision: Math.max(replay.revision, other.replay.revision) };
}

interface Trial {
  readonly replay: Replay;
  readonly fits: boolean;
  /** The number of the database's records that the replay has reproduced since its result began to depend on the release. */
  readonly confirmedWrites: number;
}

function tryReplay(start: ReplayStart, wal: Wal, database: Database, values: FileValues): Trial {
  const replay = new Replay(start, values.inEntry);
  const unmatched = new Set<string>();
  let confirmedWrites = 0;
  for (const [key, { modRevision, isUnlinked }] of database.records)
    if (modRevision > start.revision && !isUnlinked) unmatched.add(key);
  for (const entry of wal.entries(start.index)) {
    for (const { key, state } of replay.apply(entry)) {
      const record = database.records.get(key);
      if (record?.modRevision !== state.modRevision) continue;
      unmatched.delete(key);
      if (replay.dependsOnRelease && isSameRecord(record, state)) confirmedWrites += 1;
    }
    if (replay.contradictions > 0) return { replay, fits: false, confirmedWrites };
  }
  // A key that only the database has is a damaged name. A known key at another revision shows that the replay went another way.
  const hasDiverged = [...unmatched].some((key) => replay.keys.has(key)) || database.revision > replay.revision;
  return { replay, fits: !hasDiverged, confirmedWrites };
}

function isSameRecord(a: KeyState, b: KeyState): boolean {
  return a.version === b.version && a.createRevision === b.createRevision && hasSameValue(a, b);
}
