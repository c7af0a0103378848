// The history's record of a declared file that a step changed.

import { z } from "zod";

const versionSchema = z.object({
  sha256: z.string().optional().describe("Absent for a secret text, because it would confirm a guessed password."),
  bytes: z.number().optional().describe("Only for a secret text."),
  writtenAtSeconds: z.number().optional().describe("Only for a secret text that replaced another."),
  owner: z.string().optional(),
  mode: z.string().optional(),
});

export const changedFileSchema = z.object({
  node: z.string(),
  path: z.string(),
  before: versionSchema.optional().describe("Absent if the step created the file."),
  after: versionSchema.optional().describe("Absent if the step moved the file to the archive."),
  archived: z.string().optional().describe("The path of the old file on the node."),
  isTakenBack: z.boolean().optional().describe("The step reverted a change that had failed."),
  isRewrite: z
    .boolean()
    .optional()
    .describe("etcd's restart has rewritten the membership settings. This only updates `after` of an earlier step."),
});

export type ChangedFile = Readonly<z.infer<typeof changedFileSchema>>;
