// Writes, lists, reads and checks the backups in a store. A backup is the directory snapshots/<id>/, and exists once it has a record.

import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { rm } from "node:fs/promises";
import { pipeline as pipe, type Readable, Transform } from "node:stream";
import { finished, pipeline } from "node:stream/promises";
import pLimit from "p-limit";
import { advice, quorate } from "../../core/advice";
import { inputError, isRecoveryError, lockedError } from "../../core/errors";
import { oneLine } from "../../core/printable";
import type { ObjectStore, StoredObject } from "../object-store";
import { isFromFuture } from "../plan/backup";
import {
  isComplete,
  type PolicyFile,
  type PolicyRecord,
  policyRecordSchema,
  policyRecordVersion,
} from "../policy-record";
import { damagedFileError, keyError, recipientOf } from "./age";
import { seal, sealedName, unseal } from "./envelope";

export const recordName = "backup.json";
const backupsPrefix = "snapshots/";
const recordBytesMax = 4 * 1024 * 1024;
const concurrentReads = 8;

/** Returns the key of a file of a backup. */
export function backupKey(id: string, name: string): string {
  return `${backupsPrefix}${id}/${name}`;
}

export interface PolicyBackups {
  /** Newest first. */
  readonly records: readonly PolicyRecord[];
  /** The backups whose record is damaged or has an unknown format. */
  readonly unreadable: readonly { readonly id: string; readonly reason: string }[];
  /** All objects under snapshots/, including those of unfinished backups. */
  readonly objects: readonly StoredObject[];
}

/** Yields the current version of an object, then the versions that it replaced. Object lock does not prevent overwriting. */
async function* versionsOf(store: ObjectStore, key: string): AsyncIterable<Readable> {
  const current = await store.get(key);
  if (current === undefined) return;
  yield current;
  yield* store.olderVersions?.(key) ?? [];
}

/** Returns the record, or the reason why it cannot be used. */
async function parseRecord(data: Readable, id: string): Promise<PolicyRecord | string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of data as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > recordBytesMax) return `${recordName} is too large`;
    chunks.push(chunk);
  }
  let json: { readonly version?: unknown } | null;
  try {
    json = JSON.parse(Buffer.concat(chunks).toString());
  } catch {
    return `${recordName} is not valid JSON`;
  }
  if (typeof json?.version === "number" && json.version > policyRecordVersion)
    return `${recordName} was written by a newer version of Quorate`;
  const { data: record, error } = policyRecordSchema.safeParse(json);
  if (record === undefined) return `${recordName} has an invalid ${error.issues[0]?.path.join(".") || "format"}`;
  return record.id === id ? record : `${recordName} belongs to backup ${record.id}`;
}

/** Returns the record, the reason why it cannot be used, or undefined if it was pruned in the meantime. */
async function readRecord(store: ObjectStore, id: string): Promise<PolicyRecord | string | undefined> {
  let reason: string | undefined;
  for await (const data of versionsOf(store, backupKey(id, recordName))) {
    const record = await parseRecord(data, id);
    if (typeof record !== "string") return record;
    reason ??= record;
  }
  return reason;
}

/** Returns the names of the directories that have a record, in the order of the listing. */
function recordedIds(objects: readonly StoredObject[]): readonly string[] {
  return objects
    .map(({ key }) => key.split("/"))
    .filter((segments) => segments.length === 3 && segments[2] === recordName)
    .map(([, id = ""]) => id);
}

/** Returns the names of the directories that have no record. */
export function unrecordedIds(objects: readonly StoredObject[]): readonly string[] {
  const recorded = new Set(recordedIds(objects));
  return [...new Set(objects.map(({ key }) => key.split("/")[1] ?? ""))].filter((id) => !recorded.has(id));
}

export async function listPolicyBackups(store: ObjectStore): Promise<PolicyBackups> {
  const objects = await store.list(backupsPrefix);
  const ids = recordedIds(objects).toReversed();
  const limit = pLimit(concurrentReads);
  const read = await Promise.all(ids.map((id) => limit(async () => ({ id, record: await readRecord(store, id) }))));
  const records: PolicyRecord[] = [];
  const unreadable: { id: string; reason: string }[] = [];
  for (const { id, record } of read) {
    if (typeof record === "string") unreadable.push({ id: oneLine(id), reason: record });
    else if (record !== undefined) records.push(record);
  }
  return { records: records.sort((a, b) => Date.parse(b.takenAt) - Date.parse(a.takenAt)), unreadable, objects };
}

/** Returns the newest complete backup that is not dated in the future and has all its files. Reads as few records as possible. */
export async function newestUsableBackup(store: ObjectStore, nowMs: number): Promise<PolicyRecord | undefined> {
  const objects = await store.list(backupsPrefix);
  for (const id of recordedIds(objects).toReversed()) {
    const record = await readRecord(store, id);
    if (typeof record !== "object" || isFromFuture({ record }, nowMs)) continue;
    if (isComplete(record) && filesNotListed(record, objects).length === 0) return record;
  }
  return undefined;
}

/** Counts and hashes the data of a stream while it is read from `output`. */
function measured(source: Readable) {
  const hash = createHash("sha256");
  let bytes = 0;
  const output = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      hash.update(chunk);
      bytes += chunk.length;
      done(undefined, chunk);
    },
  });
  pipe(source, output, () => undefined);
  return { output, bytes: () => bytes, sha256: () => hash.copy().digest("hex") };
}

