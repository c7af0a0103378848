// Indexes the keys of a backup for a salvage, and checks that it belongs to the damaged member's cluster.

import { inputError } from "../../core/errors";
import type { KeySpace } from "../key-space";
import type { Snapshot } from "../snapshot";
import type { KeyState, StoredValue } from "../wal/key-state";
import type { Database } from "./database";

export interface SalvageBackup {
  /** For messages: a file name or a backup ID. */
  readonly name: string;
  readonly snapshot: Snapshot;
  /** The snapshot with a journal applied, if there is one. */
  readonly newest?: KeySpace | undefined;
}

export interface BackupKeys {
  readonly revision: number;
  readonly keys: ReadonlyMap<string, KeyState>;
}

export const noBackup: BackupKeys = { revision: 0, keys: new Map() };

/** The number of values that are compared to identify the cluster. */
const samplesMax = 1000;
/** A few different records are damage in the database. More are another history. */
const damagedRecordsMax = 20;

class BackupValue implements StoredValue {
  constructor(
    private readonly source: KeySpace,
    private readonly key: string,
  ) {}

  read(): Buffer {
    const entry = this.source.get(this.key);
    if (entry !== undefined) return entry.value;
    throw inputError("the backup changed while it was being read", { hint: "run the command again" });
  }
}

export const isFromBackup = ({ value }: KeyState): boolean => value instanceof BackupValue;

export function indexBackup(source: KeySpace): BackupKeys {
  const keys = new Map<string, KeyState>();
  for (const { key, createRevision, modRevision, version, lease } of source.entries()) {
    const value = new BackupValue(source, key);
    keys.set(key, {
      value,
      createRevision,
      modRevision,
      version,
      lease,
      hasExactRevisions: true,
      isGuess: false,
      index: 0,
    });
  }
  return { revision: source.revision, keys };
}

/**
 * Checks the member IDs, which a restore changes, and the records that both have, because two clusters with the same peer URLs have
 * the same IDs. @throws RecoveryError if the backup is from another cluster.
 */
export function checkOrigin(
  backup: SalvageBackup,
  saved: BackupKeys,
  database: Database,
  memberIds: readonly string[],
): void {
  const refuse = (evidence: string) =>
    inputError(`backup ${backup.name} is from another cluster: ${evidence}`, {
      hint: "pass a backup of this cluster that was taken after its last restore, or leave out --backup",
    });
  // guard: salvage-backup-with-other-members
  if (memberIds.length > 0 && !backup.snapshot.members.some(({ id }) => memberIds.includes(id)))
    throw refuse(`it has no member with the ID ${memberIds.join(" or ")}`);
  const savedRevisions = new Set([...saved.keys.values()].map(({ modRevision }) => modRevision));
  let [same, different] = [0, 0];
  for (const [key, { modRevision, value, isUnlinked, damage }] of database.records) {
    if (modRevision > saved.revision || value === undefined || isUnlinked || damage !== "none") continue;
    const state = saved.keys.get(key);
    // The backup can have a later write of this key that is unreadable in the database. But it cannot use the revision for another key.
    const mayBeReplaced = (state?.modRevision ?? Infinity) > modRevision && !savedRevisions.has(modRevision);
    if (state?.modRevision === modRevision && (same >= samplesMax || state.value?.read().equals(value.read())))
      same += 1;
    else if (!mayBeReplaced) different += 1;
  }
  // guard: salvage-backup-with-other-history
  if (different > Math.min(same, damagedRecordsMax))
    throw refuse(`${different} of ${same + different} compared records differ`);
}
