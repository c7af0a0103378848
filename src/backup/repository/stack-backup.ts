// Reads a backup in the format of the backup stack: a directory with backup.json (version 1), its seal, and files that `openssl enc` may
// have encrypted.

import { createWriteStream, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { localFiles } from "../../adapters/local-files";
import { advice } from "../../core/advice";
import { Consents } from "../../core/consent";
import { requireAccepted } from "../../core/consent/require";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import type { BackupFile, BackupRecord } from "../backup";
import { throwIfFull } from "../snapshot/file";
import { readSealedRecord } from "./local-backup-store";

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
  unsealed: boolean,
  consents?: Consents,
): Promise<BackupRecord> {
  if (passphrase === undefined) return record;
  // guard: restore-pki-unencrypted-backup
  if (!record.isEncrypted)
    throw inputError(`a passphrase was given, but the backup in ${folder} is not encrypted`, {
      hint: "check whether the backup was replaced; if it was never encrypted, remove --passphrase-file",
    });
  const sealed = await readSealedRecord(folder, passphrase);
  // guard: restore-pki-wrong-seal
  if (sealed === "another's")
    throw inputError(`the backup record in ${folder} was written with a different passphrase, or has been modified`, {
      hint: "check the passphrase; if it is correct, do not trust this backup and use another one",
    });
  if (sealed !== "unsealed") return sealed;
  const summary = `use the backup of ${record.takenAt}, whose origin cannot be verified`;
  const risk = { kind: "unsealed-backup", where: "", facts: { source: JSON.stringify(record) }, summary } as const;
  // guard: restore-pki-without-seal
  requireAccepted((consents ?? new Consents()).withRestore({ unsealed }), [risk], (accept) =>
    inputError(`cannot verify the origin of the backup in ${folder}: backup.json.seal not found`, {
      hint: advice`use a newer backup, or ${consents === undefined ? "add --unsealed" : accept} if an older quorate version created this one and no other user can write to the directory`,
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
  const { data, sums } = localFiles.read({ path, ...(record.isEncrypted && knownFields({ passphrase })) });
  const hint = "use another backup";
  rmSync(intoPath, { force: true });
  const into = createWriteStream(intoPath, { flags: "wx", mode: 0o600 });
  try {
    await (file.role === "pki" ? pipeline(data, createGunzip(), into) : pipeline(data, into));
  } catch (cause) {
    rmSync(intoPath, { force: true });
    throwIfFull(cause, intoPath);
    throw inputError(`could not open ${path}: ${(cause as Error).message}`, { cause, hint });
  }
  // guard: fetch-wrong-stack-file
  if (sums().sha256 !== file.dataSha256) {
    rmSync(intoPath, { force: true });
    throw inputError(`${path} does not match its recorded checksum: the passphrase is wrong or the file is damaged`, {
      hint,
    });
  }
}
