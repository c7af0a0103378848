// Plans the backups of a control plane. These are pure functions of the stored backups and the status of the etcd members.

import type { CollectPkiStep } from "../../certificates/steps/collect-pki";
import { defaultManifestDirectory } from "../../control-plane/declaration";
import { type Advice, advice, adviceText, quorate } from "../../core/advice";
import { countText } from "../../core/count";
import { oneLine } from "../../core/printable";
import type { AssessedMember, EtcdNodeView, EtcdQuorum } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { accessBlockers } from "../../etcd/plan/access";
import { adoptableRevision } from "../../etcd/plan/adopt";
import { planningOver } from "../../etcd/plan/assess/views";
import { healthyVoters, type Planning } from "../../etcd/planning";
import type { EtcdMemberSettings } from "../../etcd/settings";
import { type EtcdSaveSnapshotStep, saveSnapshot } from "../../etcd/steps/save-snapshot";
import { encryptionFlag } from "../../nodes/encryption";
import type { NodeObservation } from "../../nodes/observation";
import { type BackupDeclaration, type BackupRecord, pkiPlaces, type StoredBackup } from "../backup";
import { collectNodeFiles, collectPaths } from "./files";

/** A backup whose files match their recorded checksums. */
export type VerifiedBackup = Extract<StoredBackup, { kind: "recorded" }>;

/**
 * Returns how many hours early a backup becomes due. When a timer fires every `maxAgeHours`, the last backup is slightly younger
 * than `maxAgeHours`. Without this margin, every second run would take no backup.
 */
function earlyHours(maxAgeHours: number): number {
  return Math.min(0.5, maxAgeHours / 4);
}

/** How many hours in the future a backup may be dated, to allow for clock skew between machines. */
const futureHoursMax = 1;

/** Why a backup is due. */
export interface Overdue {
  /** When the newest verified backup was taken, or "none". */
  readonly newest: string;
  /** The reason, as one clause. */
  readonly because: string;
}

export interface BackupNeed {
  /** The ID of the running cluster. Undefined if no cluster responds. */
  readonly clusterId: string | undefined;
  /** The declared nodes that respond. */
  readonly answering: readonly string[];
  readonly maxAgeHours: number;
  readonly nowMs: number;
}

/** Returns why a backup is due, or undefined. If the newest backup lacks a node's certificates, one is due when that node responds. */
export function checkBackupDue(
  newest: VerifiedBackup | undefined,
  { clusterId, answering, maxAgeHours, nowMs }: BackupNeed,
): Overdue | undefined {
  if (newest === undefined) return { newest: "none", because: "there is no verified backup" };
  const { takenAt } = newest.record;
  const ageHours = (nowMs - Date.parse(takenAt)) / 3_600_000;
  const overdue = (because: string): Overdue => ({ newest: takenAt, because });
  if (clusterId !== undefined && newest.record.clusterId !== clusterId) {
    return overdue(`the backup is from cluster ${newest.record.clusterId}, but the running cluster is ${clusterId}`);
  }
  if (isFromFuture(newest, nowMs)) return overdue("the backup is dated in the future, so a clock was wrong");
  if (ageHours > maxAgeHours) return overdue(`the backup is older than ${maxAgeHours} h`);
  if (ageHours > maxAgeHours - earlyHours(maxAgeHours)) return overdue(`the backup is nearly ${maxAgeHours} h old`);
  const missing = answering.filter((node) => !nodesIn(newest.record).includes(node));
  if (missing.length > 0) return overdue(`the backup is missing the certificates and keys of ${missing.join(", ")}`);
  return undefined;
}

/** Returns what a restore from this backup would lack, apart from whole nodes. Each sentence ends with a next step. */
export function gapsOf({ encryption = [], gaps = [] }: BackupRecord): readonly string[] {
  const keyless = encryption
    .filter(({ key }) => key === "missing")
    .map(
      ({ prefix, values }) =>
        `no archived key decrypts the ${countText(values, "value")} encrypted with ${oneLine(prefix)}; make sure that the file in ${encryptionFlag} has that key, and add its path to \`extraPaths\``,
    );
  return [
    ...keyless,
    ...gaps.map((gap) => adviceText(advice`${oneLine(gap)}; run ${quorate("doctor")} and fix the node`)),
  ];
}

/** Checks whether a backup is dated in the future. Such a backup would sort as the newest until that date. */
export function isFromFuture({ record }: { readonly record: Pick<BackupRecord, "takenAt"> }, nowMs: number): boolean {
  return Date.parse(record.takenAt) - nowMs > futureHoursMax * 3_600_000;
}

/**
 * Returns the backups that may be deleted: this cluster's backups beyond the `keep` newest verified ones. `verified` is sorted
 * newest first. The following backups are never returned, because they may be the last copy of some data: backups of another
 * cluster, damaged or future-dated backups, the newest backup that has a given node's certificates, and the newest one without gaps.
 */
