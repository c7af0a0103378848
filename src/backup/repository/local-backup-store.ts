// Lists and checks the backups that a backup stack left in a directory. Each is a subdirectory with its files and backup.json.

import { createHash } from "node:crypto";
import { createReadStream, existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { inputError } from "../../core/errors";
import { type BackupFile, type BackupRecord, backupRecordSchema, type StoredBackup } from "../backup";
import { isSealedBy } from "./stack-passphrase";

const recordName = "backup.json";
const sealName = `${recordName}.seal`;

/** Describes the damage to a backup's files. Returns undefined if every file matches its recorded checksum. */
export async function findStackDamage(folder: string, record: BackupRecord): Promise<string | undefined> {
  for (const file of record.files) {
    const damage = await findFileDamage(folder, file);
    if (damage !== undefined) return damage;
  }
  return undefined;
}

/** Lists the backups, newest first. The directory does not need to exist. @throws RecoveryError "input" if it cannot be read. */
export function listStackBackups(directory: string): readonly StoredBackup[] {
  let names: readonly string[];
  try {
    names = readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !entry.name.startsWith("."))
      .map((entry) => entry.name);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return [];
    const why = code === "ENOTDIR" ? "it is not a directory" : String(code);
    throw inputError(`could not read the backups in ${directory}: ${why}`, {
      hint: "check the path, and that you may read the directory",
      cause: error,
    });
  }
  return names
    .map((name) => readBackup(join(directory, name)))
    .sort((a, b) => orderOf(b).localeCompare(orderOf(a)) || b.folder.localeCompare(a.folder));
}

function orderOf(backup: StoredBackup): string {
  return backup.kind === "recorded" ? backup.record.takenAt : "";
}

function readBackup(folder: string): StoredBackup {
  try {
    return { kind: "recorded", folder, record: parseRecord(readFileSync(join(folder, recordName), "utf8")) };
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === "ENOENT";
    const reason = isMissing ? `${recordName} not found` : `could not read ${recordName}`;
    return { kind: "unreadable", folder, reason };
  }
}

function parseRecord(text: string): BackupRecord {
  return backupRecordSchema.parse(JSON.parse(text));
}

async function findFileDamage(folder: string, { name, sha256 }: BackupFile): Promise<string | undefined> {
  const hash = createHash("sha256");
  try {
    for await (const chunk of createReadStream(join(folder, name))) hash.update(chunk as Uint8Array);
  } catch (error) {
    // Report the error as damage instead of throwing it: a backup on a bad disk must not hide the others.
    const { code, message } = error as NodeJS.ErrnoException;
    return code === "ENOENT" ? `${name} is missing` : `could not read ${name}: ${message}`;
  }
  return hash.digest("hex") === sha256 ? undefined : `${name} does not match its recorded checksum`;
}

/** Reads the record in a backup directory. @throws Error if it is missing or unreadable. */
export function readBackupRecord(folder: string): BackupRecord {
  const backup = readBackup(folder);
  if (backup.kind === "recorded") return backup.record;
  throw new Error(`${folder} is not a backup: ${backup.reason}`);
}

/**
 * Reads the record and verifies its seal (an HMAC keyed by the passphrase). Returns "unsealed" if there is no seal, and "another's"
 * if the seal does not match.
 * @throws Error as {@link readBackupRecord} does.
 */
export async function readSealedRecord(
  folder: string,
  passphrase: string,
): Promise<BackupRecord | "unsealed" | "another's"> {
  readBackupRecord(folder);
  const seal = join(folder, sealName);
  if (!existsSync(seal)) return "unsealed";
  // Verify and parse the same text, because the file could change between two reads.
  const text = readFileSync(join(folder, recordName), "utf8");
  return (await isSealedBy(text, readFileSync(seal, "utf8"), passphrase)) ? parseRecord(text) : "another's";
}
