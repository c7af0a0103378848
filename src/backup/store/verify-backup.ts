// Verifies a stored backup at one of three depths: its checksums, its content, or a restore into a scratch etcd and API server.

import { join } from "node:path";
import { privateDirectory } from "../../adapters/private-directory";
import { countText } from "../../core/count";
import { isRecoveryError } from "../../core/errors";
import { type Finding, fault, note } from "../../core/finding";
import { openSnapshot, verifySnapshotHash } from "../../etcd-data/snapshot";
import { decryptionProblem } from "../../objects/encryption";
import { typeName } from "../../objects/identify";
import { type Inventory, takeInventory } from "../../objects/inventory";
import type { ObjectStore } from "../object-store";
import type { PolicyRecord } from "../policy-record";
import { readBackupFiles } from "./backup-files";
import { keylessCaNotes } from "./etcd-ca-keys";
import { type ArchivedFiles, encryptionKeysIn, etcdPrefixIn } from "./file-archive";
import { type RestoreProof, rehearseRestore } from "./rehearse-restore";
import type { ScratchPrograms } from "./rehearse-restore-programs";
import { fetchBackupFile, findStoredDamage, requireKeyFor } from "./repository";
import { readSnapshotMembers, type SnapshotMembers } from "./snapshot-members";
import { checkCertificates, publishedCas } from "./verify-certificates";
import { type DeclaredCluster, originFindings } from "./verify-origin";

export interface VerifyRequest {
  readonly store: ObjectStore;
  readonly record: PolicyRecord;
  /** If given, a backup of another cluster fails. */
  readonly declared?: DeclaredCluster | undefined;
  /** Without a key, only the checksums of an encrypted backup are verified. */
  readonly identities: readonly string[];
  /** If given, the backup is also restored with these programs. */
  readonly programs?: ScratchPrograms | undefined;
  readonly onProgress: (text: string) => void;
}

export interface BackupContent {
  readonly objects: number;
  readonly objectsByKind: Readonly<Record<string, number>>;
  readonly decryptedValues: number;
  readonly matchedCertificates: number;
  /** True if an API server's certificate was issued by the CA in the snapshot. */
  readonly certificatesMatchSnapshot: boolean;
}

export interface Verification {
  readonly record: PolicyRecord;
  readonly findings: readonly Finding[];
  /** Absent if the backup could not be opened. */
  readonly content?: BackupContent;
  /** Absent if no restore was asked for, or if it failed. */
  readonly restore?: RestoreProof;
}

const newBackup = "take a new backup with `quorate backup create`";

/** Returns what is wrong with the backup as findings. @throws RecoveryError if the key, the store or this machine is the problem. */
export async function verifyBackup(request: VerifyRequest): Promise<Verification> {
  const { store, record, declared, identities, programs, onProgress } = request;
  const origin = (opened?: SnapshotMembers, archives?: readonly ArchivedFiles[]) =>
    declared === undefined ? [] : originFindings(record, declared, opened, archives);
  // The node that sent the snapshot has an archive or is listed as missing, unless the record was changed.
  const hasFiles = (node: string) => record.files.some((file) => file.role === "files" && file.node === node);
  const unlisted = record.files.map(({ node }) => node).filter((node) => !hasFiles(node));
  const missing = [...new Set([...record.missingNodes, ...unlisted])].map((node) =>
    fault("backup-files-missing", record.id, `files of ${node} are missing`, {
      nextStep: `repair the node, then ${newBackup}`,
    }),
  );
  const recorded = [...missing, ...keylessCaNotes(record)];
  const isClosed = record.recipients.length > 0 && identities.length === 0 && programs === undefined;
  if (isClosed) {
    onProgress("read the stored files");
    const damage = (await findStoredDamage(store, record)).map((cause) => damaged(record, cause));
    return { record, findings: [...origin(), ...damage, ...recorded, ...recordedKeyFindings(record)] };
  }
  await requireKeyFor(record, identities);
  const directory = privateDirectory();
  try {
    const startMs = performance.now();
    const snapshotFile = join(directory.path, "snapshot.db");
    const opened = await openBackup(request, snapshotFile);
    if ("cause" in opened) return { record, findings: [opened, ...recorded] };
    const { nodes, inventory, content, fetchedMs } = opened;
    const findings = [
      ...origin(readSnapshotMembers(snapshotFile), [...nodes.values()]),
      ...recorded,
      ...opened.findings,
    ];
    if (programs === undefined) return { record, findings, content };
    const fetchSeconds = (fetchedMs - startMs) / 1000;
    const scratch = { record, snapshotFile, nodes, inventory, programs, fetchSeconds, onProgress };
    const { proof, findings: restoreFindings } = await rehearseRestore(scratch);
    return { record, findings: [...findings, ...restoreFindings], content, ...(proof && { restore: proof }) };
  } finally {
    directory.remove();
  }
}

