// Snapshots of etcd that are stored on the operator's machine: one folder a cluster, each file named by what is known of it.

import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, renameSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { stateFolder } from "../../core/state-folder";
import { type EtcdBackup, parseBackupFileName } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { MemberId } from "../../etcd/member-id";
import { type EtcdVariant, parseVariantFile } from "../../etcd/variant";
import { readSnapshotMembers } from "./snapshot-members";
import { originOf } from "./snapshot-origin";

/**
 * The folder for a cluster's snapshots: declared, else below `${XDG_STATE_HOME:-~/.local/state}/quorate/snapshots`, by the
 * members' peer URLs, so that two clusters never share one.
 */
export function storedSnapshotsFolder(etcd: EtcdDeclaration, state: string = stateFolder()): string {
  const declared = declaredFolder(etcd);
  if (declared !== undefined) return declared;
  const urls = Object.values(etcd.members).map((member) => member.peerUrl);
  const cluster = createHash("sha256").update(urls.sort().join(" ")).digest("hex").slice(0, 16);
  return join(state, "snapshots", cluster);
}

function declaredFolder({ storedSnapshots, keptSnapshots }: EtcdDeclaration): string | undefined {
  return storedSnapshots ?? keptSnapshots;
}

/**
 * Returns the cluster's snapshots, newest first. The default directory changes with the declared members, so the other default
 * directories are searched too, by the member list inside each snapshot.
 */
export function findStoredSnapshots(
  etcd: EtcdDeclaration,
  recorded: MemberId | undefined,
  state: string = stateFolder(),
): readonly EtcdBackup[] {
  const own = storedSnapshotsFolder(etcd, state);
  const root = join(state, "snapshots");
  const names = declaredFolder(etcd) === undefined ? fileNames(root).filter((name) => /^[0-9a-f]{16}$/.test(name)) : [];
  const others = names.map((name) => join(root, name)).filter((folder) => folder !== own);
  const earlier = others.flatMap(listStoredSnapshots).flatMap((backup): readonly EtcdBackup[] => {
    const members = readSnapshotMembers(backup.file);
    const origin = members === undefined ? "foreign" : originOf(members, etcd, recorded);
    if (origin === "foreign") return [];
    return [origin === "recorded" ? backup : { ...backup, isUnconfirmed: true }];
  });
  return [...listStoredSnapshots(own), ...earlier].sort(
    (a, b) => b.takenAtSeconds - a.takenAtSeconds || b.revision - a.revision,
  );
}

/** The snapshots in a folder; none when there is no folder. */
function listStoredSnapshots(folder: string): readonly EtcdBackup[] {
  return fileNames(folder).flatMap((name): readonly EtcdBackup[] => {
    const known = parseBackupFileName(name);
    return known === undefined ? [] : [{ ...known, file: join(folder, name) }];
  });
}

/** Lists the copies of differing data in a folder. */
export function listStoredVariants(folder: string): readonly EtcdVariant[] {
  return fileNames(folder).flatMap((name) => parseVariantFile(join(folder, name)) ?? []);
}

/** Moves snapshots into a subdirectory. They are kept, and no longer say how far the cluster has come. */
export function retireStoredSnapshots(backups: readonly EtcdBackup[], restoreName: string): void {
  for (const { file } of backups) {
    const retired = join(dirname(file), `before-${restoreName}`);
    mkdirSync(retired, { recursive: true, mode: 0o700 });
    renameSync(file, join(retired, basename(file)));
  }
}

function fileNames(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
