// The schema for a backup in the store of a simulated backup policy.

import { z } from "zod";
import { policyRecordSchema } from "../backup/policy-record";
import { certificatesSchema } from "../certificates/observation";

const archiveSchema = z.object({
  sha256: z.string(),
  files: z.record(
    z.string(),
    z.object({ sha256: z.string(), text: z.string().optional(), mode: z.string().optional() }),
  ),
  certificates: certificatesSchema.describe("The facts about the certificates in those files."),
});

export const storedBackupSchema = z.object({
  record: policyRecordSchema,
  group: z.string().describe("The key of the raft group that the snapshot came from."),
  sha256: z.string().describe("The snapshot's checksum."),
  storedKeys: z.array(z.string()).describe("The keys with which data in the snapshot is encrypted."),
  archives: z.record(z.string(), archiveSchema).describe("By node."),
});
