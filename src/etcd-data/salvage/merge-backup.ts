// Combines the readable records of a database with a backup. The WAL is not considered yet.

import type { KeyState } from "../wal/key-state";
import type { BackupKeys } from "./backup";
import type { Database } from "./database";
import { isInRanges, joinRanges } from "./ranges";
import type { KeyDoubt, RevisionRange } from "./report";

export interface Candidate {
  readonly state: KeyState;
  readonly doubt?: KeyDoubt | undefined;
}

export interface Candidates {
  /** Includes deletions, and the keys with the doubts "lost" and "deleted-or-lost". */
  readonly keys: Map<string, Candidate>;
  /** The database's holes, and the holes found by comparing it with the backup. */
  readonly holes: readonly RevisionRange[];
}

export function mergeBackup(database: Database, backup: BackupKeys): Candidates {
  const keys = new Map<string, Candidate>();
  const found: RevisionRange[] = [];
  for (const [key, record] of database.records) {
    const { modRevision, damage, isUnlinked, value } = record;
    // Up to its own revision the backup decides, because it has a checksum and is complete.
    if (modRevision <= backup.revision) {
      // If the backup does not have this record, the damage may be in the key's name. The real key is then missing.
      const isUnexpected = value !== undefined && !isUnlinked && backup.keys.get(key)?.modRevision !== modRevision;
      if (isUnexpected) found.push({ first: modRevision, last: modRevision });
    } else if (damage === "destroyed") keys.set(key, { state: record, doubt: "lost" });
    else if (damage === "suspect") keys.set(key, { state: record, doubt: "zeroed-sector" });
    else {
      const mayBeRemoved = isUnlinked && value !== undefined && modRevision <= database.compactedRevision;
      keys.set(key, { state: record, doubt: mayBeRemoved ? "from-unlinked-page" : undefined });
    }
  }
  const holes = joinRanges([...database.holes, ...found]);
  for (const [key, saved] of backup.keys) {
    if (keys.has(key)) continue;
    const record = database.records.get(key);
    if (record?.modRevision === saved.modRevision && !record.isUnlinked)
      keys.set(key, { state: hasSameValue(record, saved) ? record : saved });
    else if (saved.modRevision > database.revision || isInRanges(holes, saved.modRevision))
      keys.set(key, { state: saved, doubt: "from-backup" });
    // A compaction has removed the backup's record, so the key was written again or deleted.
    else keys.set(key, { state: saved, doubt: "deleted-or-lost" });
  }
  return { keys, holes };
}

/** Checks whether both states are deletions, or have the same value and lease. */
export function hasSameValue(a: KeyState, b: KeyState): boolean {
  if (a.value === undefined || b.value === undefined) return a.value === b.value;
  return a.lease === b.lease && a.value.read().equals(b.value.read());
}
