// Removes the backups that the retention policy no longer needs, and the leftovers of killed runs.

import type { Retention } from "../../control-plane/backup-policy";
import { readJournalIndex } from "../journal/reach";
import type { ObjectStore } from "../object-store";
import { isFromFuture } from "../plan/backup";
import { type Cluster, ownBackups } from "../plan/ownership";
import { expiredBackups } from "../plan/retention";
import { isComplete, type PolicyRecord, timeOfBackupId } from "../policy-record";
import {
  backupKey,
  filesNotListed,
  findStoredDamage,
  listPolicyBackups,
  type PolicyBackups,
  recordName,
  unrecordedIds,
} from "./index";

const hourMs = 3_600_000;
/** An unfinished backup may belong to a run that is still going, so it is kept this long. */
const unfinishedGraceMs = 24 * hourMs;

export interface PruneResult {
  /** The IDs of the removed backups. */
  readonly removed: readonly string[];
  /** The IDs of expired backups that object lock still protects. */
  readonly locked: readonly string[];
  /** Why nothing was removed, if the newest complete backup did not pass its check. */
  readonly skipped?: string;
}

/** Returns the IDs of old directories without a record. Directories that are not named like a backup are left alone. */
function abandonedIds({ objects }: PolicyBackups, beforeMs: number): readonly string[] {
  return unrecordedIds(objects).filter((id) => timeOfBackupId(id) < beforeMs);
}

/** Returns the first backup of each part of the journal. After a gap, that backup is not always the first of its hour. */
// guard: prune-journal-base
async function journalBases(
  store: ObjectStore,
  records: readonly PolicyRecord[],
  sinceMs: number,
): Promise<readonly PolicyRecord[]> {
  const { runs } = await readJournalIndex(store, records);
  return runs.flatMap(({ bases }) => bases.findLast(({ takenAt }) => Date.parse(takenAt) >= sinceMs) ?? []);
}

/**
 * Removes nothing unless the newest complete backup has just been read back from the store and is intact. Never removes a backup whose
 * record is unreadable, or one that the journal starts from. Considers only the backups of `cluster`, by default the newest backup's.
 * The `newestKept` newest complete backups stay, even if they have expired.
 */
export async function pruneBackups(
  store: ObjectStore,
  retention: Retention,
  nowMs: number,
  cluster?: Cluster,
  newestKept = 1,
): Promise<PruneResult> {
  const backups = await listPolicyBackups(store);
  const { objects } = backups;
  const owner = cluster ?? backups.records[0];
  const records = owner === undefined ? [] : ownBackups(owner, backups.records);
  await store.removeUnfinished?.(nowMs - unfinishedGraceMs);
  const newest = records.find((record) => isComplete(record) && !isFromFuture({ record }, nowMs));
  if (newest === undefined) return { removed: [], locked: [], skipped: "the store has no complete backup" };

  // A backup that has lost a file must not displace an intact one, so it expires only if it would expire among all backups too.
  const intact = records.filter((record) => {
    // guard: prune-behind-incomplete-backup
    if (filesNotListed(record, objects).length > 0) return false;
    return true;
  });
  const old = [
    ...expiredBackups(intact, newest, retention, nowMs),
    ...expiredBackups(records, newest, retention, nowMs).filter((record) => !intact.includes(record)),
  ];
  const bases = old.length === 0 ? [] : await journalBases(store, intact, nowMs - retention.hours * hourMs);
  const spared = intact.filter(isComplete).slice(0, newestKept);
  const expired = old.filter((record) => !bases.includes(record) && !spared.includes(record));
  const abandoned = abandonedIds(backups, Math.min(nowMs - unfinishedGraceMs, Date.parse(newest.takenAt)));
  if (expired.length + abandoned.length === 0) return { removed: [], locked: [] };

  const [damage] = await findStoredDamage(store, newest);
  // guard: prune-behind-damaged-backup
  if (damage !== undefined) return { removed: [], locked: [], skipped: `in backup ${newest.id}, ${damage}` };

  const removeFiles = async (id: string) => {
    for (const { key } of objects) if (key.startsWith(backupKey(id, ""))) await store.remove(key);
  };
  const removed: string[] = [];
  const locked: string[] = [];
  for (const { id } of expired) {
    // The record goes first, so that a listed backup always has its files. It was written last, so its lock also expires last.
    if ((await store.remove(backupKey(id, recordName))) === "locked") locked.push(id);
    else {
      await removeFiles(id);
      removed.push(id);
    }
  }
  for (const id of abandoned) await removeFiles(id);
  return { removed, locked };
}
