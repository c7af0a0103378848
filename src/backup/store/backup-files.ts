// Reads the node files of a stored backup.

import { join } from "node:path";
import { privateDirectory } from "../../adapters/private-directory";
import type { EncryptionKeys } from "../../objects/encryption";
import type { ObjectStore } from "../object-store";
import type { PolicyRecord } from "../policy-record";
import { type ArchivedFiles, encryptionKeysIn, readArchive } from "./file-archive";
import { fetchBackupFile } from "./repository";

/** Returns the files of each node, by node name. */
export async function readBackupFiles(
  store: ObjectStore,
  record: PolicyRecord,
  identities: readonly string[],
): Promise<ReadonlyMap<string, ArchivedFiles>> {
  const directory = privateDirectory();
  try {
    const nodes = new Map<string, ArchivedFiles>();
    for (const file of record.files.filter(({ role }) => role === "files")) {
      const path = join(directory.path, file.name.replace(/\.gz(\.age)?$/, ""));
      await fetchBackupFile(store, record, file, identities, path);
      nodes.set(file.node, await readArchive(path));
    }
    return nodes;
  } finally {
    directory.remove();
  }
}

/** Returns the encryption keys of all API servers in a backup. */
export async function keysOfBackup(
  store: ObjectStore,
  record: PolicyRecord,
  identities: readonly string[],
): Promise<EncryptionKeys> {
  return [...(await readBackupFiles(store, record, identities)).values()].flatMap(encryptionKeysIn);
}
