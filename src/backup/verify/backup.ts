// Verifies a stored backup at one of three depths: its checksums, its content, or a restore into a scratch etcd and API server.

import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { advice, quorate } from "../../core/advice";
import { countText } from "../../core/count";
import { isRecoveryError } from "../../core/errors";
import { type Finding, fault, note } from "../../core/finding";
import { openSnapshot, verifySnapshotHash } from "../../etcd-data/snapshot";
import { decryptionProblem } from "../../objects/encryption";
import { typeName } from "../../objects/identify";
import { type Inventory, takeInventory } from "../../objects/inventory";
import { keylessCaNotes } from "../create/etcd-ca-keys";
import { hashDoubtFindings } from "../plan/hash-doubt";
import { compareSettings, summarize } from "../plan/restore-settings";
import { requireKeyFor } from "../repository";
import { type ArchivedFiles, encryptionKeysIn, etcdPrefixIn } from "../repository/file-archive";
import {
  archivedNodes,
  authenticate,
  type BackupSecrets,
  fetchPart,
  findDamage,
  isLocked,
  type NodeBackup,
  namedRecord,
  readNodeFiles,
} from "../repository/node-backups";
import { missingPassphrase } from "../repository/stack-backup";
import { readSnapshotMembers, type SnapshotMembers } from "../snapshot/members";
import { checkCertificates, publishedCas } from "./certificates";
import { type DeclaredCluster, originFindings } from "./origin";
import { type RestoreProof, rehearseRestore } from "./scratch-restore";
import type { ScratchPrograms } from "./scratch-restore/programs";

export interface VerifyRequest {
  readonly backup: NodeBackup;
  /** If given, a backup of another cluster fails. */
  readonly declared?: DeclaredCluster | undefined;
  /** Without a key, only the checksums of an encrypted backup are verified. */
  readonly secrets: BackupSecrets;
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
  /** The backup's ID, or the path of a file. */
  readonly id: string;
  /** Absent for a file. */
  readonly backup?: NodeBackup;
  /** Absent if a file could not be opened. */
  readonly revision?: number;
  /** Set for a copy of snap/db. */
  readonly hasNoHash?: boolean;
  readonly findings: readonly Finding[];
  /** Absent if the backup could not be opened. */
  readonly content?: BackupContent;
  /** Absent if no restore was asked for, or if it failed. */
  readonly restore?: RestoreProof;
}

const newBackup = advice`take a new backup with ${quorate("backup", "create")}`;

/** Returns what is wrong with the backup as findings. @throws RecoveryError if the key, the store or this machine is the problem. */
export async function verifyBackup(request: VerifyRequest): Promise<Verification> {
  const { declared, secrets, programs, onProgress } = request;
  const backup = await authenticate(request.backup, secrets);
  const { id } = backup;
  const { revision } = backup.record;
  const about = { id, backup, revision };
  const origin = (opened?: SnapshotMembers, archives?: readonly ArchivedFiles[]) =>
    declared === undefined ? [] : originFindings(namedRecord(backup), declared, opened, archives);
  const recorded = recordedFindings(backup);
  if (isLocked(backup, secrets) && programs === undefined) {
    onProgress("read the stored files");
    const damage = (await findDamage(backup)).map((cause) => damaged(backup, cause));
    return { ...about, findings: [...origin(), ...damage, ...recorded, ...recordedKeyFindings(backup)] };
  }
  if (backup.kind === "policy") await requireKeyFor(backup.record, secrets.identities);
  else if (isLocked(backup, secrets)) throw missingPassphrase();
  const directory = scratchDirectory();
  try {
    const startMs = performance.now();
    const snapshotFile = join(directory.path, "snapshot.db");
    const opened = await openBackup({ ...request, backup }, snapshotFile);
    if ("cause" in opened) return { ...about, findings: [opened, ...recorded] };
    const { nodes, inventory, content, fetchedMs } = opened;
    const findings = [
      ...origin(readSnapshotMembers(snapshotFile), [...nodes.values()]),
      ...recorded,
      ...opened.findings,
      ...settingsFindings(backup, nodes, declared),
    ];
    if (programs === undefined) return { ...about, findings, content };
    const fetchSeconds = (fetchedMs - startMs) / 1000;
    const record = { ...namedRecord(backup), revision: opened.revision };
    const scratch = { record, snapshotFile, nodes, inventory, programs, fetchSeconds, onProgress };
    const { proof, findings: restoreFindings } = await rehearseRestore(scratch);
    return { ...about, findings: [...findings, ...restoreFindings], content, ...(proof && { restore: proof }) };
  } finally {
    directory.remove();
  }
}

/** The rehearsal starts the backup's API server, but a restore writes the declared one unless it is told otherwise. */
function settingsFindings(
  { id }: Named,
  nodes: OpenedBackup["nodes"],
  cluster: DeclaredCluster | undefined,
): readonly Finding[] {
  const { controlPlane, lastApplied } = cluster ?? {};
  return [...nodes].flatMap(([node, backup]) => {
    const declared = controlPlane?.nodes[node];
    if (controlPlane === undefined || declared === undefined) return [];
    const { manifestDirectory } = controlPlane;
    const differences = compareSettings({ declared, manifestDirectory, backup, applied: lastApplied?.[node] });
    const cause = `${node} has other settings than the declaration, so a restore may need --settings: ${differences.map(summarize).join(", ")}`;
    const nextStep = advice`if the node's settings are right, declare them (${quorate("capture", "--update")}); otherwise run ${quorate("up")}, and ${newBackup}`;
    return differences.length === 0 ? [] : [note("backup-settings-differ", id, cause, { variant: node, nextStep })];
  });
}