interface OpenedBackup {
  readonly nodes: ReadonlyMap<string, ArchivedFiles>;
  readonly inventory: Inventory;
  readonly content: BackupContent;
  readonly findings: readonly Finding[];
  readonly fetchedMs: number;
}

/** Returns a finding if the backup is too damaged to be read. */
async function openBackup(request: VerifyRequest, snapshotFile: string): Promise<OpenedBackup | Finding> {
  const { store, record, identities, onProgress } = request;
  const file = record.files.find(({ role }) => role === "snapshot");
  if (file === undefined) return damaged(record, "has no snapshot");
  let nodes: ReadonlyMap<string, ArchivedFiles>;
  try {
    onProgress("download and unpack the files");
    await fetchBackupFile(store, record, file, identities, snapshotFile);
    nodes = await readBackupFiles(store, record, identities);
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "input") throw error;
    // A store that denies access fails with the same code. It fails here again, and is not reported as damage.
    const damage = await findStoredDamage(store, record);
    return damaged(record, damage.length > 0 ? damage.join("; ") : error.message);
  }
  const fetchedMs = performance.now();
  try {
    onProgress("read every object");
    return { nodes, fetchedMs, ...readContent(record, snapshotFile, nodes) };
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "input") throw error;
    return damaged(record, error.message.replaceAll(snapshotFile, "the snapshot"));
  }
}

function readContent(
  record: PolicyRecord,
  snapshotFile: string,
  nodes: ReadonlyMap<string, ArchivedFiles>,
): Pick<OpenedBackup, "inventory" | "content" | "findings"> {
  verifySnapshotHash(snapshotFile);
  const snapshot = openSnapshot(snapshotFile);
  try {
    const archives = [...nodes.values()];
    const keys = archives.flatMap(encryptionKeysIn);
    const inventory = takeInventory(snapshot, keys);
    const certificates = checkCertificates(nodes, publishedCas(snapshot, keys, etcdPrefixIn(archives)), Date.now());
    const findings = [...inventoryFindings(record, inventory), ...certificates.findings];
    if (snapshot.revision !== record.revision || inventory.totalKeys !== record.totalKeys) {
      const found = `${countText(inventory.totalKeys, "key")} at revision ${snapshot.revision}`;
      findings.push(
        damaged(record, `the snapshot has ${found}, but backup.json says ${record.totalKeys} at ${record.revision}`),
      );
    }
    const content: BackupContent = {
      objects: inventory.objects,
      objectsByKind: Object.fromEntries(inventory.types.map((type) => [typeName(type), type.names.length])),
      decryptedValues: inventory.decrypted,
      matchedCertificates: certificates.pairs,
      certificatesMatchSnapshot: certificates.matchesSnapshot,
    };
    return { inventory, content, findings };
  } finally {
    snapshot.close();
  }
}

function damaged({ id }: PolicyRecord, cause: string): Finding {
  return fault("backup-damaged", id, cause, { nextStep: `do not rely on this backup; ${newBackup}` });
}

function keyFinding({ id }: PolicyRecord, problem: Inventory["undecrypted"][number]): Finding {
  const cause = `cannot decrypt ${countText(problem.values, "value")}: each ${decryptionProblem(problem)}`;
  if (problem.kind === "kms")
    return note("backup-needs-kms", id, cause, { nextStep: "make sure that the KMS and its key outlive the cluster" });
  const nextStep = `add the key to the API server's encryption configuration, then ${newBackup}`;
  return fault("backup-key-missing", id, cause, { nextStep });
}

function recordedKeyFindings(record: PolicyRecord): readonly Finding[] {
  return record.encryption
    .filter(({ key }) => key !== "included")
    .map(({ prefix, values, key }) => keyFinding(record, { kind: key === "kms" ? "kms" : "no-key", prefix, values }));
}

function inventoryFindings(record: PolicyRecord, { undecrypted, undecodable }: Inventory): readonly Finding[] {
  const findings = undecrypted.map((problem) => keyFinding(record, problem));
  if (undecodable.length === 0) return findings;
  // The snapshot's hash matches, so etcd itself has these values.
  const cause = `cannot decode ${countText(undecodable.length, "object")}, such as ${undecodable[0]}`;
  const nextStep = "check whether the cluster can read it, because the backup has the same value as etcd";
  return [...findings, note("backup-object-undecodable", record.id, cause, { nextStep })];
}
