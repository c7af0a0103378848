// The revision that the declared cluster is known to have reached.

import { confirmedBackups, type EtcdHistory } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";

/**
 * Returns the highest previously known revision, unless `etcd.acceptRevision` accepts an older one. `acceptRevision` works only once: it
 * has no effect after a run has used it and recorded a revision. So leaving it in the declaration cannot hide a later wipe.
 */
export function minimumRevisionOf(etcd: EtcdDeclaration, history: EtcdHistory): number | undefined {
  const isUsedUp = etcd.acceptRevision !== undefined && history.acceptedRevision === etcd.acceptRevision;
  if ((isUsedUp || history.isAdopted === true) && history.lastRevision !== undefined) return history.lastRevision;
  const known = [history.lastRevision, ...confirmedBackups(history).map((backup) => backup.revision)];
  const revisions = known.flatMap((revision) => revision ?? []);
  if (revisions.length === 0) return etcd.acceptRevision ?? declaredRevision(etcd);
  return Math.min(Math.max(...revisions), etcd.acceptRevision ?? Number.POSITIVE_INFINITY);
}

/** Returns the revision of the declared snapshot. If no history is recorded, this revision shows how far the cluster had advanced. */
export function declaredRevision({ restore }: EtcdDeclaration): number | undefined {
  return restore?.source.kind === "snapshot" ? restore.source.revision : undefined;
}
