// Stores backups in a local directory. Each backup is a subdirectory named by its timestamp, with its files and backup.json.
// A backup is written under a temporary name and renamed once it is fully on disk, so a partial backup never counts.

import { createHash, randomBytes } from "node:crypto";
import {
  createReadStream,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from "node:fs";
import { basename, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { localFiles, partialFileMarker } from "../../adapters/local-files";
import { inputError } from "../../core/errors";
import type { LocalFile } from "../../core/step";
import { syncPath } from "../../core/sync-path";
import { type BackupFile, type BackupRecord, backupRecordSchema, type StoredBackup } from "../backup";
import type { BackupDraft, BackupStore } from "../backup-store";
import { renderBackupGuide } from "../text/guide";
import { isSealedBy, sealOf } from "./record-seal";

const recordName = "backup.json";
const sealName = `${recordName}.seal`;
/** Drafts left by a killed process are deleted after this many hours. A newer draft may still be in use by another process. */
const draftHoursMax = 24;

/** Returns the store for a directory, which does not need to exist yet. */
export function localBackupStore(directory: string): BackupStore {
  return {
    list: async () => readBackups(directory),
    findDamage: async (folder, record) => {
      for (const file of record.files) {
        const damage = await findFileDamage(folder, file);
        if (damage !== undefined) return damage;
      }
      return undefined;
    },
    findSealDamage: async (file, dataSha256) => {
      const result = await decryptedChecksum(file);
      return result === dataSha256 ? undefined : `could not verify ${basename(file.path)} by decrypting it: ${result}`;
    },
    begin: async () => {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      removeOldDrafts(directory);
      const draft = join(directory, `${partialFileMarker}${randomBytes(6).toString("hex")}`);
      mkdirSync(draft, { mode: 0o700 });
      return draftIn(directory, draft);
    },
    remove: async (folder) => {
      // Rename first, so that a partly deleted backup is not reported as damaged.
      const gone = join(directory, `${partialFileMarker}${randomBytes(6).toString("hex")}`);
      try {
        renameSync(folder, gone);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return;
        throw error;
      }
      rmSync(gone, { recursive: true, force: true });
      syncPath(directory);
    },
  };
}

function draftIn(directory: string, draft: string): BackupDraft {
  const write = async (name: string, text: string): Promise<void> => {
    const outcome = await localFiles.write(
      { path: join(draft, name) },
      (sink) => pipeline([text], sink).catch(() => undefined),
      () => true,
    );
    if (outcome.kind === "failed") throw new Error(outcome.message);
  };
  return {
    pathOf: (name) => join(draft, name),
    store: async (record, passphrase) => {
      const text = `${JSON.stringify(record, undefined, 2)}\n`;
      await write("HOW-TO-OPEN.txt", renderBackupGuide(record));
      if (passphrase !== undefined) await write(sealName, `${await sealOf(text, passphrase)}\n`);
      await write(recordName, text);
      syncPath(draft);
      const stamp = record.takenAt.replace(/[-:]|\.\d+/g, "");
      for (let count = 1; ; count += 1) {
        const folder = join(directory, count === 1 ? stamp : `${stamp}-${count}`);
        try {
          renameSync(draft, folder);
        } catch (error) {
          // Another backup has the same timestamp. Keep both.
          if (["ENOTEMPTY", "EEXIST"].includes(String((error as NodeJS.ErrnoException).code))) continue;
          throw error;
        }
        syncPath(directory);
        return folder;
      }
    },
    discard: async () => rmSync(draft, { recursive: true, force: true }),
  };
}

function readBackups(directory: string): readonly StoredBackup[] {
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
      hint: "set `directory` to a directory that you own",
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

function removeOldDrafts(directory: string): void {
  for (const name of readdirSync(directory)) {
    if (!name.startsWith(partialFileMarker)) continue;
    const path = join(directory, name);
    try {
      const ageHours = (Date.now() - statSync(path).mtimeMs) / 3_600_000;
      if (ageHours > draftHoursMax) rmSync(path, { recursive: true, force: true });
    } catch (error) {
      // The process that owns the draft has just renamed or deleted it.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
}

async function findFileDamage(folder: string, { name, sha256 }: BackupFile): Promise<string | undefined> {
  const hash = createHash("sha256");
  try {
    for await (const chunk of createReadStream(join(folder, name))) hash.update(chunk as Uint8Array);
  } catch (error) {
    // Report the error as damage instead of throwing it: a backup on a bad disk must not block the next backup.
    const { code, message } = error as NodeJS.ErrnoException;
    return code === "ENOENT" ? `${name} is missing` : `could not read ${name}: ${message}`;
  }
  return hash.digest("hex") === sha256 ? undefined : `${name} does not match its recorded checksum`;
}

/** Returns the SHA-256 of the decrypted file, or the error message if decryption fails. */
async function decryptedChecksum(file: LocalFile): Promise<string> {
  const { data, sums } = localFiles.read(file);
  try {
    for await (const _chunk of data);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  return sums().sha256;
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
