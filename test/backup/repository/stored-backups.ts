// Builds policy backups for tests.

import { createCipheriv, createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { generateIdentity, identityToRecipient } from "age-encryption";
import type { BackupFile, BackupRecord } from "../../../src/backup/backup";
import type { ObjectStore } from "../../../src/backup/object-store";
import type { PolicyRecord } from "../../../src/backup/policy-record";
import { putBackupFile, putRecord } from "../../../src/backup/repository";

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

const salt = Buffer.alloc(16, 1);
const derive = (passphrase: string, saltBytes: number, bytes: number) =>
  pbkdf2Sync(passphrase, salt.subarray(0, saltBytes), 600_000, bytes, "sha256");
const sha256Of = (data: Buffer) => createHash("sha256").update(data).digest("hex");

/** Encrypts as `openssl enc -aes-256-cbc -pbkdf2` does. `secret` is the key, followed by the IV. */
function encrypted(data: Buffer, secret: Buffer): Buffer {
  const cipher = createCipheriv("aes-256-cbc", secret.subarray(0, 32), secret.subarray(32));
  return Buffer.concat([Buffer.from("Salted__"), salt.subarray(0, 8), cipher.update(data), cipher.final()]);
}

/** Stores a backup in the format of a backup stack, and returns its directory. test/compat has backups that the releases wrote. */
export async function storeStackBackup(
  directory: string,
  time: string | number,
  content: StackContent,
): Promise<string> {
  const { snapshot = Buffer.from("snapshot"), archives = {}, passphrase, fields } = content;
  const { id, takenAt, clusterId, revision } = recordAt(time);
  const folder = join(directory, id);
  mkdirSync(folder, { recursive: true });
  const secret = passphrase === undefined ? undefined : derive(passphrase, 8, 48);
  const write = (plain: string, data: Buffer, role: BackupFile["role"], node: string): BackupFile => {
    const name = secret === undefined ? plain : `${plain}.enc`;
    const stored = secret === undefined ? data : encrypted(data, secret);
    writeFileSync(join(folder, name), stored);
    return { name, role, node, sha256: sha256Of(stored), dataSha256: sha256Of(data), bytes: data.length };
  };
  const files = [
    write("snapshot.db", snapshot, "snapshot", "cp-0"),
    ...Object.entries(archives).map(([node, data]) => write(`pki-${node}.tar.gz`, data, "pki", node)),
  ];
  const isEncrypted = passphrase !== undefined;
  const record = { version: 1, takenAt, clusterId, revision, isEncrypted, files, missingNodes: [], ...fields };
  const text = JSON.stringify(record);
  writeFileSync(join(folder, "backup.json"), text);
  if (passphrase !== undefined) {
    const hmac = createHmac("sha256", derive(passphrase, 16, 32)).update(text);
    writeFileSync(join(folder, "backup.json.seal"), `v1 ${salt.toString("hex")} ${hmac.digest("hex")}\n`);
  }
  return folder;
}
