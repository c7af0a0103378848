// The one rule for whether a cluster may be backed up to a store: the store is not another cluster's, and the cluster
// has not lost data since its last backup.

import { advice, bareKey, doing, quorate } from "../../core/advice";
import type { CommandConsents } from "../../core/consent";
import type { Risk } from "../../core/consent/risk";
import { type EtcdNodeView, observedViews } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { etcdScope } from "../../etcd/plan/assess/consent-scope";
import { isFromFuture } from "./backup";
import { type BackupRefusal, type ClusterPast, ifDataIsLost, planSnapshot } from "./backup-source";
import { type Backup, type Cluster, foreignStoreProblem, ownBackups, possiblyOwnBackups } from "./ownership";

export interface Admission extends Pick<ClusterPast, "recorded"> {
  /** The store, for messages. */
  readonly location: string;
  /** The store's backups, newest first. */
  readonly records: readonly Backup[];
  readonly consents: CommandConsents;
}

/** Returns what the cluster must have reached before a snapshot is taken. */
export function knownPast(admission: Admission, nowMs: number): ClusterPast {
  const backups = currentBackups(admission, nowMs);
  return {
    backups: mayBeShared(backups) ? [] : backups,
    recorded: admission.recorded,
    askConsent: (refusal, etcd, views) => askConsent(admission, refusal, etcd, views),
  };
}

/** All checks for older data report the same risk, so that one consent is enough. */
function askConsent(
  admission: Admission,
  refusal: BackupRefusal,
  etcd: EtcdDeclaration,
  views: readonly EtcdNodeView[],
): BackupRefusal | undefined {
  const consents = admission.consents.about(etcdScope(etcd, observedViews(views)));
  const known = [admission.records[0], admission.recorded].map((point) => `${point?.clusterId} ${point?.revision}`);
  const summary = "back up etcd, although it has less data than before";
  const risk: Risk = { kind: "backup-of-older-data", where: "", facts: { known }, summary };
  if (consents.accepts(risk)) return undefined;
  const named = consents.name(risk);
  // The stream prints this refusal too, but takes no consent.
  const command = doing({ kind: "accept", ids: [named.id] }, quorate("backup", "create", "--accept", named.id));
  return {
    ...refusal,
    risks: [named],
    nextStep: advice`${refusal.nextStep}; if the older data is correct, run ${command}`,
  };
}

/** Returns why the store is not this cluster's. */
export function admissionProblem(
  admission: Admission,
  cluster: Cluster,
  etcd: EtcdDeclaration,
  views: readonly EtcdNodeView[],
): BackupRefusal | undefined {
  const { location, records } = admission;
  const proven = foreignStoreProblem(cluster, records, true);
  const problem = proven ?? foreignStoreProblem(cluster, records);
  if (problem === undefined) return undefined;
  const refusal = {
    message: `cannot back up to ${location}: ${problem}`,
    nextStep: advice`${ifDataIsLost}; if this is another cluster or a rebuilt one, give it its own store in ${bareKey("backupPolicy")}`,
  };
  return proven === undefined ? askConsent(admission, refusal, etcd, views) : refusal;
}

/** Compares the revisions in a shared store, which `knownPast` leaves out, once the snapshot has shown which backups are whose. */
export function olderDataProblem(
  admission: Admission,
  cluster: Cluster,
  etcd: EtcdDeclaration,
  views: readonly EtcdNodeView[],
  nowMs: number,
): BackupRefusal | undefined {
  const backups = currentBackups(admission, nowMs);
  if (!mayBeShared(backups)) return undefined;
  const plan = planSnapshot(etcd, views, {
    ...knownPast(admission, nowMs),
    backups: possiblyOwnBackups(cluster, backups),
  });
  return plan.kind === "blocked" ? plan : undefined;
}

function currentBackups({ records }: Admission, nowMs: number): readonly Backup[] {
  return records.filter((record) => !isFromFuture({ record }, nowMs));
}

/** Another cluster's revisions say nothing about this one. */
function mayBeShared(backups: readonly Backup[]): boolean {
  return backups[0]?.identity !== undefined && ownBackups(backups[0], backups).length < backups.length;
}
