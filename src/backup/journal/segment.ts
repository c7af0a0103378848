// Writes and reads journal segments. A segment has three parts: a line with the SHA-256 of the rest, a line with the header, and the
// writes as JSON lines, compressed and encrypted like a backup. `tail -n +3 SEGMENT | age --decrypt -i KEY | gunzip` prints the writes.

import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { z } from "zod";
import { parsedJson } from "../../core/json";
import type { KeyEvent } from "../../etcd-data/key-space";
import { journalTime, type SegmentHeader, segmentHeaderSchema } from "../journal-format";
import type { ObjectStore } from "../object-store";
import { damagedFileError } from "../repository/age";
import { seal, unseal } from "../repository/envelope";
import type { JournalEntry, Segment } from "./recorder";

const journalPrefix = "journal/";
/** Limits the memory that a foreign file can take. A segment is far smaller, unless a single transaction is huge. */
const segmentBytesMax = 256 * 1024 * 1024;
const checksumLineBytes = 65;

/** The name depends only on the number, so that two writers collide on it. */
export function segmentKey(sequence: number): string {
  return `${journalPrefix}${String(sequence).padStart(12, "0")}.segment`;
}

/** Returns the numbers of the stored segments in ascending order. */
export async function listSequences(store: ObjectStore): Promise<readonly number[]> {
  const keys = (await store.list(journalPrefix)).map(({ key }) => key);
  return keys
    .filter((key) => /^journal\/\d{12}\.segment$/.test(key))
    .map((key) => Number.parseInt(key.slice(journalPrefix.length), 10));
}

const positive = z.number().int().min(1);
const writeSchema = z.object({ at: journalTime, revision: positive, key: z.string() });
const lineSchema = z.discriminatedUnion("kind", [
  writeSchema.extend({ kind: z.literal("delete") }),
  writeSchema.extend({
    kind: z.literal("put"),
    createRevision: positive,
    version: positive,
    lease: z.string().regex(/^-?[0-9]{1,19}$/),
    leaseSeconds: positive.optional(),
    value: z.string(),
  }),
]);

function lineOf({ atMs: at, event, leaseSeconds }: JournalEntry): z.infer<typeof lineSchema> {
  const { kind, revision } = event;
  if (kind === "delete") return { at, revision, kind, key: event.key };
  const { key, createRevision, version, lease, value } = event.entry;
  const content = { lease: String(lease), leaseSeconds, value: value.toString("base64") };
  return { at, revision, kind, key, createRevision, version, ...content };
}

function eventOf(line: z.infer<typeof lineSchema>): KeyEvent {
  const { kind, revision, key } = line;
  if (kind === "delete") return { kind, revision, key };
  const { createRevision, version } = line;
  const value = Buffer.from(line.value, "base64");
  return {
    kind,
    revision,
    entry: { key, createRevision, modRevision: revision, version, lease: BigInt(line.lease), value },
  };
}

function checksumLine(bytes: Buffer): Buffer {
  return Buffer.from(`${createHash("sha256").update(bytes).digest("hex")}\n`);
}

export async function encodeSegment({ header, entries }: Segment, recipients: readonly string[]): Promise<Buffer> {
  const lines = Buffer.from(entries.map((entry) => `${JSON.stringify(lineOf(entry))}\n`).join(""));
  const body = entries.length === 0 ? lines : await buffer(seal(Readable.from([lines]), recipients));
  const rest = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), body]);
  return Buffer.concat([checksumLine(rest), rest]);
}

/** A segment whose checksum is right. Its writes are still encrypted. */
export interface StoredSegment {
  readonly header: SegmentHeader;
  readonly body: Buffer;
}

/** Returns undefined if the stream is too long. */
async function readAll(data: AsyncIterable<Buffer>): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of data) {
    bytes += chunk.length;
    if (bytes > segmentBytesMax) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function parseSegment(bytes: Buffer | undefined, sequence: number): StoredSegment | undefined {
  if (bytes === undefined) return undefined;
  const rest = bytes.subarray(checksumLineBytes);
  if (!checksumLine(rest).equals(bytes.subarray(0, checksumLineBytes))) return undefined;
  const end = rest.indexOf("\n");
  const header = segmentHeaderSchema.safeParse(parsedJson(rest.subarray(0, end).toString())).data;
  if (end < 0 || header?.sequence !== sequence) return undefined;
  const isOrdered = header.chain.firstSequence <= header.span.firstSequence && header.span.firstSequence <= sequence;
  return isOrdered && header.afterRevision <= header.revision ? { header, body: rest.subarray(end + 1) } : undefined;
}

/** Needs no key. If a locked segment was overwritten, returns the intact version. */
export async function readSegment(
  store: ObjectStore,
  sequence: number,
): Promise<StoredSegment | "missing" | "damaged"> {
  const key = segmentKey(sequence);
  const data = await store.get(key);
  if (data === undefined) return "missing";
  const current = parseSegment(await readAll(data), sequence);
  if (current !== undefined) return current;
  for await (const older of store.olderVersions?.(key) ?? []) {
    const segment = parseSegment(await readAll(older), sequence);
    if (segment !== undefined) return segment;
  }
  return "damaged";
}

/** Returns undefined if the segment is missing or damaged. */
export async function readHeader(store: ObjectStore, sequence: number): Promise<SegmentHeader | undefined> {
  const segment = await readSegment(store, sequence);
  return typeof segment === "string" ? undefined : segment.header;
}

/** @throws RecoveryError for a wrong key, or unless the segment has exactly the revisions that its header names. */
export async function openSegment({ header, body }: StoredSegment, identities: readonly string[]): Promise<Segment> {
  const key = segmentKey(header.sequence);
  const plain =
    body.length === 0 ? body : await readAll(unseal(Readable.from([body]), key, identities, header.isEncrypted));
  if (plain === undefined) throw damagedFileError(key, "it is too large");
  const entries: JournalEntry[] = [];
  let revision = header.afterRevision;
  for (let start = 0; start < plain.length;) {
    const end = plain.indexOf("\n", start);
    const line = end < 0 ? undefined : lineSchema.safeParse(parsedJson(plain.subarray(start, end).toString())).data;
    if (line === undefined) throw damagedFileError(key, `write ${entries.length + 1} is invalid`);
    const isSameRevision = entries.length > 0 && line.revision === revision;
    // guard: replay-segment-with-missing-revision
    if (!isSameRevision && line.revision !== revision + 1) break;
    revision = line.revision;
    entries.push({
      atMs: line.at,
      event: eventOf(line),
      leaseSeconds: line.kind === "put" ? line.leaseSeconds : undefined,
    });
    start = end + 1;
    if (start === plain.length && revision === header.revision) return { header, entries };
  }
  if (plain.length === 0 && revision === header.revision) return { header, entries };
  throw damagedFileError(key, `it does not hold revisions ${header.afterRevision + 1} to ${header.revision}`);
}
