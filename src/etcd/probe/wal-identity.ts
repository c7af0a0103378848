// Reads the identity of a member's data from the start of a write-ahead log file. This is the only way to identify the data of a
// stopped member. In etcd 3.3 to 3.6, every segment starts with the same metadata record.
// Source: etcd server/storage/wal/{encoder,decoder}.go (frame: little-endian length, record, padding), walpb/record.proto, raftpb/raft.proto.

import { readFields } from "../../core/protobuf";
import { memberIdOf } from "../member-id";
import type { EtcdDataIdentity } from "../observation";

type Fields = ReadonlyMap<number, bigint | Buffer>;

const recordTypes = { metadata: 1n, entry: 2n, state: 3n, checksum: 4n, snapshot: 5n, end: -1n } as const;
/** A request ID has only the lowest 40 bits of the time in milliseconds. They are read as a time from 2015 to 2049. */
const earliestMs = 1_420_070_400_000n;

/** Parses the member and cluster IDs from the first bytes of a segment. Returns undefined if they are not found. */
export function parseWalHead(base64: string): EtcdDataIdentity | undefined {
  const fields = recordsIn(base64).find(({ type }) => type === recordTypes.metadata)?.fields;
  const [member, cluster] = [fields?.get(1), fields?.get(2)];
  const memberId = typeof member === "bigint" ? memberIdOf(member) : undefined;
  const clusterId = typeof cluster === "bigint" ? memberIdOf(cluster) : undefined;
  return memberId === undefined || clusterId === undefined ? undefined : { memberId, clusterId };
}

/**
 * Parses the time at which a cluster started empty from the first bytes of its first segment. The time is in the ID of the first committed
 * request, so it is the same on every member and in every copy. Returns undefined for a log that starts at a snapshot, as after a restore.
 */
export function parseCreationTime(base64: string): number | undefined {
  let requests: { readonly index: bigint; readonly data: Buffer }[] = [];
  for (const { type, fields } of recordsIn(base64)) {
    if (type === recordTypes.snapshot && numberIn(fields, 1) > 0n) return undefined;
    if (type === recordTypes.entry) {
      const index = numberIn(fields, 3);
      const data = requestIn(fields);
      // A new leader may overwrite entries that are not committed.
      requests = requests.filter((request) => request.index < index);
      if (data !== undefined) requests.push({ index, data });
    }
    const [first] = requests;
    if (type === recordTypes.state && first !== undefined && first.index <= numberIn(fields, 3))
      return startTimeIn(readFields(first.data));
  }
  return undefined;
}

/** Checks for a log that starts empty and ends before its first request, as when a member crashes on its first contact with a leader. */
export function isBlankLog(base64: string): boolean {
  const records = recordsIn(base64);
  const isEmpty = ({ type, fields }: WalRecord): boolean => {
    if (type === recordTypes.checksum) return true;
    if (fields === undefined) return false;
    if (type === recordTypes.snapshot) return numberIn(fields, 1) === 0n;
    if (type === recordTypes.entry) return requestIn(fields) === undefined;
    return type === recordTypes.metadata || type === recordTypes.state;
  };
  return records.at(-1)?.type === recordTypes.end && records.slice(0, -1).every(isEmpty);
}

/** Returns undefined for a membership change, and for a new leader's empty entry. */
function requestIn(entry: Fields | undefined): Buffer | undefined {
  const data = entry?.get(4);
  return numberIn(entry, 1) === 0n && Buffer.isBuffer(data) && data.length > 0 ? data : undefined;
}

/** Source: etcd pkg/idutil/id.go. An ID is 2 bytes of the member ID, 5 bytes of the server's start time, and a counter. */
function startTimeIn(request: Fields | undefined): number | undefined {
  // A v3 request has the ID in its header, and a v2 request in its first field.
  const id = numberIn(messageIn(request, 100) ?? request, 1);
  if (id === 0n) return undefined;
  return Number((earliestMs + BigInt.asUintN(40, (id >> 8n) - earliestMs)) / 1000n);
}

interface WalRecord {
  readonly type: bigint;
  readonly fields: Fields | undefined;
}

/** Returns the records up to the first incomplete one. The zeroes after the log's last record are returned as an "end" record. */
function recordsIn(base64: string): readonly WalRecord[] {
  const bytes = Buffer.from(base64, "base64");
  const records: WalRecord[] = [];
  let offset = 0;
  while (offset + 8 <= bytes.length) {
    const frame = bytes.readBigUInt64LE(offset);
    // The lowest 56 bits are the length; the highest byte says how much padding follows.
    const length = Number(frame & 0x00ff_ffff_ffff_ffffn);
    const padding = frame >> 63n === 1n ? Number((frame >> 56n) & 0x7n) : 0;
    if (length === 0) return [...records, { type: recordTypes.end, fields: undefined }];
    if (offset + 8 + length > bytes.length) break;
    const record = readFields(bytes.subarray(offset + 8, offset + 8 + length));
    records.push({ type: numberIn(record, 1), fields: messageIn(record, 3) });
    offset += 8 + length + padding;
  }
  return records;
}

function numberIn(fields: Fields | undefined, number: number): bigint {
  const value = fields?.get(number);
  return typeof value === "bigint" ? value : 0n;
}

function messageIn(fields: Fields | undefined, number: number): Fields | undefined {
  const value = fields?.get(number);
  return Buffer.isBuffer(value) ? readFields(value) : undefined;
}
