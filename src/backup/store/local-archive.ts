// Reads the snapshot and the node archives of a backup stack, with the code that checks a policy's backups.

import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { localFiles } from "../../adapters/local-files";
import type { LocalFile } from "../../core/step";
import { encryptionUses } from "../../objects/encryption";
import type { ScannedSnapshot } from "../backup-store";
import { type ArchivedFiles, encryptionKeysIn, readArchive } from "./file-archive";
import { scanSnapshot } from "./scan-snapshot";

/** @throws RecoveryError "input" if the archive is damaged, or the passphrase does not open it. */
export function readLocalArchive(archive: LocalFile): Promise<ArchivedFiles> {
  // The reader reports an error of either stream.
  const tar = pipeline(localFiles.read(archive).data, createGunzip(), () => undefined);
  return readArchive(archive.path, tar);
}

/** @throws RecoveryError "input" if the file is not an etcd database. */
export async function scanLocalSnapshot(path: string, etcdCas: readonly string[]): Promise<ScannedSnapshot> {
  const { identity, encrypted } = await scanSnapshot(path, etcdCas);
  return { identity, encryptionWith: (archives) => encryptionUses(encrypted, archives.flatMap(encryptionKeysIn)) };
}
