// The one rule for whether a cluster may be backed up to a store, for both formats: the store is not another cluster's, and the cluster
// has not lost data since its last backup.

import { type Advice, advice } from "../../core/advice";
import type { EtcdNodeView } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { isFromFuture } from "./backup";
import { acceptOlderAdvice, type ClusterPast, planSnapshot } from "./backup-source";
import { type Backup, type Cluster, foreignStoreProblem, ownBackups, possiblyOwnBackups } from "./ownership";

export interface Admission extends Pick<ClusterPast, "recorded" | "acceptAdvice"> {
  /** The store, for messages. */
  readonly location: string;
  /** The store's backups, newest first. */
  readonly records: readonly Backup[];
  /** Backs up a cluster even if it has less data than before. */
  readonly acceptsOlder?: boolean | undefined;
  /** Says how to give a cluster a store of its own. */
  readonly ownStoreAdvice: Advice;
}

interface Problem {
  readonly message: string;
  readonly nextStep: Advice;
}

/** Returns what the cluster must have reached before a snapshot is taken. */
export function knownPast(admission: Admission, nowMs: number): ClusterPast {
  const { acceptsOlder, recorded, acceptAdvice } = admission;
  if (acceptsOlder === true) return {};
  const backups = currentBackups(admission, nowMs);
  return { backups: mayBeShared(backups) ? [] : backups, recorded, acceptAdvice };
}

/** Returns why the store is not this cluster's. */
export function admissionProblem(admission: Admission, cluster: Cluster): Problem | undefined {
  const { location, records, acceptsOlder, acceptAdvice = acceptOlderAdvice, ownStoreAdvice } = admission;
  const problem = foreignStoreProblem(cluster, records, acceptsOlder);
  if (problem === undefined) return undefined;
  const mayAccept = foreignStoreProblem(cluster, records, true) === undefined;
  const accept = mayAccept && acceptAdvice !== ownStoreAdvice ? `; if its data is correct, ${acceptAdvice}` : "";
  return {
    message: `cannot back up to ${location}: ${problem}`,
    nextStep: advice`if etcd has lost its data, run \`quorate restore\`${accept}; if this is another cluster or a rebuilt one, ${ownStoreAdvice}`,
  };
}

/** Compares the revisions in a shared store, which `knownPast` leaves out, once the snapshot has shown which backups are whose. */
export function olderDataProblem(
  admission: Admission,
  cluster: Cluster,
  etcd: EtcdDeclaration,
  views: readonly EtcdNodeView[],
  nowMs: number,
): Problem | undefined {
  const backups = currentBackups(admission, nowMs);
  if (admission.acceptsOlder === true || !mayBeShared(backups)) return undefined;
  const plan = planSnapshot(etcd, views, { ...admission, backups: possiblyOwnBackups(cluster, backups) });
  return plan.kind === "blocked" ? plan : undefined;
}

function currentBackups({ records }: Admission, nowMs: number): readonly Backup[] {
  return records.filter((record) => !isFromFuture({ record }, nowMs));
}

/** Another cluster's revisions say nothing about this one. */
function mayBeShared(backups: readonly Backup[]): boolean {
  return backups[0]?.identity !== undefined && ownBackups(backups[0], backups).length < backups.length;
}
