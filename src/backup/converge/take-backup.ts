// Takes one backup: a snapshot from a healthy member, and the certificates and keys of every node. The backup counts only after
// it is verified and stored on the operator's machine. The only change on a node is one snapshot file.

import type { CollectPkiStep } from "../../certificates/steps/collect-pki";
import type { NodeAccess } from "../../control-plane/node-access";
import type { Clock } from "../../core/clock";
import { isRecoveryError } from "../../core/errors";
import { type Finding, note } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import type { LocalFile, TransferOutcome } from "../../core/step";
import type { EtcdNodeView } from "../../etcd/assessment";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { type BackupDeclaration, type BackupFile, type BackupRecord, backupRecordVersion } from "../backup";
import type { BackupDraft, BackupStore } from "../backup-store";
import { type BackupPlan, chooseExpired, gapsOf, type VerifiedBackup } from "../plan/backup";
import { withCreationTime } from "../plan/backup-source";
import { requiredGap, unreadGap } from "../plan/files";
import { type Cluster, ownBackups } from "../plan/ownership";
import { saveOnNode } from "./node-snapshot";

export interface BackupRun {
  readonly declared: BackupDeclaration;
  readonly nodes: NodeAccess;
  readonly store: BackupStore;
  readonly clock: Clock;
  readonly plan: Extract<BackupPlan, { kind: "ready" }>;
  /** The fingerprints of the nodes' CAs, to be written to backup.json. Default: none are written. */
  readonly authorities?: BackupRecord["authorities"];
  readonly etcdCas: readonly string[];
  /** The members' views, for the cluster's creation time. Default: none is written. */
  readonly views?: readonly EtcdNodeView[];
  readonly observations: readonly NodeObservation[];
  /** Called before anything is stored. Throws if the snapshot's cluster may not use the directory. */
  readonly checkCluster: (cluster: Cluster) => Promise<void>;
  readonly isCancelled: () => boolean;
  /** Called at the start of each stage. */
  readonly onProgress: (text: string) => void;
}

export type BackupOutcome =
  | {
      readonly kind: "kept";
      readonly folder: string;
      readonly record: BackupRecord;
      /** Why the backup is incomplete, one sentence per problem. */
      readonly failures: readonly string[];
    }
  | { readonly kind: "not-kept"; readonly message: string };

/** The maximum number of attempts for an interrupted transfer. */
const attemptsMax = 2;

/** Takes a backup. A failure never leaves a partial draft that could count as a backup. */
export async function takeBackup(run: BackupRun): Promise<BackupOutcome> {
  const draft = await run.store.begin();
  try {
    return await fillDraft(run, draft);
  } finally {
    await draft.discard();
  }
}

async function fillDraft(run: BackupRun, draft: BackupDraft): Promise<BackupOutcome> {
  const { plan, clock } = run;
  const takenAt = new Date(clock.nowMs()).toISOString();
  const snapshot = await fetchSnapshot(run, draft);
  if (snapshot.kind === "failed") return { kind: "not-kept", message: snapshot.message };
  const file = { path: draft.pathOf(snapshot.file.name), ...knownFields({ passphrase: run.declared.passphrase }) };
  const scanned = await run.store.scan(file, run.etcdCas);
  const identity = scanned && withCreationTime(scanned.identity, plan.clusterId, run.declared.etcd, run.views ?? []);
  await run.checkCluster({ clusterId: plan.clusterId, identity, authorities: run.authorities });
  const pki: BackupFile[] = [];
  const failures: string[] = [];
  const archives: ReadonlyMap<string, Buffer>[] = [];
  const gaps: string[] = [];
  for (const step of plan.pki) {
    if (run.isCancelled())
      return { kind: "not-kept", message: "stopped by the operator before the backup was complete" };
    run.onProgress(`${step.node}: archive certificates and keys`);
    const outcome = await download(run, draft, `pki-${step.node}.tar.gz`, (into) => run.nodes.collect(step, into));
    if (outcome.kind === "failed") {
      failures.push(`node ${step.node}: could not back up certificates and keys: ${outcome.message}`);
      continue;
    }
    pki.push({ ...outcome.file, role: "pki", node: step.node });
    const { files, gap } = await inspect(run, step, { ...file, path: draft.pathOf(outcome.file.name) });
    archives.push(files);
    if (gap !== undefined) gaps.push(`node ${step.node}: ${gap}`);
  }
  if (pki.length === 0) return { kind: "not-kept", message: failures.join("; ") };
  const archived = new Set(pki.map((file) => file.node));
  const record: BackupRecord = {
    version: backupRecordVersion,
    takenAt,
    clusterId: plan.clusterId,
    revision: snapshot.saved.revision ?? 0,
    ...knownFields({ identity, totalKeys: snapshot.saved.totalKeys, authorities: run.authorities }),
    isEncrypted: run.declared.passphrase !== undefined,
    files: [{ ...snapshot.file, role: "snapshot", node: plan.snapshot.node }, ...pki],
    ...knownFields({ encryption: scanned?.encryptionWith(archives), gaps: gaps.length > 0 ? gaps : undefined }),
    missingNodes: Object.keys(run.declared.nodes)
      .filter((node) => !archived.has(node))
      .sort(),
  };
  // guard: stack-backup-without-keys
  failures.push(...gapsOf(record));
  return { kind: "kept", folder: await draft.store(record, run.declared.passphrase), record, failures };
}

