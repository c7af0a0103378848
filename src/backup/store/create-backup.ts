// Takes one backup into a policy's store: a snapshot from a healthy member, and the files of every node. The backup counts once its
// record is stored, which happens only after every file has been read back from the store.

import { randomBytes } from "node:crypto";
import { createReadStream } from "node:fs";
import { join } from "node:path";
import { transferBufferBytes } from "../../adapters/checksum-stream";
import { privateDirectory } from "../../adapters/private-directory";
import { type BackupPolicy, defaultRetention } from "../../control-plane/backup-policy";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { Clock } from "../../core/clock";
import { inputError, isRecoveryError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { openSnapshot } from "../../etcd-data/snapshot";
import { type EncryptionKeys, keyStatus, surveyEncryption } from "../../objects/encryption";
import type { ObjectStore } from "../object-store";
import { isFromFuture } from "../plan/backup";
import type { ClusterPoint } from "../plan/backup-source";
import { collectNodeFiles } from "../plan/files";
import { isComplete, type PolicyFile, type PolicyRecord, policyRecordVersion } from "../policy-record";
import { renderPolicyGuide } from "../text/policy-guide";
import { type LiveSnapshot, realEtcdOf, saveLiveSnapshot, throwIfCancelled } from "./live-snapshot";
import { archiveNode, type NodeArchive } from "./node-archive";
import { pruneBackups } from "./prune";
import { backupKey, findStoredDamage, listPolicyBackups, putBackupFile, putRecord } from "./repository";

export interface BackupRequest {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly policy: BackupPolicy;
  readonly nodes: NodeAccess;
  readonly store: ObjectStore;
  readonly clock: Clock;
  /** Called at the start of each stage. */
  readonly onProgress?: ((text: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The cluster and the revision that the last `up` recorded. */
  readonly recorded?: ClusterPoint | undefined;
  /** Backs up a cluster even if it has less data than before. */
  readonly acceptsOlder?: boolean | undefined;
}

export interface CreatedBackup {
  readonly record: PolicyRecord;
  /** Why each of the record's `missingNodes` could not be archived. */
  readonly nodeFailures: readonly { readonly node: string; readonly message: string }[];
  /** The IDs of the old backups that were removed. */
  readonly pruned: readonly string[];
  /** Why old backups could not be removed. The new backup is stored all the same. */
  readonly pruneFailure?: string;
}

/**
 * Stores a backup, and prunes old ones if it is complete. An incomplete backup is stored too; check it with `isComplete`.
 * @throws RecoveryError if no backup was stored. Earlier backups are then unchanged.
 */
export async function createBackup(request: BackupRequest): Promise<CreatedBackup> {
  const { controlPlane, nodes, store, clock, onProgress, signal, recorded } = request;
  const etcd = realEtcdOf(controlPlane);
  const { records } = await listPolicyBackups(store);
  const newestBackup = records.find((record) => !isFromFuture({ record }, clock.nowMs()));
  const past = request.acceptsOlder === true ? {} : { newestBackup, recorded };
  const directory = privateDirectory();
  try {
    const file = join(directory.path, "snapshot.db");
    const snapshot = await saveLiveSnapshot(controlPlane, nodes, file, { clock, past, onProgress, signal });
    // Files come second: a new encryption key is added to the configuration before any value is encrypted with it.
    onProgress?.("archive the files of each node");
    const layout = { etcd, manifestDirectory: controlPlane.manifestDirectory, extraPaths: request.policy.extraPaths };
    const archives = await Promise.all(
      snapshot.observations.map((observation): NodeArchive | Promise<NodeArchive> =>
        observation.kind === "unreachable"
          ? { kind: "failed", node: observation.node, message: observation.message }
          : archiveNode(nodes, collectNodeFiles(layout, observation.node, [observation]), directory.path),
      ),
    );
    const record = await storeBackup(request, snapshot, file, archives);
    const failed = archives.filter((archive) => archive.kind === "failed");
    const nodeFailures = failed.map(({ node, message }) => ({ node, message }));
    return { record, nodeFailures, ...(isComplete(record) ? await prune(request) : { pruned: [] }) };
  } finally {
    directory.remove();
  }
}

async function storeBackup(
  { policy: { recipients }, store, onProgress, signal }: BackupRequest,
  snapshot: LiveSnapshot,
  snapshotFile: string,
  archives: readonly NodeArchive[],
): Promise<PolicyRecord> {
  const archived = archives.filter((archive) => archive.kind === "archived");
  const content = describeSnapshot(
    snapshotFile,
    archived.flatMap(({ keys }) => keys),
  );
  const takenAt = new Date(snapshot.takenAtMs).toISOString();
  // The suffix keeps two backups apart that start in the same second, such as a timer's and the stream's.
  const id = `${takenAt.replace(/[-:]|\.\d+/g, "")}-${randomBytes(2).toString("hex")}`;
  const put = (name: string, path: string) => {
    throwIfCancelled(signal);
    const plain = createReadStream(path, { highWaterMark: transferBufferBytes, signal });
    return putBackupFile(store, id, name, plain, recipients).finally(() => plain.destroy());
  };
  let record: PolicyRecord;
  try {
    onProgress?.(`${recipients.length === 0 ? "compress" : "compress, encrypt"} and store in ${store.location}`);
    const stored = await put("snapshot.db", snapshotFile);
    if (stored.dataSha256 !== snapshot.sha256)
      throw inputError(`${snapshotFile} changed after it was saved`, { hint: "check this machine's disk, then retry" });
    const files: PolicyFile[] = [{ ...stored, role: "snapshot", node: snapshot.node }];
    for (const { node, tarFile, paths } of archived)
      files.push({ ...(await put(`files-${node}.tar`, tarFile)), role: "files", node, paths: [...paths] });
    const { clusterId, etcdVersion } = snapshot;
    const missingNodes = archives.filter(({ kind }) => kind === "failed").map(({ node }) => node);
    const header = { version: policyRecordVersion, id, takenAt, clusterId, etcdVersion } as const;
    record = { ...header, ...content, recipients, files, missingNodes };
    onProgress?.("read the stored files back");
    const damage = await findStoredDamage(store, record);
    if (damage.length > 0)
      throw inputError(`${store.location} did not keep the backup`, {
        problems: damage,
        hint: "check the store, then retry",
      });
    await store.put(backupKey(id, "HOW-TO-OPEN.txt"), Buffer.from(renderPolicyGuide(record)));
    throwIfCancelled(signal);
  } catch (error) {
    // Frees the space at once, which matters in a full store. If this fails too, a later prune removes the files.
    await removeFiles(store, id).catch(() => undefined);
    throwIfCancelled(signal);
    throw error;
  }
  // Nothing is removed if this fails, because the store may have written the record before the connection was lost.
  await putRecord(store, record);
  return record;
}

function describeSnapshot(
  file: string,
  keys: EncryptionKeys,
): Pick<PolicyRecord, "revision" | "totalKeys" | "encryption"> {
  const snapshot = openSnapshot(file);
  try {
    let totalKeys = 0;
    // Counts during the survey, so that the file is read once.
    function* entries() {
      for (const entry of snapshot.entries()) {
        totalKeys += 1;
        yield entry;
      }
    }
    const { revision } = snapshot;
    const groups = surveyEncryption({
      revision,
      entries,
      get: (key) => snapshot.get(key),
      close: () => snapshot.close(),
    });
    const encryption = groups.map((group) => ({
      prefix: group.prefix,
      values: group.values,
      key: keyStatus(keys, group),
    }));
    return { revision, totalKeys, encryption };
  } finally {
    snapshot.close();
  }
}

async function removeFiles(store: ObjectStore, id: string): Promise<void> {
  for (const { key } of await store.list(backupKey(id, ""))) await store.remove(key);
}

async function prune({ store, policy, clock }: BackupRequest): Promise<Pick<CreatedBackup, "pruned" | "pruneFailure">> {
  try {
    const { removed, skipped } = await pruneBackups(store, policy.keep ?? defaultRetention, clock.nowMs());
    return { pruned: removed, ...knownFields({ pruneFailure: skipped }) };
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return { pruned: [], pruneFailure: error.message };
  }
}
