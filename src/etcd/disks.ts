// Checks the file systems that a repair or restore writes to on a member's node.

import { formatMegabytes } from "./database-size";
import type { DiskPurpose, EtcdDisk } from "./storage-observation";

const megabyte = 1024 * 1024;

/** What is written to each path, and the least space for that. src/etcd/plan/disk-space.ts checks the space for databases and logs. */
const purposes = {
  data: { what: "etcd's data", bytes: megabyte },
  wal: { what: "etcd's write-ahead log", bytes: megabyte },
  definition: { what: "etcd's configuration", bytes: megabyte },
  archive: { what: "the archive", bytes: megabyte },
  // systemd refuses to reload with less. Source: systemd src/core/dbus-manager.c, RELOAD_DISK_SPACE_MIN.
  pause: { what: "the drop-in that pauses etcd", bytes: 16 * megabyte },
  pod: { what: "the files of etcd's pod", bytes: megabyte },
  lock: { what: "the node's lock", bytes: 0 },
  snapshots: { what: "a snapshot", bytes: megabyte },
  retirement: { what: "the drop-in that disables etcd", bytes: megabyte },
} as const;

interface ObservedDisks {
  readonly data: { readonly disks?: readonly EtcdDisk[] | undefined };
}

/** Every replacement and restore writes for these purposes. */
const repairPurposes: readonly DiskPurpose[] = ["data", "wal", "definition", "archive", "pause", "pod", "lock"];

export function disksFor(etcd: ObservedDisks | undefined, purpose: DiskPurpose): readonly EtcdDisk[] {
  return (etcd?.data.disks ?? []).filter((disk) => disk.purpose === purpose);
}

/** Returns an obstacle for the first file system that is read-only, or has no space or no inodes left. */
export function diskObstacle(etcd: ObservedDisks | undefined, needed = repairPurposes) {
  return needed
    .flatMap((purpose) => disksFor(etcd, purpose))
    .map(describeUnwritable)
    .find((obstacle) => obstacle !== undefined);
}

export function describeUnwritable({ purpose, path, freeBytes, hasReserve, hasInodes, isWritable }: EtcdDisk) {
  const { what, bytes } = purposes[purpose];
  const failure = `${what} cannot be written to ${path}`;
  const orElse = purpose === "archive" ? ", or set a different etcd.archiveDirectory" : "";
  if (!isWritable)
    return {
      detail: `${failure}, which is read-only`,
      nextStep: `find out why ${path} is read-only (dmesg, mount, lsattr) and make it writable${orElse}`,
    };
  if (!hasInodes)
    return {
      detail: `${failure}, whose disk has no free inodes`,
      nextStep: `delete unneeded files on the disk of ${path}, but none of etcd's${orElse}`,
    };
  if (hasReserve || freeBytes >= bytes) return undefined;
  return {
    detail: `${failure}, whose disk is full (${formatMegabytes(bytes)} needed, ${formatMegabytes(freeBytes)} free)`,
    nextStep: `free up space on the disk of ${path} without deleting etcd's files${orElse}`,
  };
}
