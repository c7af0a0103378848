// Writes a kubespray recovery that takes its snapshot or certificates from a Quorate backup. Does not contact a host.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { registerExitCommand } from "../../adapters/exit-command";
import { scratchDirectory } from "../../adapters/private-directory";
import { namedBackup, type PointRequest } from "../../backup/journal/point-in-time";
import { hashDoubtFindings } from "../../backup/plan/hash-doubt";
import type { Cluster } from "../../backup/plan/ownership";
import { listPolicyBackups, requireKeyFor } from "../../backup/repository";
import { readBackupFiles } from "../../backup/repository/backup-files";
import { requireUndisputed } from "../../backup/repository/disputed";
import { openStore } from "../../backup/repository/open-store";
import { foreignMembers } from "../../backup/snapshot/origin";
import { advice } from "../../core/advice";
import { CommandConsents, type Consents } from "../../core/consent";
import { acceptedField } from "../../core/consent/ids";
import { requireAccepted } from "../../core/consent/require";
import type { AcceptedRisk } from "../../core/consent/risk";
import { dayOf, digestOf, type Scope } from "../../core/consent/scope";
import { blockedError, isRecoveryError } from "../../core/errors";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { otherMembersRisk } from "../../etcd/plan/restore/member-risks";
import { openSnapshot } from "../../etcd-data/snapshot";
import { controlPlaneOfSite } from "../../kubespray/derive/observed-control-plane";
import { decryptedPki, decryptedSnapshot, suppliesSnapshot } from "../../kubespray/read/backup-choice";
import type { LoadedRecoveryOptions } from "../../kubespray/read/recovery-options";
import { writeDecrypted } from "../../kubespray/write/decrypted-copies";
import { writeRecovery } from "../../kubespray/write/write-recovery";
import { surveyEncryption } from "../../objects/encryption";
import { readIdentities } from "../backup/identity";
import { zonedTimeText } from "../backup/point";
import { type OpenedStore, requestedPoint, writePoint } from "../backup/point-source";
import { packCertificates } from "./certificates";
import { type BackupSource, isRestore, type Proven, requestKey } from "./source";

export interface ChosenBackup {
  readonly id: string;
  /** The time of the state, in ISO 8601 format. */
  readonly at: string;
  readonly revision: number;
  readonly isDataRestored: boolean;
  readonly summary: readonly string[];
  readonly warnings: readonly string[];
  readonly accepted?: readonly AcceptedRisk[];
}

/** Removes a half-written recovery directory if this process is killed. */
const removeAtExit = registerExitCommand("rm -rf");

function open({ store, identity, cwd, env }: BackupSource): OpenedStore {
  return { store: openStore(store, env), identities: readIdentities({ cwd, env }, { identity }) };
}

async function pointOf(source: BackupSource, { store }: OpenedStore): Promise<PointRequest> {
  if (source.filesFrom === undefined) return requestedPoint(source, source.nowMs);
  return { kind: "backup", id: namedBackup(store, await listPolicyBackups(store), source.filesFrom).id };
}

/** Describes the source for a preview, without decrypting it. @throws RecoveryError if the backup or its key is missing. */
export async function previewBackup(source: BackupSource): Promise<string> {
  const opened = open(source);
  const { store, identities } = opened;
  const point = await pointOf(source, opened);
  const backups = await listPolicyBackups(store);
  if (point.kind === "time" && backups.records.length > 0)
    return `source: the state at ${zonedTimeText(point.atMs)} in ${store.location}; up checks that the store has it`;
  const record = namedBackup(store, backups, point.kind === "backup" ? point.id : "latest");
  await requireKeyFor(record, identities);
  const journal = point.kind === "latest" ? ", and any newer writes in the journal" : "";
  const subject = suppliesSnapshot(source) ? "source" : "source of the certificates only";
  return `${subject}: backup ${record.id} in ${store.location}, taken at ${zonedTimeText(Date.parse(record.takenAt))}${journal}`;
}

/**
 * Decrypts and checks the backup, calls `beforeWriting`, and writes the recovery directory with the decrypted copies.
 * @throws RecoveryError if the backup cannot be used. No copy is left behind.
 */
