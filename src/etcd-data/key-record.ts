// Reads and writes the records of etcd's "key" bucket. A record's key is a revision, and its value is an mvccpb.KeyValue.
// Source: etcd server/storage/mvcc/revision.go and api/mvccpb/kv.proto.
// A database has millions of records, so the fields are read in place, and not with `listFields`.

import { encodeVarint, varintBigInt, varintEnd, varintNumber } from "../core/protobuf";
import { leafSpan, type Page } from "./bolt/page";
import type { KeyEvent, KeyValue } from "./key-space";

const revisionBytes = 17;
const separator = "_".charCodeAt(0);
const tombstoneMark = "t".charCodeAt(0);
/** The protobuf tag of each field: its number and wire type. */
const tags = { key: 0x0a, createRevision: 0x10, modRevision: 0x18, version: 0x20, value: 0x2a, lease: 0x30 };

/** A parsed record. The key and value are ranges of `bytes`. */
export interface KeyRecord {
  readonly revision: number;
  /** The position of the write within its transaction. */
  readonly sub: number;
  /** A marker has no key and only raises the revision. `snapshot restore --bump-revision` writes one. */
  readonly kind: "put" | "delete" | "marker";
  readonly bytes: Buffer;
  keyStart: number;
  keyEnd: number;
  valueStart: number;
  valueEnd: number;
  createRevision: number;
  modRevision: number;
  version: number;
  lease: bigint;
}

/** Parses the main part of a revision in `bytes[start, end)`. Returns undefined if the bytes are not a revision. */
export function parseRevision(bytes: Buffer, start = 0, end = bytes.length): number | undefined {
  const isTombstone = end - start === revisionBytes + 1 && bytes[end - 1] === tombstoneMark;
  if ((end - start !== revisionBytes && !isTombstone) || bytes[start + 8] !== separator) return undefined;
  const revision = readNumber(bytes, start);
  return Number.isSafeInteger(revision) ? revision : undefined;
}

export function encodeRevision(revision: number, sub = 0, isTombstone = false): Buffer {
  const bytes = Buffer.allocUnsafe(revisionBytes + (isTombstone ? 1 : 0)).fill(tombstoneMark);
  bytes.writeBigUInt64BE(BigInt(revision), 0);
  bytes[8] = separator;
  bytes.writeBigUInt64BE(BigInt(sub), 9);
  return bytes;
}

function readNumber(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);
}

/** Parses an element of a leaf page. Returns undefined if it is not a valid record of the "key" bucket. */
export function recordAt(page: Page, index: number): KeyRecord | undefined {
  const { keyStart, valueStart, end } = leafSpan(page, index);
  return parseRecord(page.bytes, keyStart, valueStart, end);
}

/** Parses the revision in `bytes[start, valueStart)` and the KeyValue in `bytes[valueStart, end)`. */
function parseRecord(bytes: Buffer, start: number, valueStart: number, end: number): KeyRecord | undefined {
  const revision = parseRevision(bytes, start, valueStart);
  if (revision === undefined) return undefined;
  const writeKind = valueStart - start === revisionBytes ? "put" : "delete";
  const record: KeyRecord = {
    revision,
    sub: readNumber(bytes, start + 9),
    kind: valueStart === end ? "marker" : writeKind,
    bytes,
    keyStart: 0,
    keyEnd: 0,
    valueStart: 0,
    valueEnd: 0,
    createRevision: 0,
    modRevision: 0,
    version: 0,
    lease: 0n,
  };
  if (record.kind === "marker") return record;
  if (!readFields(record, valueStart, end) || record.keyStart === record.keyEnd) return undefined;
  return record.kind === "delete" || record.modRevision === revision ? record : undefined;
}

/** Fills the record's fields. Returns false if the bytes are not a KeyValue. */
function readFields(record: KeyRecord, start: number, end: number): boolean {
  const { bytes } = record;
  let at = start;
  while (at < end) {
    const tag = bytes[at];
    const numberStart = at + 1;
    const numberEnd = varintEnd(bytes, numberStart, end);
    if (numberEnd === undefined) return false;
    at = numberEnd;
    const number = varintNumber(bytes, numberStart, at);
    if (tag === tags.lease) record.lease = BigInt.asIntN(64, varintBigInt(bytes, numberStart, at));
    else if (number > Number.MAX_SAFE_INTEGER) return false;
    else if (tag === tags.createRevision) record.createRevision = number;
    else if (tag === tags.modRevision) record.modRevision = number;
    else if (tag === tags.version) record.version = number;
    else if (tag === tags.key) {
      record.keyStart = at;
      at += number;
      record.keyEnd = at;
    } else if (tag === tags.value) {
      record.valueStart = at;
      at += number;
      record.valueEnd = at;
    } else return false;
  }
  return at === end;
}

/** Returns the key and value of a put. The value shares the record's memory. */
export function entryOf(record: KeyRecord): KeyValue {
  const { bytes, createRevision, modRevision, version, lease } = record;
  const key = bytes.toString("latin1", record.keyStart, record.keyEnd);
  const value = bytes.subarray(record.valueStart, record.valueEnd);
  return { key, createRevision, modRevision, version, lease, value };
}

/** Returns undefined for a marker. */
export function eventOf(record: KeyRecord): KeyEvent | undefined {
  const { kind, revision, bytes, keyStart, keyEnd } = record;
  if (kind === "marker") return undefined;
  if (kind === "put") return { kind, revision, entry: entryOf(record) };
  return { kind, revision, key: bytes.toString("latin1", keyStart, keyEnd) };
}

/** Encodes an mvccpb.KeyValue exactly as etcd does. */
export function encodeKeyValue({ key, createRevision, modRevision, version, value, lease }: KeyValue): Buffer {
  const head = [
    ...varintField(tags.createRevision, createRevision),
    ...varintField(tags.modRevision, modRevision),
    ...varintField(tags.version, version),
    ...varintField(tags.value, value.length),
  ];
  return Buffer.concat([
    Buffer.from(varintField(tags.key, key.length)),
    Buffer.from(key, "latin1"),
    Buffer.from(head),
    value,
    Buffer.from(varintField(tags.lease, lease)),
  ]);
}

/** Encodes a tag and an int64. Protobuf leaves out a field whose value is zero. */
export function varintField(tag: number, value: number | bigint): readonly number[] {
  return value === 0 || value === 0n ? [] : [tag, ...encodeVarint(value)];
}
