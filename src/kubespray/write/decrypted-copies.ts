// Puts the decrypted copies of a backup into a recovery directory, records their origin, and checks and removes them.

import {
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join, resolve, sep } from "node:path";
import { z } from "zod";
import { parsedJson } from "../../core/json";
import { decryptedDirectory } from "../read/backup-choice";
import type { RecoveryRequest } from "../recovery";

/** This file has no secret. It stays after the copies are deleted. */
const recordName = "backup-source.json";

const recordSchema = z.object({
  /** The store and the options that selected the backup. */
  requested: z.string(),
  /** The messages that name the chosen backup and time. */
  summary: z.array(z.string()).readonly(),
  /** The size of each copy, by path. recover.sh checks the content, which may be several gigabytes. */
  bytes: z.record(z.string(), z.number()),
});
type SourceRecord = Readonly<z.infer<typeof recordSchema>>;

/** `files` maps each path in the recovery directory to the file to copy. */
export function writeDecrypted(
  directory: string,
  files: ReadonlyMap<string, string>,
  origin: Omit<SourceRecord, "bytes">,
): void {
  mkdirSync(join(directory, decryptedDirectory), { mode: 0o700 });
  const bytes: Record<string, number> = {};
  for (const [path, from] of files) {
    copyFileSync(from, join(directory, path), constants.COPYFILE_FICLONE);
    chmodSync(join(directory, path), 0o600);
    bytes[path] = statSync(from).size;
  }
  writeFileSync(join(directory, recordName), `${JSON.stringify({ ...origin, bytes }, undefined, 2)}\n`, {
    mode: 0o600,
  });
}

/** Returns undefined if the recovery uses no backup, or if the record is damaged. */
export function readSourceRecord(directory: string): SourceRecord | undefined {
  const file = join(directory, recordName);
  return existsSync(file) ? recordSchema.safeParse(parsedJson(readFileSync(file, "utf8"))).data : undefined;
}

/** Maps file names to their problems. Does not contact the store, so a newer backup is not a difference. */
export function diffDecrypted(directory: string, requested: string): Readonly<Record<string, string>> {
  const record = readSourceRecord(directory);
  if (record === undefined) return { [recordName]: "is missing or damaged" };
  if (record.requested !== requested) return { [recordName]: "names another backup, time or store" };
  if (existsSync(join(directory, "finished"))) return {};
  const problems: Record<string, string> = {};
  for (const [path, bytes] of Object.entries(record.bytes)) {
    const size = statSync(join(directory, path), { throwIfNoEntry: false })?.size;
    if (size === undefined) problems[path] = "is missing";
    else if (size !== bytes) problems[path] = `has ${size} bytes instead of ${bytes}`;
  }
  return problems;
}

/** Removes the copies of a recovery that will not run again, unless the operator named one as a source of the `next` recovery. */
export function removeDecrypted(directory: string, next?: RecoveryRequest): void {
  const copies = resolve(directory, decryptedDirectory);
  const sources = [next?.pkiBackup, next?.source.kind === "snapshot" ? next.source.path : undefined];
  if (sources.some((path) => path?.startsWith(copies + sep))) return;
  if (existsSync(join(directory, recordName))) rmSync(copies, { recursive: true, force: true });
}
