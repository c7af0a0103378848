// Writes and opens the copies of etcd's data on the operator's machine. With recipients, plain data exists only in a scratch directory,
// which ends with the process.

import { constants, createReadStream, createWriteStream, existsSync, mkdirSync, promises, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { throwIfFull } from "../../adapters/disk-full";
import { partialFileMarker } from "../../adapters/local-files";
import { processScratch } from "../../adapters/private-directory";
import { replaceFileFromStream } from "../../core/durable-file";
import { isRecoveryError } from "../../core/errors";
import { syncPath } from "../../core/sync-path";
import { encryptedSuffix } from "../../etcd/local-copy";
import { decrypt, encrypt, keyError, recipientOf } from "../repository/age";
import { type Label, labelSuffix, readLabel, writeLabel } from "./label";

/** The path of an encrypted copy -> its plain data, if this process has it. */
const opened = new Map<string, string>();
let count = 0;

/** Returns the path for the plain data of an encrypted copy. The file exists once this process has that data. */
export function plainPathOf(file: string): string {
  if (!file.endsWith(encryptedSuffix)) return file;
  const known = opened.get(file);
  if (known !== undefined && existsSync(dirname(known))) return known;
  count += 1;
  const path = join(processScratch(), `copy-${count}.db`);
  opened.set(file, path);
  return path;
}

/** Stores `plain` as `file`, encrypted to the label's recipients if it has any. @throws RecoveryError if the disk is full. */
export async function writeCopy(plain: string, file: string, label: Label): Promise<void> {
  const { recipients } = label;
  const fill = async (temporary: string): Promise<boolean> => {
    if (recipients === undefined) await promises.copyFile(plain, temporary, constants.COPYFILE_FICLONE);
    else
      await pipeline(
        createReadStream(plain),
        (source) => encrypt(source, recipients),
        createWriteStream(temporary, { mode: 0o600 }),
      );
    await promises.chmod(temporary, 0o600);
    syncPath(temporary);
    // An encrypted copy without its label could not be matched to its cluster.
    writeLabel(file, label);
    return true;
  };
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    await replaceFileFromStream(file, fill, { temporary: join(dirname(file), `${partialFileMarker}${process.pid}`) });
  } catch (error) {
    throwIfFull(error, file);
    throw error;
  }
}

/** Decrypts an age file. @throws RecoveryError if no key opens it, if it is damaged, or if the disk is full. */
export async function decryptCopy(file: string, into: string, identities: readonly string[]): Promise<void> {
  try {
    await pipeline(
      createReadStream(file),
      (source) => decrypt(source, file, identities),
      createWriteStream(into, { mode: 0o600 }),
    );
  } catch (error) {
    rmSync(into, { force: true });
    throwIfFull(error, into);
    const recipients = readLabel(file)?.recipients ?? [];
    const isLocked = isRecoveryError(error) && !(await hasKeyFor(recipients, identities));
    throw isLocked && recipients.length > 0 ? keyError(file, identities, recipients) : error;
  }
}

/** Checks whether one of the private keys belongs to one of the public keys. */
export async function hasKeyFor(recipients: readonly string[], identities: readonly string[]): Promise<boolean> {
  const own = await Promise.all(identities.map(recipientOf));
  return recipients.some((recipient) => own.includes(recipient));
}

export function removeCopy(file: string): void {
  for (const path of [file, `${file}${labelSuffix}`]) rmSync(path, { force: true });
}
