// Parses the state of the file systems that templates/etcd/parts/disks.hbs reports.

import { decodeText, type ProbeRecord, valuesOf } from "../../core/probe-output";
import { describeUnwritable } from "../disks";
import type { EtcdObstacle } from "../observation";
import { diskSchema, type EtcdDisk } from "../storage-observation";

/** A step and a new member together create fewer files than this. */
const inodesMin = 32;

/** ext4 reserves blocks for root. It also reports up to 16 MiB as free that not even root can use. Source: Linux fs/ext4/super.c. */
const ext4 = { type: "ef53", reserveBytesMin: 32 * 1024 * 1024 } as const;

/** Returns undefined if the output has no disks. @throws Error if it is incomplete. */
export function parseDisks(records: readonly ProbeRecord[]): EtcdDisk[] | undefined {
  const figures = valuesOf(records, "disk-free");
  const disks = valuesOf(records, "disk").map(([purpose, access, path], index) => {
    const values = figures[index] ?? [];
    if (!/^(-?\d+ ){5}\S+$/.test(values.join(" "))) throw new Error("the free space of a disk is missing");
    const [available = 0, free = 0, blockBytes = 0, inodes = 0, freeInodes = 0] = values.map(Number);
    return diskSchema.parse({
      purpose,
      path: decodeText(path),
      freeBytes: Math.max(0, available) * blockBytes,
      hasReserve: values[5] === ext4.type && free * blockBytes > ext4.reserveBytesMin,
      // A file system without a limit, such as btrfs, reports no inodes at all.
      hasInodes: inodes <= 0 || freeInodes >= inodesMin,
      isWritable: access === "writable",
    });
  });
  return disks.length === 0 ? undefined : disks;
}

/** Returns why a file of etcd's configuration cannot be replaced, from the output of templates/etcd/parts/replaceable-files.hbs. */
export function fileObstacle(records: readonly ProbeRecord[], path: string): EtcdObstacle | undefined {
  const [, why] = valuesOf(records, "irreplaceable").find(([file]) => decodeText(file) === path) ?? [];
  if (why !== undefined)
    return {
      detail: `${path} cannot be replaced, because ${decodeText(why)}`,
      nextStep: `make ${path} a regular file, with only root's symbolic links in its path`,
    };
  const disk = parseDisks(records)?.find((measured) => measured.path === path);
  return disk && describeUnwritable(disk);
}
