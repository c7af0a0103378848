// Snapshots of etcd that are stored on the operator's machine: one folder a cluster, each file named by what is known of it.

import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { stateFolder } from "../../core/state-folder";
import { type EtcdBackup, parseBackupFileName } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { type EtcdVariant, parseVariantFile } from "../../etcd/variant";

/**
 * The folder for a cluster's snapshots: declared, else below `${XDG_STATE_HOME:-~/.local/state}/quorate/snapshots`, by the
 * members' peer URLs, so that two clusters never share one.
 */
export function storedSnapshotsFolder(etcd: EtcdDeclaration): string {
  if (etcd.storedSnapshots !== undefined) return etcd.storedSnapshots;
  const urls = Object.values(etcd.members).map((member) => member.peerUrl);
  const cluster = createHash("sha256").update(urls.sort().join(" ")).digest("hex").slice(0, 16);
  return join(stateFolder(), "snapshots", cluster);
}

/** The snapshots in a folder, newest first; none when there is no folder. */
export function listStoredSnapshots(folder: string): readonly EtcdBackup[] {
  const backups = fileNames(folder).flatMap((name): readonly EtcdBackup[] => {
    const known = parseBackupFileName(name);
    return known === undefined ? [] : [{ ...known, file: join(folder, name) }];
  });
  return backups.sort((a, b) => b.takenAtSeconds - a.takenAtSeconds || b.revision - a.revision);
}

/** Lists the copies of differing data in a folder. */
export function listStoredVariants(folder: string): readonly EtcdVariant[] {
  return fileNames(folder).flatMap((name) => parseVariantFile(join(folder, name)) ?? []);
}

/**
 * Puts snapshots with a higher revision than the cluster has after a restore into a folder of their own. They stay, and
 * no longer say how far the cluster had come.
 */
export function retireStoredSnapshots(folder: string, revisionMax: number, restoreName: string): void {
  const newer = listStoredSnapshots(folder).filter((backup) => backup.revision > revisionMax);
  if (newer.length === 0) return;
  const retired = join(folder, `before-${restoreName}`);
  mkdirSync(retired, { recursive: true, mode: 0o700 });
  for (const { file } of newer) renameSync(file, join(retired, file.slice(folder.length + 1)));
}

function fileNames(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
