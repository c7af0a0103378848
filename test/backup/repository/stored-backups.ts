// Builds policy backups for tests.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { localFiles } from "../../../src/adapters/local-files";
import type { BackupFile, BackupRecord } from "../../../src/backup/backup";
import type { ObjectStore } from "../../../src/backup/object-store";
import type { PolicyRecord } from "../../../src/backup/policy-record";
import { putBackupFile, putRecord } from "../../../src/backup/repository";
import { localBackupStore } from "../../../src/backup/repository/local-backup-store";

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

interface StackContent {
  readonly snapshot?: Buffer;
  /** Node -> its tar.gz. */
  readonly archives?: Readonly<Record<string, Buffer>>;
  readonly passphrase?: string;
  readonly fields?: Partial<BackupRecord>;
}

/** Stores a backup in the backup stack's format, and returns its directory. */
export async function storeStackBackup(
  directory: string,
  time: string | number,
  content: StackContent,
): Promise<string> {
  const { snapshot = Buffer.from("snapshot"), archives = {}, passphrase, fields } = content;
  const draft = await localBackupStore(directory).begin();
  const write = async (plain: string, data: Buffer, role: BackupFile["role"], node: string): Promise<BackupFile> => {
    const name = passphrase === undefined ? plain : `${plain}.enc`;
    const written = await localFiles.write(
      { path: draft.pathOf(name), passphrase },
      (sink) => pipeline([data], sink),
      () => true,
    );
    if (written.kind !== "kept") throw new Error(`could not write ${name}`);
    return { name, role, node, sha256: written.sums.fileSha256, dataSha256: written.sums.sha256, bytes: data.length };
  };
  const files = [await write("snapshot.db", snapshot, "snapshot", "cp-0")];
  for (const [node, data] of Object.entries(archives)) files.push(await write(`pki-${node}.tar.gz`, data, "pki", node));
  const { takenAt, clusterId, revision } = recordAt(time);
  const isEncrypted = passphrase !== undefined;
  return draft.store(
    { version: 1, takenAt, clusterId, revision, isEncrypted, files, missingNodes: [], ...fields },
    passphrase,
  );
}
