// Checks a file that the operator names as etcd's data: a snapshot, which may be gzipped or encrypted with age, or a copy of a member's snap/db.

import { createReadStream, createWriteStream, statSync } from "node:fs";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { throwIfFull } from "../../adapters/disk-full";
import { advice, quorate } from "../../core/advice";
import { inputError, unsupportedError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { openReadable } from "../../etcd-data/file-bytes";
import { damagedError } from "../../etcd-data/file-errors";
import { readDatabase } from "../../etcd-data/salvage/database";
import { openSnapshot, verifySnapshotHash } from "../../etcd-data/snapshot";
import { FileValues } from "../../etcd-data/wal/file-values";
import { decryptCopy } from "./copies";

export interface CheckedFile {
  /** The given file, or its uncompressed copy. */
  readonly path: string;
  /** Undefined for a copy of snap/db, which has no hash and which etcd does not accept as a snapshot. */
  readonly sha256: string | undefined;
  readonly warnings: readonly string[];
}

interface Packing {
  readonly name: string;
  /** The bytes that identify the format, one character each, and their position. */
  readonly magic: string;
  readonly at?: number;
  readonly hint: (file: string) => string;
}

const unpack = (command: string) => (file: string) =>
  `unpack it with \`(umask 077; ${command} <${quoteWord(file)} >unpacked.db)\`, and pass ./unpacked.db`;
const extract = (command: string) => (file: string) =>
  `extract it with \`${command} ${quoteWord(file)}\`, and pass the snapshot file or the member/snap/db in it`;

const ageMagic = "age-encryption.org/";
const gzipMagic = "\x1f\x8b";
const packings: readonly Packing[] = [
  { name: "compressed with xz", magic: "\xfd7zXZ\0", hint: unpack("xz -dc") },
  { name: "compressed with zstd", magic: "\x28\xb5\x2f\xfd", hint: unpack("zstd -dc") },
  { name: "compressed with bzip2", magic: "BZh", hint: unpack("bzip2 -dc") },
  { name: "a zip archive", magic: "PK\x03\x04", hint: extract("unzip") },
  { name: "a tar archive", magic: "ustar", at: 257, hint: extract("tar -xf") },
  {
    name: "encrypted with openssl",
    magic: "Salted__",
    hint: () =>
      "pass the backup's directory, which contains backup.json, with --passphrase-file; or decrypt the file first",
  },
];
const pageBytes = 4096;

/** An encrypted or gzipped file is unpacked to `scratchFile`. @throws RecoveryError "input" if the file is damaged, "unsupported" if it is packed. */
export async function checkSnapshotFile(
  given: string,
  scratchFile: string,
  identities: readonly string[] = [],
): Promise<CheckedFile> {
  if (!startOf(given).startsWith(ageMagic)) return checkPlain(given, given, scratchFile);
  await decryptCopy(given, scratchFile, identities);
  return checkPlain(scratchFile, given, `${scratchFile}.unpacked`);
}

async function checkPlain(path: string, given: string, scratchFile: string): Promise<CheckedFile> {
  if (!startOf(path).startsWith(gzipMagic)) return checkUnpacked(path, given);
  try {
    const into = createWriteStream(scratchFile, { flags: "wx", mode: 0o600 });
    await pipeline(createReadStream(path), createGunzip({ chunkSize: 256 * 1024 }), into);
  } catch (error) {
    throwIfFull(error, scratchFile);
    throw damagedError(given, `gzip reports "${(error as Error).message}"`);
  }
  return checkUnpacked(scratchFile, given);
}

function startOf(path: string): string {
  const file = openReadable(path);
  try {
    const start = Buffer.alloc(Math.min(file.bytes, 512));
    file.readInto(start, 0);
    return start.toString("latin1");
  } finally {
    file.close();
  }
}

function checkUnpacked(path: string, given: string): CheckedFile {
  const start = startOf(path);
  const packing = packings.find(({ magic, at }) => start.startsWith(magic, at));
  if (packing !== undefined) throw unsupportedError(`${given} is ${packing.name}`, { hint: packing.hint(given) });
  if (statSync(path).size % pageBytes !== 0)
    return { path, sha256: verifySnapshotHash(path, given).sha256, warnings: [] };
  openSnapshot(path, { name: given }).close();
  const problems = problemsOfDatabase(path);
  // guard: open-inconsistent-database
  if (problems.length > 0)
    throw inputError(`${given} is damaged, or was copied while etcd wrote to it`, {
      problems: problems.slice(0, 3),
      hint: advice`copy the member's whole data directory while etcd is stopped, and run ${quorate("salvage")} on the copy`,
    });
  const warning = `${given} has no hash, so it is read as a copy of member/snap/db: its pages are consistent, but it may lack the newest writes, and a changed value cannot be detected; if you have the member's wal directory too, \`quorate salvage\` recovers those writes`;
  return { path, sha256: undefined, warnings: [warning] };
}

/** Reads every page that is in use. */
function problemsOfDatabase(path: string): readonly string[] {
  const values = new FileValues();
  try {
    const { problems, holes } = readDatabase(path, values, { canContinueFrom: () => false });
    return problems.length === 0 && holes.length > 0 ? ["some of its revisions are missing"] : problems;
  } finally {
    values.close();
  }
}
