// Builds policy backups for tests.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { generateIdentity, identityToRecipient } from "age-encryption";
import type { ObjectStore } from "../../../src/backup/object-store";
import type { PolicyRecord } from "../../../src/backup/policy-record";
import { putBackupFile, putRecord } from "../../../src/backup/store/repository";

export async function newKey(): Promise<{ identity: string; recipient: string }> {
  const identity = await generateIdentity();
  return { identity, recipient: await identityToRecipient(identity) };
}

/** Gives each test of the suite an empty directory. */
export function useDirectory(): () => string {
  let directory = "";
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-store-"));
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));
  return () => directory;
}

/** Returns the record of a complete backup, without files. */
export function recordAt(time: string | number, fields: Partial<PolicyRecord> = {}): PolicyRecord {
  const takenAt = new Date(time).toISOString();
  const id = takenAt.replace(/[-:]|\.\d+/g, "");
  const empty = { recipients: [], files: [], encryption: [], missingNodes: [] };
  return { version: 2, id, takenAt, clusterId: "c1", revision: 7, totalKeys: 3, ...empty, ...fields };
}

/** Stores a backup whose snapshot is `content`. */
export async function storeBackup(
  store: ObjectStore,
  time: string | number,
  fields: Partial<PolicyRecord> = {},
  content: Buffer = Buffer.from("snapshot"),
): Promise<PolicyRecord> {
  const empty = recordAt(time, fields);
  const file = await putBackupFile(store, empty.id, "snapshot.db", Readable.from([content]), empty.recipients);
  const record: PolicyRecord = { ...empty, files: [{ ...file, role: "snapshot", node: "cp-0" }] };
  await putRecord(store, record);
  return record;
}
