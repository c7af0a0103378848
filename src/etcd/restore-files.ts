// The schema of the files that a restore takes from a backup.

import { z } from "zod";

const archive = z
  .strictObject({
    file: z.string().min(1).describe("A .tar.gz on the operator's machine, decrypted."),
    sha256: z
      .string()
      .regex(/^[0-9a-f]{64}$/, "must be 64 lower-case hex digits")
      .describe("SHA-256 checksum of the file."),
    from: z
      .string()
      .min(1)
      .optional()
      .describe(
        "The archived node, if it is another one. Only the files that nodes share are used. Default: this node.",
      ),
  })
  .meta({ id: "EtcdRestoreArchive", description: "The files of one node in a backup." });

export const restoreFilesSchema = z
  .strictObject({
    archives: z
      .record(z.string(), archive)
      .describe("Node name -> its files. A node without an entry is only checked."),
    mode: z
      .enum(["missing", "replace"])
      .default("missing")
      .describe("Write only the files that a node lacks, or also archive and replace the files that differ."),
    settings: z
      .enum(["declared"])
      .optional()
      .describe("Restore with the declared manifests and files, although the archives have others. Default: refuse."),
    takenAt: z.iso
      .datetime({ offset: true })
      .optional()
      .describe(
        "When the backup was taken. It shows which API servers run with its encryption keys. Default: unknown.",
      ),
  })
  .meta({ id: "EtcdRestoreFiles", description: "The certificates, keys and settings that belong to a snapshot." });

/** What `quorate restore --files-only` requests. A declared restore has no selection. */
export const filesOnlySchema = restoreFilesSchema.extend({
  paths: z.record(z.string(), z.array(z.string())).optional().describe("Node name -> the paths to restore."),
  replaceAuthorities: z.boolean().optional(),
});

export type RestoreFiles = Readonly<z.infer<typeof filesOnlySchema>>;
