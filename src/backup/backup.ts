// The record of a backup that a backup stack wrote. Quorate reads this format, and writes only a policy's (policy-record.ts).

import { z } from "zod";
import { clusterIdentitySchema } from "./cluster-identity";
import { encryptionUseSchema } from "./policy-record";

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const fileSchema = z.object({
  // A plain file name, so that a record cannot point outside its directory.
  name: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/),
  role: z.enum(["snapshot", "pki"]),
  node: z.string().describe("The node that the file came from."),
  sha256: digest.describe("SHA-256 of the file as stored."),
  dataSha256: digest.describe("SHA-256 of the unencrypted content. Equal to `sha256` unless the file is encrypted."),
  bytes: z.number().int().min(0).describe("Size of the unencrypted content."),
});

/** The record of a backup. It is stored as backup.json next to the backup's files. */
export const backupRecordSchema = z.object({
  version: z.literal(1),
  takenAt: z.iso.datetime().describe("When the backup started, on the clock of the operator's machine."),
  clusterId: z.string().describe("The etcd cluster ID. It changes after a restore."),
  identity: clusterIdentitySchema
    .optional()
    .describe("Identifies the cluster across restores. Absent in older backups."),
  revision: z.number().int().min(0).describe("The etcd revision of the snapshot."),
  totalKeys: z.number().int().min(0).optional(),
  isEncrypted: z.boolean(),
  files: z.array(fileSchema).min(1),
  authorities: z
    .record(z.string(), z.array(z.string()))
    .optional()
    .describe(
      "Path -> SHA-256 of each CA certificate that all nodes had at that path. Empty if the nodes disagreed. Absent in older backups.",
    ),
  encryption: z
    .array(encryptionUseSchema)
    .optional()
    .describe("How the API server has encrypted values in the snapshot. Absent in older backups."),
  gaps: z
    .array(z.string())
    .optional()
    .describe("Why an archive may lack files, one sentence each. Absent: no known gap."),
  missingNodes: z.array(z.string()).describe("Declared nodes whose certificates and keys could not be archived."),
});
export type BackupRecord = Readonly<z.infer<typeof backupRecordSchema>>;
export type BackupFile = BackupRecord["files"][number];

export type StoredBackup =
  | { readonly kind: "recorded" /** An absolute path. */; readonly folder: string; readonly record: BackupRecord }
  /** A directory without a readable record. It does not count as a backup and is never modified. */
  | { readonly kind: "unreadable"; readonly folder: string; readonly reason: string };
