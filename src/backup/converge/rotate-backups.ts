// Checks the backups in a backup stack's directory, and removes the old ones.

import { type Finding, note } from "../../core/finding";
import type { BackupStore } from "../backup-store";
import { chooseExpired, type VerifiedBackup } from "../plan/backup";
import { type Cluster, ownBackups } from "../plan/ownership";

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
