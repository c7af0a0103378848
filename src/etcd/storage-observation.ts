// Schema for what the probe observed of a member's directories and disks.

import { z } from "zod";

export const diskSchema = z.object({
  purpose: z.enum(["data", "wal", "definition", "archive", "pause", "pod", "lock", "snapshots", "retirement"]),
  path: z.string(),
  freeBytes: z.number().min(0).describe("Free space for ordinary users."),
  hasReserve: z.boolean().describe("True if root can still write when `freeBytes` is 0."),
  hasInodes: z.boolean(),
  isWritable: z.boolean(),
});

const createdAtSeconds = z
  .number()
  .optional()
  .describe("When the cluster started empty. Absent if the WAL starts at a snapshot, or its first file was purged.");

export const noWalHeader = "its newest file has no valid header";

/** Fields of the observation of a member's data. */
export const storageFields = {
  walDirectory: z.string().optional().describe("Absent if the write-ahead log is in its default place."),
  innerArchive: z.string().optional().describe("Where old data goes if the archive directory is on another mount."),
  disks: z.array(diskSchema).optional().describe("The file systems that a repair writes to."),
  unprepared: z
    .object({ userId: z.number().int(), directories: z.array(z.enum(["data", "wal"])) })
    .optional()
    .describe("The directories of a new member that are missing, or that etcd's user cannot write to."),
  compactRevision: z
    .number()
    .optional()
    .describe("The revision of the last compaction in the database of a stopped member."),
  databaseBytes: z.number().optional().describe("The size of the database file."),
  writtenAtSeconds: z.number().optional().describe("When the WAL was last written. Absent while etcd uses the data."),
  createdAtSeconds,
  directoryCreatedAtSeconds: z
    .number()
    .optional()
    .describe("When the WAL's directory was created. Absent if the file system does not report it."),
  directoryMarks: z
    .array(z.number())
    .optional()
    .describe(
      "The creation time and the inode generation of the WAL's directory or, without both, when the member directory was modified.",
    ),
  logDamage: z.string().optional().describe("Why the WAL cannot be read. Absent: no damage was found."),
  isLogPurged: z.boolean().optional().describe("True if etcd has purged the first file of its WAL."),
  others: z
    .array(
      z.object({
        path: z.string(),
        writtenAtSeconds: z.number(),
        clusterId: z.string(),
        createdAtSeconds,
        isNewer: z
          .boolean()
          .optional()
          .describe("True if this member's log goes on there. Searched only if its definition is lost."),
        isNamed: z.boolean().optional().describe("True if etcd's manifest or unit names it."),
      }),
    )
    .optional()
    .describe(
      "Unused member directories in or next to the data directory, such as member.bak, or named by etcd's definition. Absent: none.",
    ),
  abandonedAtSeconds: z
    .array(z.number())
    .optional()
    .describe("When etcd last wrote to each other directory whose writes a running member without peers lacks."),
  archives: z
    .array(z.object({ path: z.string(), writtenAtSeconds: z.number(), clusterId: z.string() }))
    .optional()
    .describe("The data that Quorate has archived on this node, newest first, without quarantined data. Absent: none."),
  emptyPaths: z
    .array(z.string())
    .optional()
    .describe("Other paths in a stopped member's definition that hold no etcd data. Any other path is unknown."),
  divergedPaths: z
    .array(z.string())
    .optional()
    .describe("Other member directories in etcd's definition whose log lacks the last entries of this one."),
  unmountedPaths: z
    .array(z.string())
    .optional()
    .describe("Other paths in a stopped member's definition that belong on a disk that is not mounted."),
  lockedOutUserId: z.number().int().optional().describe("etcd's user, if it cannot use the data because root owns it."),
  ownerObstacle: z.string().optional().describe("Why restored data cannot be given to the declared owner."),
};

export type EtcdDisk = Readonly<z.infer<typeof diskSchema>>;
export type DiskPurpose = EtcdDisk["purpose"];
