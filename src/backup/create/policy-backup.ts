// Takes one backup into a policy's store: a snapshot from a healthy member, and the files of every node. The backup counts once its
// record is stored, which happens only after every file has been read back from the store.

import { randomBytes } from "node:crypto";
import { createReadStream } from "node:fs";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { scratchDirectory } from "../../adapters/private-directory";
import { type BackupPolicy, defaultRetention } from "../../control-plane/backup-policy";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { Clock } from "../../core/clock";
import { CommandConsents } from "../../core/consent";
import { inputError, invariantError, isRecoveryError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { hashDoubtOf } from "../../etcd/plan/assess/corruption";
import { viewOf } from "../../etcd/plan/assess/views";
import type { ObjectStore } from "../object-store";
import type { Admission } from "../plan/admission";
import type { ClusterPoint } from "../plan/backup-source";
import { collectNodeFiles } from "../plan/files";
import { ownBackups } from "../plan/ownership";
import { isComplete, type PolicyFile, type PolicyRecord, policyRecordVersion } from "../policy-record";
import { backupKey, findStoredDamage, listPolicyBackups, putBackupFile, putRecord } from "../repository";
import { type PruneResult, pruneBackups } from "../repository/prune";
import { renderPolicyGuide } from "../text/policy-guide";
import { type Captured, captureCluster, identify } from "./capture";
import { findKeylessCas } from "./etcd-ca-keys";
import { realEtcdOf, saveLiveSnapshot, throwIfCancelled } from "./live-snapshot";
import type { NodeArchive } from "./node-archive";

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
  /** Default: no risk is accepted. */
  readonly consents?: CommandConsents;
}

export interface CreatedBackup {
  readonly record: PolicyRecord;
  /** Why each of the record's `missingNodes` could not be archived. */
  readonly nodeFailures: readonly { readonly node: string; readonly message: string }[];
  /** The IDs of the old backups that were removed. */
  readonly pruned: readonly string[];
  /** The IDs of the backups that are never removed, because they are not known to belong to this cluster. */
  readonly unowned: readonly string[];
  /** Why old backups could not be removed. The new backup is stored all the same. */
  readonly pruneFailure?: string;
}

/** The upload of one attempt's snapshot. */
interface Upload {
  readonly id: string;
  readonly data: Readable;
  readonly stored: ReturnType<typeof putBackupFile>;
}

/**
 * Stores a backup, and prunes old ones if it is complete. An incomplete backup is stored too; check it with `isComplete`.
 * @throws RecoveryError if no backup was stored. Earlier backups are then unchanged.
 */
export async function createBackup(request: BackupRequest): Promise<CreatedBackup> {
  const { controlPlane, policy, store, signal } = request;
  const { records } = await listPolicyBackups(store);
  const uploads: Upload[] = [];
  // The snapshot is compressed and stored while it is downloaded, because each takes about half of the time.
  const onData = (data: Readable, takenAtMs: number): void => {
    const id = newBackupId(takenAtMs);
    const stored = putBackupFile(store, id, "snapshot.db", data, policy.recipients);
    // Only the last upload is awaited, and not yet.
    stored.catch(() => undefined);
    uploads.push({ id, data, stored });
  };
  const cancel = (): void => void uploads.at(-1)?.data.destroy();
  signal?.addEventListener("abort", cancel);
  const directory = scratchDirectory();
  let archives: readonly NodeArchive[];
  let record: PolicyRecord;
  try {
    const file = join(directory.path, "snapshot.db");
    const { manifestDirectory } = controlPlane;
    const layout = {
      etcd: realEtcdOf(controlPlane),
      manifestDirectory,
      extraPaths: policy.extraPaths,
      nodes: controlPlane.nodes,
    };
    const captured = await captureCluster(
      { ...request, admission: admissionOf(request, records), snapshotFile: file, onData },
      (node, observations) => collectNodeFiles(layout, node, observations),
      directory.path,
    );
    ({ archives } = captured);
    const upload = uploads.at(-1);
    if (upload === undefined) throw invariantError("the snapshot was saved without an upload");
    record = await storeFiles(request, captured, file, upload);
    await checkStored(request, record);
  } catch (error) {
    for (const upload of uploads) await discard(store, upload);
    throwIfCancelled(signal);
    throw error;
  } finally {
    signal?.removeEventListener("abort", cancel);
    directory.remove();
  }
  // Nothing is removed if this fails, because the store may have written the record before the connection was lost.
  await putRecord(store, record);
  const nodeFailures = failuresOf(archives);
  const owned = ownBackups(record, records);
  const unowned = records.filter((other) => !owned.includes(other)).map(({ id }) => id);
  return { record, nodeFailures, unowned, ...(isComplete(record) ? await prune(request, record) : { pruned: [] }) };
}

