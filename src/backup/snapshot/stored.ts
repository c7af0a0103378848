// Lists the copies of etcd's data on the operator's machine. All clusters share one directory: the planner picks its cluster's copies
// by their identity.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { diskOf } from "../../adapters/disk-full";
import { scratchParent } from "../../adapters/private-directory";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { StoredSnapshots } from "../../control-plane/plan/history";
import { knownFields } from "../../core/known-fields";
import { localStateDirectory } from "../../core/state-directory";
import { type EtcdBackup, parseBackupFileName } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { CopyPlace } from "../../etcd/local-copy";
import { parseVariantFile } from "../../etcd/variant";
import { identityOfFile, readLabel } from "./label";

/** Returns the directory for new copies. The default is `${XDG_STATE_HOME:-~/.local/state}/quorate/snapshots`. */
export function storedSnapshotsDirectory(etcd: EtcdDeclaration | undefined, state = localStateDirectory()): string {
  return etcd?.storedSnapshots ?? etcd?.keptSnapshots ?? join(state, "snapshots");
}

/** Returns the public keys that copies are encrypted to, if any. */
export function recipientsOf({ backupPolicy }: Pick<ControlPlaneDeclaration, "backupPolicy">) {
  return backupPolicy?.recipients.length ? backupPolicy.recipients : undefined;
}

/** Lists the copies of every cluster. Snapshots are sorted newest first. */
export function storedSnapshotsOf(
  controlPlane: Pick<ControlPlaneDeclaration, "etcd" | "backupPolicy">,
  state = localStateDirectory(),
): StoredSnapshots {
  const { etcd } = controlPlane;
  if (etcd === undefined) return { backups: [] };
  const directory = storedSnapshotsDirectory(etcd, state);
  // Up to release 0.4.0, each set of peer URLs had a directory.
  const former = fileNames(directory).filter((name) => /^[0-9a-f]{16}$/.test(name));
  const isDefault = directory === storedSnapshotsDirectory(undefined, state);
  const files = ["", ...(isDefault ? former : [])].flatMap((parent) =>
    fileNames(join(directory, parent)).map((name) => ({ name, file: join(directory, parent, name) })),
  );
  const backups = files.flatMap(({ name, file }): readonly EtcdBackup[] => {
    const named = parseBackupFileName(name);
    if (named === undefined) return [];
    const label = readLabel(file);
    const isReleased = label !== undefined && label.heldFor === undefined;
    return [
      { ...named, file, identity: label?.identity ?? identityOfFile(file, etcd), ...(isReleased && { isReleased }) },
    ];
  });
  const variants = files
    .flatMap(({ file }) => parseVariantFile(file) ?? [])
    .map((variant) => ({ ...variant, ...knownFields({ identity: readLabel(variant.file)?.identity }) }));
  const recipients = recipientsOf(controlPlane);
  return {
    backups: backups.sort((a, b) => b.takenAtSeconds - a.takenAtSeconds || b.revision - a.revision),
    variants,
    directory,
    recipients,
    // A snapshot is encrypted after it has been downloaded and checked.
    disks: disksOf(recipients === undefined ? [directory] : [directory, scratchParent()]),
  };
}

function disksOf(directories: readonly string[]): CopyPlace["disks"] {
  const disks = directories.flatMap((directory) => diskOf(directory) ?? []);
  return disks.map(({ device, ...disk }) => ({
    ...disk,
    copies: disks.filter((other) => other.device === device).length,
  }));
}

/** A missing directory has no files. */
export function fileNames(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if (["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "")) return [];
    throw error;
  }
}
