// Chooses the backup that `quorate restore-pki` uses, and unpacks a node's archive from it.

import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { ArchivedFiles } from "../../backup/repository/file-archive";
import {
  type BackupPlaces,
  type BackupSecrets,
  fetchPart,
  findBackups,
  type NodeBackup,
  readNodeFiles,
} from "../../backup/repository/node-backups";
import { identifyKeyFile, idsOf, keyIdsIn } from "../../certificates/key-material";
import { sharesFingerprint } from "../../certificates/observation";
import { isCaCertificatePath } from "../../certificates/rules";
import { filesOfKind, knownCas } from "../../control-plane/plan/certificates/declared-credentials";
import { inputError, isRecoveryError } from "../../core/errors";
import type { RecordedControlPlane } from "../../stack/recorded-control-plane";

type Site = Pick<RecordedControlPlane, "controlPlane" | "history">;

export interface WantedBackup {
  /** The node whose archive is used. */
  readonly node: string;
  readonly paths: readonly string[];
}

/** Returns the newest backup that has the cluster's CAs and the declared versions of the wanted keys. */
export async function chooseBackup(
  site: Site,
  wanted: WantedBackup,
  secrets: BackupSecrets,
  places: BackupPlaces,
): Promise<NodeBackup> {
  const { node } = wanted;
  const { backups } = await findBackups(places);
  let firstError: unknown;
  for (const backup of backups) {
    const nodes = await readNodeFiles(backup, secrets).catch((error) => {
      if (!isRecoveryError(error)) throw error;
      firstError ??= error;
      return undefined;
    });
    const files = nodes?.get(node);
    if (files === undefined) continue;
    const rotated = findOtherEncryption(files, site, wanted);
    // guard: restore-pki-rotated-encryption
    if (rotated !== undefined)
      throw inputError(`backup ${backup.id} has another version of ${rotated} than the declared one`, {
        hint: "use --backup to choose a backup that was taken after the last rotation of the encryption key",
      });
    // guard: restore-pki-other-identity
    if (!hasRecordedKeys(files, site, wanted)) continue;
    return backup;
  }
  throw (
    firstError ??
    inputError(`no backup of this stack has these files of ${node} with the cluster's recorded CAs and keys`, {
      hint: "choose a backup with --backup, or another node's files with --from",
    })
  );
}

function isWithin(path: string, roots: readonly string[]): boolean {
  return roots.some((root) => `${path}/`.startsWith(`${root}/`));
}

/** Returns the path of a wanted encryption configuration that is valid, but not as declared. */
function findOtherEncryption(files: ArchivedFiles, { controlPlane }: Site, { node, paths }: WantedBackup) {
  return filesOfKind(controlPlane, node, "key").find(([path, { contains, fingerprint }]) => {
    const content = contains === "encryption" && isWithin(path, paths) ? files.get(path) : undefined;
    return content !== undefined && identifyKeyFile(contains, content)?.ids.includes(fingerprint) === false;
  })?.[0];
}

function hasRecordedKeys(
  files: ArchivedFiles,
  { controlPlane, history }: Site,
  { node, paths }: WantedBackup,
): boolean {
  const isWanted = (path: string) => isWithin(path, paths);
  const cas = knownCas(controlPlane, history().lastAuthorities);
  const hasCas = Object.entries(cas).every(
    ([path, ids]) =>
      !files.has(path) ||
      !isCaCertificatePath(path) ||
      sharesFingerprint(ids, keyIdsIn("certificate", String(files.get(path)))),
  );
  const hasKeys = filesOfKind(controlPlane, node, "key")
    .filter(([path]) => isWanted(path))
    .every(([path, entry]) => {
      const content = files.get(path);
      const ids = (content && identifyKeyFile(entry.contains, content)?.ids) ?? [];
      return sharesFingerprint(ids, [...idsOf(entry), ...Object.values(cas).flat()]);
    });
  return hasCas && hasKeys && [...files.keys()].some(isWanted);
}

/** Returns, for each CA, the key IDs that all nodes in a backup share. */
export async function sharedCasOf(backup: NodeBackup, secrets: BackupSecrets): Promise<Record<string, string[]>> {
  const shared: Record<string, string[]> = {};
  for (const files of (await readNodeFiles(backup, secrets)).values()) {
    for (const [path, content] of [...files].filter(([name]) => isCaCertificatePath(name))) {
      shared[path] = keyIdsIn("certificate", content.toString()).filter((id) => shared[path]?.includes(id) ?? true);
    }
  }
  return shared;
}

/** Writes a node's archive to the private `directory`, as the tar.gz that the step reads. */
export async function fetchArchive(backup: NodeBackup, node: string, secrets: BackupSecrets, directory: string) {
  const localFile = join(directory, "files.tar.gz");
  await fetchPart(backup, node, secrets, localFile);
  const packed = gzipSync(readFileSync(localFile));
  writeFileSync(localFile, packed);
  return { localFile, sha256: createHash("sha256").update(packed).digest("hex") };
}
