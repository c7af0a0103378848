// The revision that the declared cluster is known to have reached.

import { confirmedBackups, type EtcdHistory, type ObservedView } from "../../assessment";
import { restoreFileName } from "../../cluster-id";
import { type EtcdDeclaration, type EtcdRestore, openedRestore } from "../../declaration";
import { answered } from "../../observation";

/** Returns the highest previously known revision, unless this run has adopted an older one. */
export function minimumRevisionOf(etcd: EtcdDeclaration, history: EtcdHistory): number | undefined {
  if (history.isAdopted === true && history.lastRevision !== undefined) return history.lastRevision;
  const known = [history.lastRevision, ...confirmedBackups(history).map((backup) => backup.revision)];
  const revisions = known.flatMap((revision) => revision ?? []);
  return revisions.length === 0 ? declaredRevision(etcd) : Math.max(...revisions);
}

/** Returns the revision of the declared snapshot. If no history is recorded, this revision shows how far the cluster had advanced. */
export function declaredRevision({ restore }: EtcdDeclaration): number | undefined {
  return restore?.source.kind === "snapshot" ? restore.source.revision : undefined;
}

/**
 * Returns the revisions that the restored cluster must have reached, such as the revision of its source and any revision recorded since.
 * Each revision comes with the text for the error message.
 */
export function restoredMinimumRevisions(
  {
    etcd: declared,
    views,
    history,
  }: { readonly etcd: EtcdDeclaration; readonly views: readonly ObservedView[]; readonly history: EtcdHistory },
  isRecorded: boolean,
): readonly (readonly [number, string])[] {
  const restore = openedRestore(declared);
  const files = views.flatMap(({ node, etcd }) =>
    (answered(etcd.snapshots)?.files ?? []).filter(
      ({ path, sha256, isVerified }) =>
        isVerified && restore !== undefined && isSourceFile(restore, node, path, sha256),
    ),
  );
  return [
    [isRecorded ? (history.lastRevision ?? 0) : 0, "but the recorded revision is"],
    [restore?.source.kind === "snapshot" ? restore.source.revision : 0, "but the declared snapshot is at revision"],
    ...files.map(({ revision = 0 }) => [revision, "but its source snapshot is at revision"] as const),
    // An empty etcd store is at revision 1. A restored store has at least one write, so its revision is 2 or higher.
    [2, "but any restored cluster is at least at revision"],
  ];
}

/** Checks whether this file is the restore's source. A file with the same name may be left over from another source. */
function isSourceFile(restore: EtcdRestore, node: string, path: string, sha256: string): boolean {
  const { source } = restore;
  if (!path.endsWith(`/${restoreFileName(restore)}`)) return false;
  return source.kind === "survivor" ? source.node === node : source.sha256 === sha256;
}
