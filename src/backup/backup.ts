// Schemas for control-plane backups: the declaration, and the record of a backup stored on the operator's machine.

import { z } from "zod";
import { controlPlaneSchema } from "../control-plane/declaration";
import { passphraseBytesMax } from "../core/encryption";
import { plainMessages } from "../core/mistake";
import { etcdDeclarationSchema } from "../etcd/declaration";
import { absolutePath } from "../etcd/declared-fields";
import { etcdRunnerKinds } from "../etcd/runners";
import type { PkiPaths } from "../etcd/runners/runner-kind";
import { accessSchema } from "../nodes/declaration";
import { objectName } from "../nodes/names";
import { clusterIdentitySchema } from "./cluster-identity";
import { encryptionUseSchema } from "./policy-record";

const backupNodeSchema = z
  .strictObject({ access: accessSchema.describe("How to connect to the node.") })
  .meta({ id: "BackupNode", description: "A node whose certificates and keys are archived." });

/** How backups of a control plane are taken and stored. */
export const backupSchema = z
  .strictObject({
    nodes: z.record(objectName, backupNodeSchema).describe("Node name -> how to connect to the node."),
    etcd: etcdDeclarationSchema.describe("The etcd cluster on these nodes, as in ControlPlane."),
    directory: absolutePath.describe(
      "The backup directory on the machine that runs quorate. Use a separate one for each control plane. It is created if missing.",
    ),
    keep: z.number().int().min(1).max(1000).default(7).describe("How many of the newest verified backups to keep."),
    maxAgeHours: z
      .number()
      .min(1)
      .max(8784)
      .default(24)
      .describe(
        "The maximum age of the newest verified backup, in hours. Half an hour before this age, `preview` shows that a new backup is due.",
      ),
    pkiPaths: z
      .array(absolutePath)
      .min(1, "must list at least one path, or be omitted")
      .optional()
      .describe(
        "Paths to archive from each node in addition to the snapshot. Missing paths are skipped. The default depends on how etcd is run.",
      ),
    extraPaths: z
      .array(absolutePath)
      .optional()
      .describe(
        "More paths to archive from each node, such as declared files that no manifest or unit names. Default: none.",
      ),
    passphrase: z
      .string()
      .min(8, "must be at least 8 characters long")
      .regex(/^[^\n\r\0]*$/, "must be one line")
      .refine((text) => new TextEncoder().encode(text).length <= passphraseBytesMax, "is too long for openssl")
      .optional()
      .meta({
        description:
          "Encrypts the backup in a format that `openssl enc` can decrypt. Default: not encrypted, and readable only by the current user.",
        secret: true,
      }),
    // Only a Pulumi read (refresh) sets this field, and only when a backup is due. The declared value is always empty, so an overdue
    // backup shows up as a difference in the preview.
    overdue: z.strictObject({}).default({}).meta({ previewOnly: true }),
  })
  .superRefine((backup, context) => {
    const controlPlane = controlPlaneSchema.safeParse({ nodes: backup.nodes, etcd: backup.etcd }, plainMessages);
    for (const issue of controlPlane.error?.issues ?? [])
      context.addIssue({ ...issue, code: "custom", path: issue.path });
  });

export type BackupDeclaration = Readonly<z.infer<typeof backupSchema>>;

/** Returns the paths to archive from each node. */
export function pkiPlaces({
  etcd,
  pkiPaths,
  extraPaths = [],
}: Pick<BackupDeclaration, "etcd" | "pkiPaths" | "extraPaths">): PkiPaths {
  const defaults = etcdRunnerKinds[etcd.runner.kind].pki;
  return { paths: [...(pkiPaths ?? defaults.paths), ...extraPaths], excluded: defaults.excluded };
}

/** The format version of backup.json. */
export const backupRecordVersion = 1;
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

/** The record of a backup. It is written last, as backup.json next to the backup's files. */
export const backupRecordSchema = z.object({
  version: z.literal(backupRecordVersion),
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
