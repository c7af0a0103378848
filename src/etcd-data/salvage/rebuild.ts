// Chooses how to rebuild a member's keys. It tries the exact methods first, and merges the sources key by key if none applies.

import { leasesIn } from "../leases";
import type { FileValues } from "../wal/file-values";
import { absent, type KeyState } from "../wal/key-state";
import type { Wal } from "../wal/log";
import { Attempts } from "./attempts";
import { auditMerge } from "./audit";
import { type BackupKeys, checkOrigin, indexBackup, noBackup, type SalvageBackup } from "./backup";
import { alarmsIn, appliedIndexIn, memberIdsIn } from "./buckets";
import type { Database } from "./database";
import { continuesFrom, exactStart, type Replayed, replayExactly } from "./exact-replay";
import { Inference } from "./inference";
import type { Candidate } from "./merge-backup";
import { mergeSources } from "./merge-wal";
import type { Caveat, SalvageReport } from "./report";

export interface Rebuilt extends Pick<SalvageReport, "method" | "lostRevisions" | "caveats"> {
  /** The reading of the database that was used. */
  readonly database: Database;
  readonly keys: ReadonlyMap<string, Candidate>;
  /** At least the revision of every key whose revision is known. */
  readonly revision: number;
  readonly leases: ReadonlyMap<bigint, number>;
  readonly hasAuthChanges: boolean;
}

interface Sources {
  readonly database: Database;
  readonly wal: Wal | undefined;
  readonly backup: SalvageBackup | undefined;
  readonly values: FileValues;
}

/** `readAgain` reads the database without trusting its root page. */
export function rebuild(sources: Sources, readAgain: () => Database): Rebuilt {
  const { database, wal, backup, values } = sources;
  const snapshotKeys = backup === undefined ? noBackup : indexBackup(backup.snapshot);
  const memberIds = wal?.identity === undefined ? memberIdsIn(database.buckets) : [wal.identity.memberId];
  if (backup !== undefined) checkOrigin(backup, snapshotKeys, database, memberIds);
  const saved = backup?.newest === undefined ? snapshotKeys : indexBackup(backup.newest);
  const isWalWhole = wal !== undefined && !endsEarly(wal, database);
  const replayed = isWalWhole ? replayChecksummed(database, wal, backup, snapshotKeys, values) : undefined;
  if (replayed !== undefined && replayed.revision >= saved.revision) return replayed;

  const inference = new Inference(wal, values);
  const attempts = new Attempts(wal, database, values);
  const { index } = database;
  if (index === undefined) return merge(sources, saved, inference, attempts, []);
  advanceToDatabase(inference, database, index);
  const { keys, isDatabaseBehind, lacksLastWrites } = mergeSources(database, saved, inference, attempts);
  if (lacksLastWrites) return merge({ ...sources, database: readAgain() }, saved, inference, attempts, []);
  const isIntact = !isDatabaseBehind && database.holes.length === 0 && database.buckets.has("lease");
  if (!isIntact || !isWalWhole || !continuesFrom(wal, index) || saved.revision > database.revision)
    return merge(sources, saved, inference, attempts, []);
  const states = new Map<string, KeyState>();
  for (const [key, { state, doubt }] of keys)
    if (state.value !== undefined || (doubt !== undefined && state.hasExactRevisions)) states.set(key, state);
  if ([...states.values()].some((state) => !state.hasExactRevisions))
    return merge(sources, saved, inference, attempts, []);
  const replay = replayExactly(exactStart(index, database.revision, states, database.buckets), wal, database, values);
  if (replay === undefined)
    return merge({ ...sources, database: readAgain() }, saved, inference, attempts, ["wal-contradicts-database"]);
  return resultOf("database-and-wal", database, replay, keys);
}