/** Identifies the running cluster from a snapshot, and stores nothing. @throws RecoveryError unless the cluster may use the store. */
export async function requireOwnStore(request: BackupRequest): Promise<void> {
  const { controlPlane, nodes, store, clock, signal } = request;
  const { records } = await listPolicyBackups(store);
  if (records.length === 0) return;
  const directory = scratchDirectory();
  try {
    const file = join(directory.path, "snapshot.db");
    const snapshot = await saveLiveSnapshot(controlPlane, nodes, file, { clock, signal });
    await identify({ ...request, admission: admissionOf(request, records), snapshotFile: file }, snapshot);
  } finally {
    directory.remove();
  }
}

/** Makes room in a full store. No new backup replaces the expired ones yet, so the three newest stay. */
export async function pruneFirst(request: BackupRequest): Promise<PruneResult> {
  await requireOwnStore(request);
  return pruneBackups(request.store, request.policy.keep ?? defaultRetention, request.clock.nowMs(), undefined, 3);
}

function admissionOf(
  { store, recorded, consents = new CommandConsents() }: BackupRequest,
  records: readonly PolicyRecord[],
): Admission {
  return { location: store.location, records, recorded, consents };
}

/** The suffix keeps two backups apart that start in the same second, such as a timer's and the stream's. */
function newBackupId(takenAtMs: number): string {
  return `${new Date(takenAtMs).toISOString().replace(/[-:]|\.\d+/g, "")}-${randomBytes(2).toString("hex")}`;
}

function failuresOf(archives: readonly NodeArchive[]): CreatedBackup["nodeFailures"] {
  return archives.flatMap(({ node, message }) => (message === undefined ? [] : [{ node, message }]));
}

/** Stores the archives, waits for the snapshot's upload, and returns the record. */
async function storeFiles(
  { controlPlane, policy: { recipients }, store, onProgress, signal }: BackupRequest,
  { snapshot, archives, encryption }: Captured,
  file: string,
  upload: Upload,
): Promise<PolicyRecord> {
  onProgress?.(`${recipients.length === 0 ? "compress" : "compress, encrypt"} and store in ${store.location}`);
  const { clusterId, etcdVersion, identity, revision, totalKeys } = snapshot;
  const { id } = upload;
  const stored = await upload.stored;
  if (stored.dataSha256 !== snapshot.sha256)
    throw inputError(`${file} changed after it was saved`, { hint: "check this machine's disk, then retry" });
  const files: PolicyFile[] = [{ ...stored, role: "snapshot", node: snapshot.node }];
  const archived = archives.filter((archive) => archive.kind === "archived");
  for (const { node, tarFile, paths } of archived) {
    throwIfCancelled(signal);
    const archive = await putBackupFile(store, id, `files-${node}.tar`, createReadStream(tarFile), recipients);
    files.push({ ...archive, role: "files", node, paths: [...paths] });
  }
  const missingNodes = failuresOf(archives).map(({ node }) => node);
  const takenAt = new Date(snapshot.takenAtMs).toISOString();
  const header = { version: policyRecordVersion, id, takenAt, clusterId, etcdVersion } as const;
  const keyless = findKeylessCas(realEtcdOf(controlPlane), snapshot.observations, archived);
  const cas = keyless.length === 0 ? {} : { keylessEtcdCas: [...keyless] };
  const doubt = knownFields({ hashDoubt: hashDoubtOf(snapshot.observations.map(viewOf), snapshot.node) });
  return { ...header, identity, revision, totalKeys, encryption, recipients, files, missingNodes, ...cas, ...doubt };
}

/** Reads the stored files back, and adds the guide. */
async function checkStored({ store, onProgress, signal }: BackupRequest, record: PolicyRecord): Promise<void> {
  onProgress?.("read the stored files back");
  const problems = await findStoredDamage(store, record);
  // guard: record-damaged-backup
  if (problems.length > 0)
    throw inputError(`${store.location} did not keep the backup`, { problems, hint: "check the store, then retry" });
  await store.put(backupKey(record.id, "HOW-TO-OPEN.txt"), Buffer.from(renderPolicyGuide(record)));
  throwIfCancelled(signal);
}

/** Stops an upload and removes the backup's files at once, which matters in a full store. */
async function discard(store: ObjectStore, { id, data, stored }: Upload): Promise<void> {
  data.destroy();
  await stored.catch(() => undefined);
  try {
    for (const { key } of await store.list(backupKey(id, ""))) await store.remove(key);
  } catch {
    // The caller reports the first error. A later prune removes the files.
  }
}

async function prune(
  { store, policy, clock }: BackupRequest,
  record: PolicyRecord,
): Promise<Pick<CreatedBackup, "pruned" | "pruneFailure">> {
  try {
    const { removed, skipped } = await pruneBackups(store, policy.keep ?? defaultRetention, clock.nowMs(), record);
    return { pruned: removed, ...knownFields({ pruneFailure: skipped }) };
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return { pruned: [], pruneFailure: error.message };
  }
}
