// The interface to the backups on the operator's machine.

import type { LocalFile } from "../core/step";
import type { BackupRecord, StoredBackup } from "./backup";

/** A backup in progress. It does not count as a backup until it is stored. */
export interface BackupDraft {
  /** Returns the path of the named file in the draft. */
  pathOf(name: string): string;
  /**
   * Writes the record (backup.json), renames the draft to its final directory and returns that directory. If a passphrase is given,
   * the record is also sealed: an HMAC of it is stored next to it.
   * @throws Error if writing fails.
   */
  store(record: BackupRecord, passphrase: string | undefined): Promise<string>;
  /** Deletes the draft and its files. Safe to call after `store`. */
  discard(): Promise<void>;
}

export interface BackupStore {
  /** Lists all backups, newest first, without drafts. @throws Error if the directory cannot be read. */
  list(): Promise<readonly StoredBackup[]>;
  /** Describes the damage to a backup's files. Returns undefined if every file matches its recorded checksum. */
  findDamage(folder: string, record: BackupRecord): Promise<string | undefined>;
  /** Checks that an encrypted file decrypts to the given checksum. Returns the problem, or undefined if there is none. */
  findSealDamage(file: LocalFile, dataSha256: string): Promise<string | undefined>;
  /** Starts a new backup. @throws Error if the draft cannot be created. */
  begin(): Promise<BackupDraft>;
  remove(folder: string): Promise<void>;
}
