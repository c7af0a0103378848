// Chooses a backup by its ID or as the latest, among backups of either format, and notices a store that two clusters share.

import { advice, quorate } from "../../core/advice";
import { blockedError, inputError } from "../../core/errors";
import { type Backup, findOtherCluster, possiblyOwnBackups } from "../plan/ownership";

export type NamedRecord = Backup & { readonly id: string; readonly files: readonly { readonly node: string }[] };

interface Listing<T> {
  /** Newest first. */
  readonly records: readonly T[];
  readonly unreadable: readonly { readonly id: string; readonly reason: string }[];
}

export const listHint = advice`${quorate("backup", "list")} shows the backups, and the times that the journal reaches`;

/** `id` may be "latest". @throws RecoveryError if there is no such backup, or if "latest" could be another cluster's. */
export function chooseNamed<T extends NamedRecord>(
  location: string,
  { records, unreadable }: Listing<T>,
  id: string,
): T {
  const shared = id === "latest" ? sharedStoreProblem(records) : undefined;
  // guard: latest-backup-of-shared-store
  if (shared !== undefined)
    throw blockedError(`cannot choose the latest backup in ${location}: ${shared}`, [], { hint: sharedStoreAdvice });
  const record = records.find((candidate) => id === "latest" || candidate.id === id);
  if (record !== undefined) return record;
  if (id === "latest")
    throw inputError(`${location} has no readable backup`, {
      problems: unreadable.map((backup) => `${backup.id}: ${backup.reason}`),
      hint: "check that the backup policy names the right store, and that a directory store is mounted",
    });
  const reason = unreadable.find((backup) => backup.id === id)?.reason;
  const message = reason === undefined ? `${location} has no backup ${id}` : `backup ${id} is unreadable: ${reason}`;
  throw inputError(message, { hint: listHint });
}

/** Returns why the newest backup may be another cluster's: the store is known to have backups of two clusters. */
export function sharedStoreProblem(records: readonly NamedRecord[]): string | undefined {
  const newest = records.find(({ identity }) => identity !== undefined);
  const other = newest && findOtherCluster(newest, records);
  return other && `backups ${newest.id} and ${other.id} are from different clusters`;
}

export const sharedStoreAdvice = advice`name a backup by its ID from ${quorate("backup", "list")}, and move the other cluster's backups to a store of their own`;

/** Warns if the store may belong to another cluster than the one in this backup. */
export function sharedStoreWarnings(record: NamedRecord, records: readonly NamedRecord[]): readonly string[] {
  if (record.identity === undefined) return [];
  const possible = possiblyOwnBackups(record, records);
  const other = records.find((backup) => backup.identity === undefined || !possible.includes(backup));
  if (other === undefined) return [];
  return [
    `backups ${record.id} and ${other.id} may be from different clusters; check which is this cluster's with \`quorate backup verify --all\``,
  ];
}
