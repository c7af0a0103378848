// Checks the result of a merge. The merge picks the most likely state of each key; the audit lists the key if another one is possible.

import { absent, type KeyState } from "../wal/key-state";
import type { Attempts } from "./attempts";
import type { BackupKeys } from "./backup";
import type { Database } from "./database";
import { type Evidence, neverStored, type Possibility, possibleStates, type Stored } from "./histories";
import type { DatabaseRecord } from "./key-records";
import { type Candidate, hasSameValue, mergeBackup } from "./merge-backup";
import type { Merged } from "./merge-wal";

/** Returns the merged keys, with a doubt for each key that the sources do not prove. */
export function auditMerge(
  merged: Merged,
  database: Database,
  backup: BackupKeys,
  attempts: Attempts,
  isWalCut: boolean,
): ReadonlyMap<string, Candidate> {
  const { keys: candidates, holes } = mergeBackup(database, backup);
  const { index, revision } = database;
  const hasKnownEnd = index !== undefined && !merged.isDatabaseBehind && holes.at(-1)?.last !== Infinity;
  const evidence: Evidence = {
    backupRevision: backup.revision,
    holes,
    lostRevisions: merged.lostRevisions,
    compactedRevision: Math.min(database.compactedRevision, revision),
    coveredAfter: merged.coveredAfter,
    databaseEnd: hasKnownEnd ? { index, revision } : undefined,
    end: attempts.end(isWalCut),
  };
  const keys = new Map(merged.keys);
  for (const key of new Set([...keys.keys(), ...candidates.keys(), ...attempts.keys()])) {
    const { state, doubt } = keys.get(key) ?? { state: absent };
    if (doubt !== undefined) continue;
    const stored = storedState(candidates.get(key), database.records.get(key));
    const possible = possibleStates(stored, attempts.of(key, stored.state.lease), evidence);
    // The report already covers a last write in the lost revisions.
    const isProven = possible.length > 0 && possible.every((other) => other.origin === "lost" || isSame(other, state));
    if (!isProven) keys.set(key, { state, doubt: "unconfirmed-write" });
  }
  return keys;
}

function storedState(candidate: Candidate | undefined, record: DatabaseRecord | undefined): Stored {
  if (candidate === undefined) return neverStored;
  const { state, doubt } = candidate;
  return {
    state,
    isLinked: record?.modRevision === state.modRevision && !record.isUnlinked,
    isReplaced: doubt === "deleted-or-lost",
  };
}

function isSame({ value, lease }: Possibility, state: KeyState): boolean {
  if (value === "unknown") return false;
  return (value === state.value && lease === state.lease) || hasSameValue({ ...state, value, lease }, state);
}
