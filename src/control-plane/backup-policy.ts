// The schema of a control plane's backup policy: where `quorate backup` stores backups, who can read them, and how long they are kept.

import { z } from "zod";
import { absolutePath } from "../nodes/names";

const directoryStore = z
  .strictObject({
    kind: z.literal("directory"),
    path: absolutePath.describe("A directory on the machine that runs Quorate. Use one for each control plane."),
  })
  .meta({ id: "DirectoryStore", description: "Backups in a directory." });

const objectLock = z
  .strictObject({
    mode: z.enum(["GOVERNANCE", "COMPLIANCE"]).describe("S3's retention mode."),
    days: z.number().int().min(1).max(3650).describe("How long each backup is protected from deletion, in days."),
  })
  .meta({ id: "ObjectLock", description: "S3 object lock. The bucket must have it enabled." });

const serverSideEncryption = z
  .strictObject({
    algorithm: z.enum(["AES256", "aws:kms"]).describe("AES256 uses the server's own keys, and aws:kms a key in a KMS."),
    kmsKeyId: z
      .string()
      .regex(/^[!-~]+$/, "must be the ID, alias or ARN of a key")
      .optional()
      .describe("The ID, alias or ARN of the key for aws:kms. Default: the server's default key."),
  })
  .refine(({ algorithm, kmsKeyId }) => kmsKeyId === undefined || algorithm === "aws:kms", {
    path: ["kmsKeyId"],
    message: "needs the algorithm aws:kms",
  })
  .meta({ id: "ServerSideEncryption", description: "Encryption by the S3 server, in addition to `recipients`." });

const s3Store = z
  .strictObject({
    kind: z.literal("s3"),
    bucket: z
      .string()
      .regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, "must be a bucket name, without s3:// or a path")
      .describe("The bucket. It must exist."),
    // Servers disagree about other characters, and about dots as a directory name.
    prefix: z
      .string()
      .regex(/^(?!(.*\/)?\.\.?(\/|$))[\w./=-]*$/, "must be a path of letters, digits and the characters . _ = -")
      .optional()
      .describe("The path in the bucket. Use one for each control plane. Default: none."),
    endpoint: z
      .url()
      .optional()
      .describe(
        "The URL of an S3-compatible server. Default: the server in the AWS environment or profile, or AWS S3.",
      ),
    addressing: z
      .enum(["path", "virtual-host"])
      .optional()
      .describe("Whether the bucket is in the URL's path or host name. Default: virtual-host for AWS S3, else path."),
    region: z
      .string()
      .min(1)
      .optional()
      .describe("The bucket's region. Default: AWS_REGION, the profile's region, or us-east-1."),
    caFile: absolutePath.optional().describe("The CA certificate of the endpoint. Default: the CAs of Node.js."),
    accessKeyId: z.string().min(1).optional().describe("The ID of the access key. Default: AWS_ACCESS_KEY_ID."),
    secretAccessKey: z
      .string()
      .min(1)
      .optional()
      .meta({ description: "The secret of the access key. Default: AWS_SECRET_ACCESS_KEY.", secret: true }),
    profile: z.string().min(1).optional().describe("The AWS profile to take credentials from. Default: AWS_PROFILE."),
    instanceRole: z
      .boolean()
      .optional()
      .describe("Takes credentials from the EC2 instance metadata service. Default: false."),
    serverSideEncryption: serverSideEncryption
      .optional()
      .describe("Makes the server encrypt each file. Default: the bucket's own setting."),
    objectLock: objectLock.optional().describe("Protects backups from deletion. Default: the bucket's own setting."),
  })
  .refine(
    ({ accessKeyId, secretAccessKey, profile, instanceRole }) =>
      [accessKeyId ?? secretAccessKey, profile, instanceRole].filter(Boolean).length <= 1,
    "must have only one source of credentials: an access key, `profile` or `instanceRole`",
  )
  .meta({ id: "S3Store", description: "Backups in S3 or a compatible store." });

const count = (unit: string, usual: number) =>
  z.number().int().min(0).max(10_000).default(usual).describe(`For how many ${unit}s to keep one backup per ${unit}.`);

const retention = z
  .strictObject({ hours: count("hour", 24), days: count("day", 7), weeks: count("week", 4) })
  .meta({ id: "BackupRetention", description: "How long backups are kept." });

export const backupPolicySchema = z
  .strictObject({
    store: z.discriminatedUnion("kind", [directoryStore, s3Store]).describe("Where backups are stored."),
    recipients: z
      .array(z.string().regex(/^age1[0-9a-z]+$/, "must be an age public key, which starts with age1"))
      .default([])
      .describe(
        "The age public keys that backups are encrypted to. Without one, no backup is taken unless `unencrypted` is set.",
      ),
    unencrypted: z
      .boolean()
      .optional()
      .describe("Without `recipients`, stores the CA keys and every Secret in plain text. Default: false."),
    keep: retention
      .optional()
      .describe("How long to keep backups. Default: hourly for 24 hours, daily for 7 days and weekly for 4 weeks."),
    extraPaths: z
      .array(absolutePath)
      .optional()
      .describe(
        "More paths to archive from each node. Files that its manifests, units and kubelet name are always archived.",
      ),
  })
  .meta({ id: "BackupPolicy", description: "The settings of `quorate backup`, `restore`, `undelete` and `salvage`." });

export type BackupPolicy = Readonly<z.infer<typeof backupPolicySchema>>;
export type StoreDeclaration = BackupPolicy["store"];
export type S3Declaration = Extract<StoreDeclaration, { kind: "s3" }>;
export type Retention = Readonly<z.infer<typeof retention>>;

export const defaultRetention: Retention = retention.parse({});