/** Reads a node's archive, and returns why it may lack files. Such an archive is still stored, because it has the CA keys. */
async function inspect({ store, observations }: BackupRun, step: CollectPkiStep, archive: LocalFile) {
  const node = observedNode(observations, step.node);
  try {
    const files = await store.readFiles(archive);
    const unread = step.references && node && unreadGap(node);
    return { files, gap: unread ?? requiredGap(step, (path) => files.has(path)) };
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    return { files: new Map<string, Buffer>(), gap: error.message };
  }
}

type DownloadOutcome =
  | { readonly kind: "downloaded"; readonly file: Omit<BackupFile, "role" | "node"> }
  | { readonly kind: "failed"; readonly message: string };

async function fetchSnapshot(run: BackupRun, draft: BackupDraft) {
  const { nodes, plan } = run;
  const { node } = plan.snapshot;
  const failed = (message: string) => ({ kind: "failed", message: `node ${node}: ${message}` }) as const;
  run.onProgress(`${node}: save a snapshot and verify it`);
  const outcome = await saveOnNode(nodes, plan.snapshot);
  if (outcome.kind === "failed") return failed(outcome.message);
  const { saved, step } = outcome;
  run.onProgress(`${node}: download the snapshot`);
  const downloaded = await download(run, draft, "snapshot.db", (into) => nodes.collect(step, into));
  return downloaded.kind === "failed" ? failed(downloaded.message) : { ...downloaded, saved };
}

// An encrypted file is test-decrypted immediately, so that a passphrase problem is found before the backup is needed.
async function download(
  run: BackupRun,
  draft: BackupDraft,
  plainName: string,
  collect: (into: LocalFile) => Promise<TransferOutcome>,
): Promise<DownloadOutcome> {
  const { passphrase } = run.declared;
  const name = passphrase === undefined ? plainName : `${plainName}.enc`;
  const into: LocalFile = { path: draft.pathOf(name), ...knownFields({ passphrase }) };
  for (let attempt = 1; ; attempt += 1) {
    const outcome = await collect(into);
    if (outcome.kind === "interrupted" && attempt < attemptsMax && !run.isCancelled()) continue;
    if (outcome.kind !== "done") return { kind: "failed", message: outcome.message };
    const damage = passphrase === undefined ? undefined : await run.store.findSealDamage(into, outcome.sha256);
    if (damage !== undefined) return { kind: "failed", message: damage };
    const { sha256: dataSha256, fileSha256: sha256, bytes } = outcome;
    return { kind: "downloaded", file: { name, sha256, dataSha256, bytes } };
  }
}

/** Verifies backups from newest to oldest until `isEnough` returns true. Unreadable and damaged backups become notes. */
export async function listBackups(store: BackupStore, isEnough: (verified: readonly VerifiedBackup[]) => boolean) {
  const verified: VerifiedBackup[] = [];
  const notes: Finding[] = [];
  for (const backup of await store.list()) {
    if (backup.kind === "unreadable") {
      notes.push(note("backup-unreadable", backup.folder, `${backup.folder} is not a backup: ${backup.reason}`));
      continue;
    }
    if (isEnough(verified)) continue;
    const damage = await store.findDamage(backup.folder, backup.record);
    if (damage === undefined) verified.push(backup);
    else notes.push(note("backup-damaged", backup.folder, `${backup.folder} is damaged: ${damage}`));
  }
  return { verified, notes };
}

/** Deletes this cluster's backups that are older than the `keep` newest verified ones. Returns the deleted directories. */
export async function rotateBackups(
  store: BackupStore,
  cluster: Cluster,
  keep: number,
  nowMs: number,
): Promise<readonly string[]> {
  const { clusterId } = cluster;
  const all = await store.list();
  const ofCluster = all.filter((backup) => backup.kind === "recorded" && backup.record.clusterId === clusterId);
  if (ofCluster.length <= keep) return [];
  const { verified } = await listBackups(store, () => false);
  const owned = ownBackups(
    cluster,
    verified.map((backup) => ({ ...backup.record, backup })),
  );
  const expired = chooseExpired(
    owned.map(({ backup }) => backup),
    clusterId,
    keep,
    nowMs,
  );
  for (const { folder } of expired) await store.remove(folder);
  return expired.map(({ folder }) => folder);
}