export function chooseExpired(
  verified: readonly VerifiedBackup[],
  clusterId: string,
  keep: number,
  nowMs: number,
): readonly VerifiedBackup[] {
  const candidates = verified.filter((backup) => {
    // guard: prune-other-cluster-id
    if (backup.record.clusterId !== clusterId) return false;
    // guard: prune-behind-future-backup
    if (isFromFuture(backup, nowMs)) return false;
    return true;
  });
  const covered = new Set<string>();
  const newestWhole = candidates.find(({ record }) => gapsOf(record).length === 0)?.record;
  return candidates.filter(({ record }, index) => {
    const isLast = nodesIn(record).some((node) => !covered.has(node));
    for (const node of nodesIn(record)) covered.add(node);
    // guard: prune-newest-backups
    if (index < Math.max(keep, 1)) return false;
    // guard: prune-last-certificates
    if (isLast) return false;
    // guard: prune-last-backup-with-keys
    if (record === newestWhole) return false;
    return true;
  });
}

/** Assesses the members before a backup. A single member counts as healthy at its own revision; `planSnapshot` judges that revision. */
export function assessMembersForBackup(etcd: EtcdDeclaration, views: readonly EtcdNodeView[]): Planning {
  const planning = planningOver(etcd, views, undefined);
  const adopted = adoptableRevision(planning.assessment, views);
  return adopted === undefined ? planning : planningOver(etcd, views, adopted);
}

/** The members that a snapshot may be taken from, in order of preference, or the reason why there is none. */
export type SnapshotSources =
  | { readonly kind: "ready"; readonly quorum: EtcdQuorum; readonly sources: readonly AssessedMember[] }
  | { readonly kind: "blocked"; readonly message: string; readonly nextStep: Advice };

/** Lists the healthy members of the quorum. Followers come first, to keep load off the leader. */
export function snapshotSources(planning: Planning): SnapshotSources {
  const { quorum, clusterState } = planning.assessment;
  // Taking a backup does not change the cluster, so a partly observed voter (for example, one with a large database) is an
  // acceptable fallback. So is a leader that counts as starting because its files were not found.
  const partlyObserved = planning.assessment.members.filter(
    ({ state, isCounted, isLeader }) => state === "half-seen" || (state === "starting" && isCounted && isLeader),
  );
  const sources = [...healthyVoters(planning), ...partlyObserved];
  if (quorum !== undefined && sources.length > 0) return { kind: "ready", quorum, sources };
  const [denied] = accessBlockers(planning);
  if (denied !== undefined)
    return { kind: "blocked", message: `cannot take a snapshot: ${denied.message}`, nextStep: denied.nextStep };
  return {
    kind: "blocked",
    message: `cannot take a snapshot: no healthy etcd member is part of a quorum (${clusterState.summary})`,
    nextStep: advice`run ${quorate("doctor")}, and repair etcd first`,
  };
}

/** Returns the step that saves a backup's snapshot on a node. */
export function saveRoutineSnapshot(planning: Planning, node: string, clusterId: string): EtcdSaveSnapshotStep {
  // All routine snapshots share one name, so a node stores at most one. A destructive step requires a recent snapshot whose name starts
  // with the cluster ID. The routine snapshot's name starts with the cluster ID too, so it can meet that requirement.
  return saveSnapshot(planning, node, `${clusterId}-routine.db`, "a verified snapshot is stored off the nodes");
}

/** Returns the step that archives a node's files for a backup stack. `observations` show which files the static pods refer to. */
export function collectStackFiles(
  declared: BackupDeclaration,
  node: string,
  observations: readonly NodeObservation[],
): CollectPkiStep {
  if (declared.pkiPaths !== undefined) return collectPaths(node, pkiPlaces(declared));
  const { etcd, extraPaths } = declared;
  return collectNodeFiles({ etcd, manifestDirectory: defaultManifestDirectory, extraPaths }, node, observations);
}

export function collectSnapshotOf(save: EtcdSaveSnapshotStep, at: EtcdMemberSettings, sha256: string) {
  const { node, subject, path } = save;
  const reason = "a snapshot stored only on a member is lost with that member";
  return { kind: "etcdCollectSnapshot", node, subject, reason, at, path, sha256 } as const;
}

/** Summarizes the newest verified backup for the outputs. The summary changes only when another backup becomes the newest. */
export function describeNewest(backup: VerifiedBackup | undefined) {
  if (backup === undefined) return undefined;
  const { record, folder } = backup;
  const snapshot = record.files.find((file) => file.role === "snapshot");
  return {
    folder,
    takenAt: record.takenAt,
    clusterId: record.clusterId,
    revision: String(record.revision),
    snapshotSha256: snapshot?.dataSha256 ?? "",
    isEncrypted: record.isEncrypted,
    nodes: nodesIn(record),
  };
}

/** Returns the sorted names of the nodes whose certificates and keys are in a backup. */
export function nodesIn(record: BackupRecord): readonly string[] {
  return record.files
    .filter((file) => file.role === "pki")
    .map((file) => file.node)
    .sort();
}