export async function writeRecoveryFromBackup(
  order: LoadedRecoveryOptions,
  result: Proven,
  source: BackupSource,
  beforeWriting?: () => Promise<void>,
): Promise<ChosenBackup> {
  const scratch = scratchDirectory();
  try {
    const { files, chosen } = await decrypt(order, result, source, scratch.path);
    await beforeWriting?.();
    writeRecovery(order.folder, result.files, order.site, (temporary) => {
      // The exit command does not quote its arguments.
      if (/^[\w/.-]+$/.test(temporary)) removeAtExit([temporary]);
      writeDecrypted(temporary, files, { requested: requestKey(source), summary: chosen.summary });
    });
    return chosen;
  } finally {
    removeAtExit([]);
    scratch.remove();
  }
}

async function decrypt(order: LoadedRecoveryOptions, result: Proven, source: BackupSource, scratch: string) {
  const opened = open(source);
  const snapshot = join(scratch, "snapshot.db");
  // Even if only the certificates are used, the snapshot shows their cluster and the encryption keys that it needs.
  const point = await writePoint(opened, await pointOf(source, opened), snapshot);
  const { record, revision } = point;
  const { accept, consents = new CommandConsents({ accept }) } = source;
  requireSiteCluster(order, snapshot, record.id, consents.about(recoveryScope(order, record, source.nowMs)));
  const files = new Map<string, string>();
  if (suppliesSnapshot(source)) files.set(decryptedSnapshot, snapshot);
  const isDataRestored = suppliesSnapshot(source) && isRestore(result);
  if (isDataRestored) await requireUndisputed({ record, store: opened.store }, consents);
  const summary = [
    `etcd data: ${isDataRestored ? point.title : "not from the backup, which supplies only the certificates"}`,
  ];
  const warnings = [...point.warnings, ...(isDataRestored ? hashDoubtFindings(record) : []).map(({ cause }) => cause)];
  if (order.request.pkiBackup === join(order.folder, decryptedPki)) {
    const packed = await packCertificates(await readBackupFiles(opened.store, record, opened.identities), {
      backupId: record.id,
      firstControlPlane: hostWithoutKeys(result),
      encrypted: encryptedValuesIn(snapshot),
    });
    const archive = join(scratch, "pki.tar.gz");
    writeFileSync(archive, packed.archive, { mode: 0o600 });
    files.set(decryptedPki, archive);
    summary.push(
      `certificates: backup ${record.id}, taken at ${zonedTimeText(Date.parse(record.takenAt))} (${packed.origin})`,
    );
    warnings.push(...packed.warnings);
  }
  const at = new Date(point.atMs).toISOString();
  return {
    files,
    chosen: { id: record.id, at, revision, isDataRestored, summary, warnings, ...acceptedField(consents.accepted) },
  };
}

/** Returns the first control-plane host if it is rebuilt, which means that no survivor has the cluster's keys. */
function hostWithoutKeys({ proof: { preparation } }: Proven): string | undefined {
  const first = preparation.find((step) => step.kind === "placeKubernetesPki")?.on;
  return preparation.find((step) => step.kind === "resetControlPlane")?.hosts.find((host) => host === first);
}

function encryptedValuesIn(file: string) {
  const keys = openSnapshot(file);
  try {
    return surveyEncryption(keys);
  } finally {
    keys.close();
  }
}

/** An inventory has no identity, so the cluster is the backup's, on the inventory's hosts. The broken hosts mark the outage. */
function recoveryScope({ request, facts }: LoadedRecoveryOptions, record: Cluster, nowMs: number): Scope {
  const { clusterId, identity } = record;
  return {
    cluster: digestOf([identity?.kubeSystem?.uid, clusterId, identity?.etcdCas]),
    day: dayOf(nowMs / 1000),
    machines: digestOf([request.brokenEtcd, request.replacements, facts?.hosts.map(({ member }) => member?.id)]),
  };
}

/** The store and the inventory are separate inputs, so they may belong to different clusters. */
function requireSiteCluster(
  { site, request, folder }: LoadedRecoveryOptions,
  snapshot: string,
  id: string,
  consents: Consents,
): void {
  if (request.tree === undefined) return;
  let problems: readonly string[];
  let etcd: EtcdDeclaration | undefined;
  try {
    etcd = controlPlaneOfSite(site, request.tree, { baseFolder: folder }).etcd;
    problems = foreignMembers(snapshot, etcd);
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "input") throw error;
    problems = [error.message];
  }
  if (problems.length === 0) return;
  requireAccepted(consents, [otherMembersRisk(id, etcd)], (accept) =>
    blockedError(
      `backup ${id} may be from another cluster: its members could not be matched to the etcd hosts of ${site.inventory.path}`,
      problems,
      { hint: advice`check the stack and the inventory; if this is the right backup, ${accept}` },
    ),
  );
}
