// The schema of a declared restore from a backup in the control plane's store.

import { z } from "zod";
import { name } from "./declared-fields";

export const backupSourceSchema = z
  .strictObject({
    kind: z.literal("backup"),
    id: z
      .string()
      .regex(/^\d{8}T\d{6}Z(-[0-9a-z]+)?$/, "must be an ID from `quorate backup list`")
      .optional()
      .describe("The backup's ID. Set either this or `at`."),
    at: z.iso
      .datetime({ offset: true })
      .optional()
      .describe("A time that the journal reaches, such as 2026-03-01T14:02:00Z. Set either this or `id`."),
    privateKey: z.string().min(1).optional().meta({
      description:
        "The age private key that opens a policy's backup. In a stack config file, set `quorate:backupKey` instead. Default: the key in the file that QUORATE_AGE_IDENTITY_FILE names.",
      secret: true,
    }),
    passphrase: z.string().min(1).optional().meta({
      description:
        "The passphrase of a backup stack's backup. In a stack config file, set `quorate:backupKey` instead.",
      secret: true,
    }),
    files: z
      .enum(["missing", "replace", "none"])
      .optional()
      .describe("Which of the backup's certificates and settings to write, as with `--files`. Default: missing."),
    settings: z
      .enum(["declared"])
      .optional()
      .describe("Restore with the declared manifests and files, although the backup has others. Default: refuse."),
    node: name.optional().describe("The node to restore first. Default: the first member by name."),
  })
  .meta({ id: "EtcdBackupSource", description: "A backup in the control plane's store, or a time in its journal." });

export type BackupSource = Readonly<z.infer<typeof backupSourceSchema>>;
