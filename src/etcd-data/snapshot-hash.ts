// Checks the SHA-256 hash that etcd appends to a snapshot. Source: copyAndVerifyDB in etcd etcdutl/snapshot/v3_snapshot.go.

import { createHash, type Hash } from "node:crypto";
import { inputError } from "../core/errors";
import { openReadable, type ReadableFile } from "./file-bytes";
import { damagedError } from "./file-errors";

const hashBytes = 32;
/** The length of a database is a multiple of this, so the remainder shows whether a hash follows. */
const sectorBytes = 512;

/**
 * Reads the whole file. Returns its length and its SHA-256 as `sha256sum` prints it, which covers the appended hash too.
 * @throws RecoveryError "input" if the appended hash is missing or does not match.
 */
export function verifySnapshotHash(path: string, name?: string): { readonly sha256: string; readonly bytes: number } {
  const file = openReadable(path, name);
  try {
    if (file.bytes % sectorBytes !== hashBytes || file.bytes < sectorBytes)
      throw inputError(`${file.name} does not end with a snapshot's hash: it is truncated or is not a snapshot`, {
        hint: "save the snapshot again with `etcdctl snapshot save`; a copy of member/snap/db has no hash",
      });
    const hash = hashStart(file, file.bytes - hashBytes);
    const stored = Buffer.alloc(hashBytes);
    // guard: trust-snapshot-with-wrong-hash
    if (!file.readInto(stored, file.bytes - hashBytes) || !hash.copy().digest().equals(stored))
      throw damagedError(file.name, "its content does not match the hash at its end");
    return { sha256: hash.update(stored).digest("hex"), bytes: file.bytes };
  } finally {
    file.close();
  }
}

/** Hashes the first `length` bytes of a file. */
export function hashStart(file: ReadableFile, length: number): Hash {
  const hash = createHash("sha256");
  const buffer = Buffer.allocUnsafe(1 << 20);
  for (let position = 0; position < length; position += buffer.length) {
    const chunk = buffer.subarray(0, length - position);
    if (!file.readInto(chunk, position)) throw damagedError(file.name, "it was truncated while it was being read");
    hash.update(chunk);
  }
  return hash;
}