async function putNew(store: ObjectStore, id: string, name: string, data: Readable | Buffer): Promise<void> {
  if ((await store.put(backupKey(id, name), data, { onlyIfAbsent: true })) === "stored") return;
  // guard: overwrite-stored-backup
  throw lockedError(`another run has already stored ${name} of backup ${id} in ${store.location}`, {
    hint: advice`wait for that run to finish, then check its backup with ${quorate("backup", "list")}`,
  });
}

/** Compresses, encrypts and stores a file. `name` has no .gz or .age; the returned name has. Never overwrites. */
export async function putBackupFile(
  store: ObjectStore,
  id: string,
  name: string,
  plain: Readable,
  recipients: readonly string[],
): Promise<Omit<PolicyFile, "role" | "node" | "paths">> {
  const content = measured(plain);
  const stored = measured(seal(content.output, recipients));
  const storedName = sealedName(name, recipients);
  await putNew(store, id, storedName, stored.output);
  return {
    name: storedName,
    sha256: stored.sha256(),
    storedBytes: stored.bytes(),
    dataSha256: content.sha256(),
    bytes: content.bytes(),
  };
}

/** Makes a backup visible. Call it after all files are stored. Never overwrites. */
export async function putRecord(store: ObjectStore, record: PolicyRecord): Promise<void> {
  const json = JSON.stringify(policyRecordSchema.parse(record), undefined, 2);
  await putNew(store, record.id, recordName, Buffer.from(`${json}\n`));
}

function storedMismatch(file: PolicyFile, stored: ReturnType<typeof measured>): string | undefined {
  if (stored.bytes() !== file.storedBytes) return `it has ${stored.bytes()} bytes instead of ${file.storedBytes}`;
  return stored.sha256() === file.sha256 ? undefined : `its SHA-256 differs from the one in ${recordName}`;
}

async function fetchVersion(data: Readable, file: PolicyFile, key: string, keys: readonly string[], path: string) {
  const stored = measured(data);
  const content = measured(unseal(stored.output, key, keys));
  const wrongContent = () => damagedFileError(key, `its content differs from the one in ${recordName}`);
  await rm(path, { force: true });
  await pipeline(
    content.output,
    async function* (chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        // Stop early, so that a foreign file cannot fill the disk.
        if (content.bytes() > file.bytes) throw wrongContent();
        yield chunk;
      }
    },
    createWriteStream(path, { flags: "wx", mode: 0o600, highWaterMark: 1024 * 1024 }),
  );
  const mismatch = storedMismatch(file, stored);
  // guard: fetch-changed-backup-file
  if (mismatch !== undefined) throw damagedFileError(key, mismatch);
  // guard: fetch-wrong-backup-content
  if (content.sha256() !== file.dataSha256) throw wrongContent();
}

/** @throws RecoveryError if the backup is encrypted and none of the private keys opens it. */
export async function requireKeyFor({ id, recipients }: PolicyRecord, identities: readonly string[]): Promise<void> {
  if (recipients.length === 0) return;
  const given = await Promise.all(identities.map(recipientOf));
  if (!recipients.some((recipient) => given.includes(recipient)))
    throw keyError(`backup ${id}`, identities, recipients);
}

/** Writes the plain content of a backup's file to `intoPath`, with mode 0600, and checks both checksums. Leaves no file if it fails. */
export async function fetchBackupFile(
  store: ObjectStore,
  record: PolicyRecord,
  file: PolicyFile,
  identities: readonly string[],
  intoPath: string,
): Promise<void> {
  const key = backupKey(record.id, file.name);
  await requireKeyFor(record, identities);
  let firstError: unknown;
  for await (const data of versionsOf(store, key)) {
    try {
      return await fetchVersion(data, file, key, identities, intoPath);
    } catch (error) {
      data.destroy();
      await rm(intoPath, { force: true });
      if (!isRecoveryError(error) || error.code !== "input") throw error;
      firstError ??= error;
    }
  }
  throw (
    firstError ??
    inputError(`${key} is missing from ${store.location}`, {
      hint: advice`choose another backup from ${quorate("backup", "list")}`,
    })
  );
}

async function damageOf(store: ObjectStore, key: string, file: PolicyFile): Promise<string | undefined> {
  let first: string | undefined;
  for await (const data of versionsOf(store, key)) {
    const stored = measured(data);
    await finished(stored.output.resume());
    const mismatch = storedMismatch(file, stored);
    if (mismatch === undefined) return undefined;
    first ??= `${file.name} is damaged: ${mismatch}`;
  }
  return first ?? `${file.name} is missing`;
}

/** Reads every file of a backup and returns one sentence for each that is missing or damaged. Needs no key. */
export async function findStoredDamage(store: ObjectStore, record: PolicyRecord): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const file of record.files) {
    const damage = await damageOf(store, backupKey(record.id, file.name), file);
    if (damage !== undefined) problems.push(damage);
  }
  return problems;
}

/** Returns the names of a backup's files that a listing lacks, or shows with another size. */
export function filesNotListed(record: PolicyRecord, objects: readonly StoredObject[]): readonly string[] {
  const isListed = ({ name, storedBytes }: PolicyFile) => {
    const wanted = backupKey(record.id, name);
    return objects.some(({ key, bytes }) => key === wanted && bytes === storedBytes);
  };
  return record.files.filter((file) => !isListed(file)).map(({ name }) => name);
}