/** Infers the results of the rest of the WAL, and decides each key on its own. */
function merge(
  { database, wal, backup }: Sources,
  saved: BackupKeys,
  inference: Inference,
  attempts: Attempts,
  known: readonly Caveat[],
): Rebuilt {
  const { replay } = inference;
  const lastIndex = Math.max(wal?.ranges.at(-1)?.last ?? 0, replay.index);
  inference.advanceTo(lastIndex);
  const knownRevision = Math.max(database.revision, saved.revision);
  const limit = inference.revisionLimit();
  const isWalCut = wal === undefined || endsEarly(wal, database) || knownRevision > limit;
  if (isWalCut) replay.skipTo(lastIndex + 1);
  const merged = mergeSources(database, saved, inference, attempts);
  const keys = auditMerge(merged, database, saved, attempts, isWalCut);
  const storedLeases = leasesIn(
    database.buckets.has("lease") ? database.buckets : (backup?.snapshot.otherBuckets() ?? new Map()),
  );
  // Clients must never see the revision go back, so this errs on the high side.
  const entryCount = lastIndex - (wal?.ranges[0]?.first ?? lastIndex + 1) + 1;
  const highest = Number.isFinite(limit) ? limit : Math.max(knownRevision, replay.revision) + entryCount;
  return {
    method: "merge",
    database,
    keys,
    revision: Math.max(knownRevision, highest),
    leases: new Map([...storedLeases, ...replay.leases].filter(([id]) => !replay.revoked.has(id))),
    lostRevisions: merged.lostRevisions,
    caveats: isWalCut ? [...known, "wal-ends-early"] : known,
    hasAuthChanges: replay.hasAuthChanges,
  };
}

/** Checks for evidence that acknowledged entries are missing at the end of the WAL. A torn last write is not such evidence. */
function endsEarly({ ranges, commitIndex, damage }: Wal, database: Database): boolean {
  const lastIndex = ranges.at(-1)?.last ?? 0;
  // A file's name has the index of its first entry. etcd syncs the start of a file before it gives it that name.
  const isFileLost = damage.some(
    ({ file, offset }) => offset === 0 && Number.parseInt(file.slice(17, 33), 16) > lastIndex,
  );
  return isFileLost || Math.max(commitIndex, database.index ?? 0) > lastIndex;
}

/** Replays the WAL from the creation of the cluster or from the backup. The database only serves to check the result. */
function replayChecksummed(
  database: Database,
  wal: Wal,
  backup: SalvageBackup | undefined,
  { revision, keys }: BackupKeys,
  values: FileValues,
): Rebuilt | undefined {
  const fromCreation = wal.startsEmpty
    ? replayExactly(exactStart(0, 1, new Map(), new Map()), wal, database, values)
    : undefined;
  if (fromCreation !== undefined) return resultOf("replay-from-creation", database, fromCreation);
  if (backup === undefined) return undefined;
  const buckets = backup.snapshot.otherBuckets();
  const index = appliedIndexIn(buckets);
  // A snapshot that Quorate has built from a journal has no history, and still has the index of the snapshot that it started from.
  if (index === undefined || backup.snapshot.compactedRevision === revision) return undefined;
  const fromBackup = replayExactly(exactStart(index, revision, keys, buckets), wal, database, values);
  return fromBackup && resultOf("replay-from-backup", database, fromBackup);
}

function advanceToDatabase(inference: Inference, database: Database, index: number): void {
  const { replay } = inference;
  inference.advanceTo(index);
  const olderAlarms = alarmsIn(database.buckets).filter((name) => !replay.alarms.has(name));
  if (olderAlarms.length > 0) replay.discardWrites();
  for (const name of olderAlarms) replay.alarms.add(name);
  // A missing entry can have granted a revoked lease again.
  for (const lease of leasesIn(database.buckets).keys()) replay.revoked.delete(lease);
}

/** A key keeps its doubt from `before` unless the replay has written it. */
function resultOf(
  method: Rebuilt["method"],
  database: Database,
  { replay, undecidedKeys, revision }: Replayed,
  before?: ReadonlyMap<string, Candidate>,
): Rebuilt {
  const candidateOf = (key: string, state: KeyState): Candidate => {
    const candidate = before?.get(key);
    return candidate?.state === state ? candidate : { state };
  };
  const keys = new Map([...replay.keys].map(([key, state]) => [key, candidateOf(key, state)]));
  for (const key of undecidedKeys) keys.set(key, { state: replay.keys.get(key) ?? absent, doubt: "unconfirmed-write" });
  const { leases, hasAuthChanges } = replay;
  return { method, database, keys, revision, leases, hasAuthChanges, lostRevisions: [], caveats: [] };
}