/** Returns what the record itself says is missing. */
function recordedFindings(backup: NodeBackup): readonly Finding[] {
  const { id, record } = backup;
  // The node that sent the snapshot has an archive or is listed as missing, unless the record was changed.
  const unlisted = record.files.map(({ node }) => node).filter((node) => !archivedNodes(backup).includes(node));
  const nextStep = advice`repair the node, then ${newBackup}`;
  const missing = [...new Set([...record.missingNodes, ...unlisted])].map((node) =>
    fault("backup-files-missing", id, `files of ${node} are missing`, { nextStep }),
  );
  if (backup.kind === "policy")
    return [...missing, ...keylessCaNotes(backup.record), ...hashDoubtFindings(backup.record)];
  return [...missing, ...(backup.record.gaps ?? []).map((gap) => fault("backup-files-missing", id, gap, { nextStep }))];
}

interface ReadContent {
  readonly revision: number;
  readonly inventory: Inventory;
  readonly content: BackupContent;
  /** What is wrong with the certificates. */
  readonly findings: readonly Finding[];
}

interface OpenedBackup extends ReadContent {
  readonly nodes: ReadonlyMap<string, ArchivedFiles>;
  readonly fetchedMs: number;
}

/** Returns a finding if the backup is too damaged to be read. */
async function openBackup(
  { backup, secrets, onProgress }: VerifyRequest,
  snapshotFile: string,
): Promise<OpenedBackup | Finding> {
  let nodes: ReadonlyMap<string, ArchivedFiles>;
  try {
    onProgress("download and unpack the files");
    await fetchPart(backup, undefined, secrets, snapshotFile);
    nodes = await readNodeFiles(backup, secrets);
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "input" || error.risks !== undefined) throw error;
    // A store that denies access fails with the same code. It fails here again, and is not reported as damage.
    const damage = await findDamage(backup);
    return damaged(backup, damage.length > 0 ? damage.join("; ") : error.message);
  }
  const fetchedMs = performance.now();
  try {
    onProgress("read every object");
    const name = "the snapshot";
    verifySnapshotHash(snapshotFile, name);
    const read = readContent(snapshotFile, nodes, name);
    const findings = [...inventoryFindings(backup, read.inventory), ...read.findings, ...countFindings(backup, read)];
    return { ...read, nodes, fetchedMs, findings };
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "input") throw error;
    return damaged(backup, error.message);
  }
}

/** Reads every object, and matches the certificates in the nodes' files. @throws RecoveryError "input" if the database is damaged. */
export function readContent(
  snapshotFile: string,
  nodes: ReadonlyMap<string, ArchivedFiles>,
  name?: string,
): ReadContent {
  const snapshot = openSnapshot(snapshotFile, { name });
  try {
    const archives = [...nodes.values()];
    const keys = archives.flatMap(encryptionKeysIn);
    const inventory = takeInventory(snapshot, keys);
    const certificates = checkCertificates(nodes, publishedCas(snapshot, keys, etcdPrefixIn(archives)), Date.now());
    const content: BackupContent = {
      objects: inventory.objects,
      objectsByKind: Object.fromEntries(inventory.types.map((type) => [typeName(type), type.names.length])),
      decryptedValues: inventory.decrypted,
      matchedCertificates: certificates.pairs,
      certificatesMatchSnapshot: certificates.matchesSnapshot,
    };
    return { revision: snapshot.revision, inventory, content, findings: certificates.findings };
  } finally {
    snapshot.close();
  }
}

/** A backup stack records the numbers of `etcdctl snapshot status`, which counts old revisions and other buckets too. */
function countFindings(backup: NodeBackup, { revision, inventory }: ReadContent): readonly Finding[] {
  const { record } = backup;
  if (backup.kind === "stack" || (revision === record.revision && inventory.totalKeys === record.totalKeys)) return [];
  const found = `${countText(inventory.totalKeys, "key")} at revision ${revision}`;
  return [damaged(backup, `the snapshot has ${found}, but backup.json says ${record.totalKeys} at ${record.revision}`)];
}

type Named = Pick<NodeBackup, "id">;

function damaged({ id }: Named, cause: string): Finding {
  return fault("backup-damaged", id, cause, { nextStep: advice`do not rely on this backup; ${newBackup}` });
}

function keyFinding({ id }: Named, problem: Inventory["undecrypted"][number]): Finding {
  const cause = `cannot decrypt ${countText(problem.values, "value")}: each ${decryptionProblem(problem)}`;
  if (problem.kind === "kms")
    return note("backup-needs-kms", id, cause, { nextStep: "make sure that the KMS and its key outlive the cluster" });
  const nextStep = advice`add the key to the API server's encryption configuration, then ${newBackup}`;
  return fault("backup-key-missing", id, cause, { nextStep });
}

function recordedKeyFindings(backup: NodeBackup): readonly Finding[] {
  return (backup.record.encryption ?? [])
    .filter(({ key }) => key !== "included")
    .map(({ prefix, values, key }) => keyFinding(backup, { kind: key === "kms" ? "kms" : "no-key", prefix, values }));
}

export function inventoryFindings(record: Named, { undecrypted, undecodable }: Inventory): readonly Finding[] {
  const findings = undecrypted.map((problem) => keyFinding(record, problem));
  if (undecodable.length === 0) return findings;
  // The snapshot's hash matches, so etcd itself has these values.
  const cause = `cannot decode ${countText(undecodable.length, "object")}, such as ${undecodable[0]}`;
  const nextStep = "check whether the cluster can read it, because the backup has the same value as etcd";
  return [...findings, note("backup-object-undecodable", record.id, cause, { nextStep })];
}
