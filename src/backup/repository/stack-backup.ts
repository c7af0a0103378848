// Reads a backup in the format of the backup stack: a directory with backup.json (version 1), its seal, and files that `openssl enc` may
// have encrypted.

import { createReadStream, createWriteStream, rmSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { ChecksumStream, transferBufferBytes } from "../../adapters/checksum-stream";
import { throwIfFull } from "../../adapters/disk-full";
import { CommandConsents } from "../../core/consent";
import { requireAccepted } from "../../core/consent/require";
import { dayOf } from "../../core/consent/scope";
import { inputError } from "../../core/errors";
import type { BackupFile, BackupRecord } from "../backup";
import { readSealedRecord } from "./local-backup-store";
import { decipherFor, encryptionHeaderBytes } from "./stack-passphrase";

export interface StackBackup {
  readonly kind: "stack";
  readonly id: string;
  readonly folder: string;
  readonly record: BackupRecord;
}

/** Returns the record after checking its seal, because another user with write access to the directory could have replaced the backup. */
export async function verifyRecord(
  { folder, record }: StackBackup,
  passphrase: string | undefined,
  consents = new CommandConsents(),
): Promise<BackupRecord> {
  if (passphrase === undefined) return record;
  // guard: stack-backup-unencrypted
  if (!record.isEncrypted)
    throw inputError(`a passphrase was given, but the backup in ${folder} is not encrypted`, {
      hint: "check whether the backup was replaced; if it was never encrypted, remove --passphrase-file",
    });
  const sealed = await readSealedRecord(folder, passphrase);
  // guard: stack-backup-wrong-seal
  if (sealed === "another's")
    throw inputError(`the backup record in ${folder} was written with a different passphrase, or has been modified`, {
      hint: "check the passphrase; if it is correct, do not trust this backup and use another one",
    });
  if (sealed !== "unsealed") return sealed;
  const summary = `use the backup of ${record.takenAt}, whose origin cannot be verified`;
  const scope = { cluster: record.clusterId, day: dayOf(Date.now() / 1000) };
  const risk = { kind: "unsealed-backup", where: "", facts: { source: JSON.stringify(record) }, summary } as const;
  const own = consents.about(scope);
  // guard: stack-backup-without-seal
  requireAccepted(own, [risk], () =>
    inputError(`cannot verify the origin of the backup in ${folder}: backup.json.seal not found`, {
      hint: `use a newer backup, or add --accept ${own.name(risk).id} if an older quorate version created this one and no other user can write to the directory`,
    }),
  );
  return record;
}

export function missingPassphrase() {
  return inputError("the backup is encrypted, but no passphrase was given", {
    hint: "pass the passphrase with --passphrase-file <file>",
  });
}

/** Writes the decrypted and uncompressed content of a file to `intoPath`, and checks its checksum. Leaves no file if it fails. */
export async function fetchStackFile(
  { folder, record }: StackBackup,
  file: BackupFile,
  passphrase: string | undefined,
  intoPath: string,
): Promise<void> {
  if (record.isEncrypted && passphrase === undefined) throw missingPassphrase();
  const path = join(folder, file.name);
  const hint = "use another backup";
  rmSync(intoPath, { force: true });
  const data = new ChecksumStream();
  try {
    const start = record.isEncrypted ? encryptionHeaderBytes : 0;
    const header = await buffer(createReadStream(path, { end: encryptionHeaderBytes - 1 }));
    const decrypt = record.isEncrypted && passphrase !== undefined ? [await decipherFor(header, passphrase)] : [];
    await pipeline([
      createReadStream(path, { start, highWaterMark: transferBufferBytes }),
      ...decrypt,
      data,
      ...(file.role === "pki" ? [createGunzip()] : []),
      createWriteStream(intoPath, { flags: "wx", mode: 0o600 }),
    ]);
  } catch (cause) {
    rmSync(intoPath, { force: true });
    throwIfFull(cause, intoPath);
    const suspect = record.isEncrypted ? "; the passphrase may be wrong" : "";
    throw inputError(`could not open ${path}: ${(cause as Error).message}${suspect}`, { cause, hint });
  }
  // guard: fetch-wrong-stack-file
  if (data.digest !== file.dataSha256) {
    rmSync(intoPath, { force: true });
    throw inputError(`${path} does not match its recorded checksum: the passphrase is wrong or the file is damaged`, {
      hint,
    });
  }
}
