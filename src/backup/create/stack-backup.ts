// Stores a backup in the format of the backup stack: a directory with snapshot.db, a tar.gz of each node, and backup.json (version 1).
// With a passphrase, `openssl enc` encrypts the files. The backup counts only once its draft is renamed.

import { createReadStream } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { transferBufferBytes } from "../../adapters/checksum-stream";
import { localFiles } from "../../adapters/local-files";
import { scratchDirectory } from "../../adapters/private-directory";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { syncPath } from "../../core/sync-path";
import { type BackupDeclaration, type BackupFile, type BackupRecord, backupRecordVersion } from "../backup";
import type { BackupDraft, BackupStore } from "../backup-store";
import { collectStackFiles, gapsOf, type VerifiedBackup } from "../plan/backup";
import { type CapturedSnapshot, type CaptureRequest, captureCluster } from "./capture";
import { throwIfCancelled } from "./live-snapshot";

export interface StackBackupRequest extends Omit<CaptureRequest, "snapshotFile"> {
  readonly declared: BackupDeclaration;
  readonly store: BackupStore;
}

export interface CreatedStackBackup extends VerifiedBackup {
  /** Why the backup is incomplete, one sentence per problem. */
  readonly failures: readonly string[];
}

type StoredFile = Omit<BackupFile, "role" | "node">;

const snapshotName = "snapshot.db";

/** @throws RecoveryError if no backup was stored. Earlier backups are then unchanged. */
export async function createStackBackup(request: StackBackupRequest): Promise<CreatedStackBackup> {
  const directory = scratchDirectory();
  let draft: BackupDraft | undefined;
  try {
    draft = await request.store.begin();
    return await fillDraft(request, draft, directory.path);
  } finally {
    directory.remove();
    await draft?.discard();
  }
}

async function fillDraft(
  request: StackBackupRequest,
  draft: BackupDraft,
  scratch: string,
): Promise<CreatedStackBackup> {
  const { declared, authorities, signal, onProgress } = request;
  const { passphrase } = declared;
  // An unencrypted snapshot is downloaded to its final place.
  const snapshotFile = passphrase === undefined ? draft.pathOf(snapshotName) : join(scratch, snapshotName);
  const { snapshot, archives, encryption } = await captureCluster(
    { ...request, snapshotFile },
    (node, observations) => collectStackFiles(declared, node, observations),
    scratch,
  );
  const failed = archives.filter((archive) => archive.kind === "failed");
  const failures = failed.map(
    ({ node, message }) => `node ${node}: could not back up certificates and keys: ${message}`,
  );
  const archived = archives.filter((archive) => archive.kind === "archived");
  if (archived.length === 0) throw inputError(failures.join("; "));
  onProgress?.(`${passphrase === undefined ? "store" : "encrypt and store"} in ${declared.directory}`);
  const stored = await storeSnapshot(request, draft, snapshotFile, snapshot);
  const files: BackupFile[] = [{ ...stored, role: "snapshot", node: snapshot.node }];
  for (const { node, packedFile } of archived) {
    throwIfCancelled(signal);
    files.push({ ...(await storeFile(request, draft, packedFile, `pki-${node}.tar.gz`)), role: "pki", node });
  }
  const gaps = archived.flatMap(({ node, message }) => (message === undefined ? [] : [`node ${node}: ${message}`]));
  const { clusterId, identity, revision, totalKeys } = snapshot;
  const record: BackupRecord = {
    version: backupRecordVersion,
    takenAt: new Date(snapshot.takenAtMs).toISOString(),
    ...{ clusterId, identity, revision, totalKeys, files, encryption },
    ...knownFields({ authorities, gaps: gaps.length > 0 ? gaps : undefined }),
    isEncrypted: passphrase !== undefined,
    missingNodes: failed.map(({ node }) => node).sort(),
  };
  // guard: stack-backup-without-keys
  failures.push(...gapsOf(record));
  return { kind: "recorded", folder: await draft.store(record, passphrase), record, failures };
}

async function storeSnapshot(
  request: StackBackupRequest,
  draft: BackupDraft,
  file: string,
  { sha256, bytes }: CapturedSnapshot,
): Promise<StoredFile> {
  if (request.declared.passphrase === undefined) {
    syncPath(file);
    return { name: snapshotName, sha256, dataSha256: sha256, bytes };
  }
  const stored = await storeFile(request, draft, file, snapshotName);
  if (stored.dataSha256 === sha256) return stored;
  throw inputError(`${file} changed after it was saved`, { hint: "check this machine's disk, then retry" });
}

/** An encrypted file is decrypted again at once, so that a problem with the passphrase is found before the backup is needed. */
async function storeFile(
  { declared: { passphrase }, store }: StackBackupRequest,
  draft: BackupDraft,
  from: string,
  plainName: string,
): Promise<StoredFile> {
  const name = passphrase === undefined ? plainName : `${plainName}.enc`;
  const into = { path: draft.pathOf(name), ...knownFields({ passphrase }) };
  const source = createReadStream(from, { highWaterMark: transferBufferBytes });
  const written = await localFiles.write(
    into,
    (sink) => pipeline(source, sink).catch((error: Error) => error),
    (error) => error === undefined,
  );
  if (written.kind === "failed") throw inputError(written.message);
  if (written.kind === "refused") throw inputError(`could not copy ${from}: ${written.filled?.message}`);
  const { sha256: dataSha256, fileSha256: sha256, bytes } = written.sums;
  const damage = passphrase === undefined ? undefined : await store.findSealDamage(into, dataSha256);
  if (damage !== undefined) throw inputError(damage);
  return { name, sha256, dataSha256, bytes };
}
