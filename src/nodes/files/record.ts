// The record that a file step leaves on a node. It lets any later run finish the change or take it back. There is one for each path.

import { createHash } from "node:crypto";
import { posix } from "node:path";
import { z } from "zod";
import { isJsonObject, type JsonObject } from "../../core/json";
import type { NodeDeclaration } from "../declaration";
import { seconds } from "../managers/service-manager";

/** The fields that the planner sets. They are stored as JSON, and must not contain credentials. */
const noteSchema = z.object({
  state: z.enum(["pending", "taken-back", "rejected"]),
  digest: z.string().describe("Identifies the declaration that caused the change."),
  restart: z.array(z.string()).describe("The readers that must load the file."),
  worked: z
    .array(z.string())
    .describe("The readers, and the components that depend on them, that worked before the change."),
  manifests: z
    .record(z.string(), z.object({ digest: z.string(), old: z.custom<JsonObject>(isJsonObject).optional() }))
    .optional()
    .describe("The readers that also get a new manifest: its digest, and the old Pod if that may be put back."),
  failed: z.string().optional().describe("The component that stopped working."),
  cause: z.string().optional().describe("Why the change was taken back."),
});

export const fileRecordSchema = noteSchema.extend({
  path: z.string(),
  archived: z.string().optional().describe("The copy of the file from before the change. Absent if there was none."),
  writtenAtSeconds: seconds.describe("When the change was made, or taken back."),
});

export type FileRecord = z.infer<typeof fileRecordSchema>;
export type FileRecordNote = Readonly<z.infer<typeof noteSchema>>;

/** Checks whether the node declares anything whose change leaves a record. */
export function hasRollout({ files, staticPods }: Pick<NodeDeclaration, "files" | "staticPods">): boolean {
  return files !== undefined || Object.keys(staticPods).length > 0;
}

export function recordDirectory(archiveDirectory: string): string {
  return `${archiveDirectory}/pending`;
}

/** Only root can enter this directory. It mirrors the node's directories, because many files have the same name. */
export function copyDirectory(archiveDirectory: string): string {
  return posix.join(archiveDirectory, "files");
}

export function recordPath(archiveDirectory: string, path: string): string {
  return `${recordDirectory(archiveDirectory)}/${sha256Of(path).slice(0, 32)}.record`;
}

export function sha256Of(text: string | Buffer): string {
  return createHash("sha256").update(text).digest("hex");
}
