// Manages the etcd snapshots on the operator's machine. Each cluster has a directory. A snapshot's metadata is encoded in its file name.

import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, renameSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { localStateDirectory } from "../../core/state-directory";
import { type EtcdBackup, parseBackupFileName } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { MemberId } from "../../etcd/member-id";
import { type EtcdVariant, parseVariantFile } from "../../etcd/variant";
import { readSnapshotMembers } from "./members";
import { originOf } from "./origin";

/**
 * Returns the directory for a cluster's snapshots. The default is under `${XDG_STATE_HOME:-~/.local/state}/quorate/snapshots`
 * and is named by a hash of the members' peer URLs, so that two clusters never share a directory.
 */
export function storedSnapshotsDirectory(etcd: EtcdDeclaration, state: string = localStateDirectory()): string {
  const declared = declaredDirectory(etcd);
  if (declared !== undefined) return declared;
  const urls = Object.values(etcd.members).map((member) => member.peerUrl);
  const cluster = createHash("sha256").update(urls.sort().join(" ")).digest("hex").slice(0, 16);
  return join(state, "snapshots", cluster);
}

function declaredDirectory({ storedSnapshots, keptSnapshots }: EtcdDeclaration): string | undefined {
  return storedSnapshots ?? keptSnapshots;
}

/**
 * Returns the cluster's snapshots, newest first. The name of the default directory changes when the declared members change, so the
 * other default directories are searched too. A snapshot in those directories is matched to the cluster by its member list.
 */
export function findStoredSnapshots(
  etcd: EtcdDeclaration,
  recorded: MemberId | undefined,
  state: string = localStateDirectory(),
): readonly EtcdBackup[] {
  const current = storedSnapshotsDirectory(etcd, state);
  const root = join(state, "snapshots");
  const names =
    declaredDirectory(etcd) === undefined ? fileNames(root).filter((name) => /^[0-9a-f]{16}$/.test(name)) : [];
  const others = names.map((name) => join(root, name)).filter((directory) => directory !== current);
  const earlier = others.flatMap(listStoredSnapshots).flatMap((backup): readonly EtcdBackup[] => {
    const members = readSnapshotMembers(backup.file);
    const origin = members === undefined ? "foreign" : originOf(members, etcd, recorded);
    if (origin === "foreign") return [];
    return [origin === "recorded" ? backup : { ...backup, isUnconfirmed: true }];
  });
  return [...listStoredSnapshots(current), ...earlier].sort(
    (a, b) => b.takenAtSeconds - a.takenAtSeconds || b.revision - a.revision,
  );
}

/** Lists the snapshots in a directory. A missing directory has none. */
function listStoredSnapshots(directory: string): readonly EtcdBackup[] {
  return fileNames(directory).flatMap((name): readonly EtcdBackup[] => {
    const metadata = parseBackupFileName(name);
    return metadata === undefined ? [] : [{ ...metadata, file: join(directory, name) }];
  });
}

/** Lists the stored copies of diverged data in a directory. */
export function listStoredVariants(directory: string): readonly EtcdVariant[] {
  return fileNames(directory).flatMap((name) => parseVariantFile(join(directory, name)) ?? []);
}

/**
 * Moves snapshots into a subdirectory and keeps the files. Quorate normally expects the cluster to have reached the revision of each
 * stored snapshot. The moved snapshots no longer count in that check.
 */
export function retireStoredSnapshots(backups: readonly EtcdBackup[], restoreName: string): void {
  for (const { file } of backups) {
    const retired = join(dirname(file), `before-${restoreName}`);
    mkdirSync(retired, { recursive: true, mode: 0o700 });
    renameSync(file, join(retired, basename(file)));
  }
}

function fileNames(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
