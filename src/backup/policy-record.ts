// The record of a backup that `quorate backup create` stored. It is written last, as snapshots/<id>/backup.json, and is not encrypted.

import { z } from "zod";
import { clusterIdentitySchema } from "./cluster-identity";

export const policyRecordVersion = 2;

const backupIdPattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z(?:-[0-9a-z]+)?$/;

export function isBackupId(text: string): boolean {
  return backupIdPattern.test(text);
}

/** Returns the time in a backup's ID, or NaN if the text is not such an ID. */
export function timeOfBackupId(id: string): number {
  return isBackupId(id) ? Date.parse(id.replace(backupIdPattern, "$1-$2-$3T$4:$5:$6Z")) : Number.NaN;
}

const digest = z.string().regex(/^[0-9a-f]{64}$/);

const fileSchema = z.object({
  // A plain file name, so that a record cannot point outside its directory.
  name: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/),
  role: z.enum(["snapshot", "files"]).describe("An etcd snapshot, or a tar archive of one node's files."),
  node: z.string().describe("The node that the file came from."),
  sha256: digest.describe("SHA-256 of the file as stored."),
  storedBytes: z.number().int().min(0),
  dataSha256: digest.describe("SHA-256 of the decrypted and decompressed content."),
  bytes: z.number().int().min(0).describe("Size of the decrypted and decompressed content."),
  paths: z
    .array(z.string())
    .optional()
    .describe("The absolute paths in an archive, without the contents of directories."),
});

export const encryptionUseSchema = z.object({
  prefix: z.string().describe("The start of the stored values, such as k8s:enc:aescbc:v1:key1."),
  values: z.number().int().min(1),
  key: z.enum(["included", "kms", "missing"]).describe("Where the key is. A KMS key is in no file."),
});

export const policyRecordSchema = z.object({
  version: z.literal(policyRecordVersion),
  id: z.string().regex(backupIdPattern),
  takenAt: z.iso.datetime().describe("When etcd started to send the snapshot, on the clock of the operator's machine."),
  clusterId: z.string().describe("The etcd cluster ID, in hex. It changes after a restore."),
  identity: clusterIdentitySchema
    .optional()
    .describe("Identifies the cluster across restores. Absent in older backups."),
  revision: z.number().int().min(0).describe("The revision, read from the finished snapshot."),
  totalKeys: z.number().int().min(0),
  etcdVersion: z.string().optional(),
  recipients: z
    .array(z.string())
    .describe("The age public keys that the files are encrypted to. Empty if not encrypted."),
  files: z.array(fileSchema).min(1),
  encryption: z.array(encryptionUseSchema).describe("How the API server has encrypted values in the snapshot."),
  keylessEtcdCas: z
    .array(z.string())
    .optional()
    .describe("etcd's CA files whose key is in no archive. Absent: none, or an older backup."),
  hashDoubt: z
    .enum(["uncompared", "disputed"])
    .optional()
    .describe("Why no other member confirms the snapshot's data. Absent: one does, there is none, or an older backup."),
  missingNodes: z.array(z.string()).describe("Declared nodes whose files could not all be archived."),
});

export type PolicyRecord = Readonly<z.infer<typeof policyRecordSchema>>;
export type PolicyFile = PolicyRecord["files"][number];

/** Checks whether a backup has the files of every node and the key for every encrypted value. */
export function isComplete({ encryption, missingNodes }: PolicyRecord): boolean {
  return missingNodes.length === 0 && encryption.every(({ key }) => key !== "missing");
}

/** Checks whether a backup is complete, and no comparison with another member has left a doubt about its data. */
export function isConfirmed(record: PolicyRecord): boolean {
  return isComplete(record) && record.hashDoubt === undefined;
}
