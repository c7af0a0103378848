// Splits one file of a write-ahead log into records and verifies their checksums. Unlike etcd, it continues after damage.
// Source: etcd server/storage/wal/{encoder,decoder}.go, walpb/record.proto.

import { readFields } from "../../core/protobuf";
import { crc32c } from "./crc32c";

export const recordTypes = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;

export type SegmentItem =
  | { readonly kind: "record"; readonly type: number; readonly data: Buffer; readonly dataOffset: number }
  /** `isAtEnd` is true if no valid record follows in this file. */
  | { readonly kind: "damage"; readonly offset: number; readonly bytes: number; readonly isAtEnd: boolean };

interface Frame {
  readonly type: number;
  /** The checksum of all data in the log, up to and including this record. */
  readonly crc: number;
  readonly data: Buffer;
  readonly end: number;
}

/** The size of a frame's length field. Frames also start at multiples of it. */
const wordBytes = 8;
const noData = Buffer.alloc(0);

/**
 * Yields the verified records and the damaged ranges of a file, in order. Returns the checksum that the next file must start with,
 * or undefined if the end of this file is damaged.
 */
export function* readSegment(bytes: Buffer): Generator<SegmentItem, number | undefined> {
  const used = usedBytes(bytes);
  let crc: number | undefined;
  let damageStart: number | undefined;
  let offset = 0;
  while (offset < used) {
    const frame = frameAt(bytes, offset);
    if (frame !== undefined && isVerified(frame, offset, crc)) {
      if (damageStart !== undefined)
        yield { kind: "damage", offset: damageStart, bytes: offset - damageStart, isAtEnd: false };
      damageStart = undefined;
      const dataOffset = frame.data.byteOffset - bytes.byteOffset;
      yield { kind: "record", type: frame.type, data: frame.data, dataOffset };
      crc = frame.crc;
      offset = frame.end;
      continue;
    }
    damageStart ??= offset;
    // This record cannot be verified, but the checksum stored in it can still verify the next one.
    const next = frame && frameAt(bytes, frame.end);
    const resumes = frame !== undefined && next !== undefined && isVerified(next, frame.end, frame.crc);
    crc = resumes ? frame.crc : undefined;
    offset = resumes ? frame.end : offset + wordBytes;
  }
  if (damageStart === undefined) return crc;
  yield { kind: "damage", offset: damageStart, bytes: used - damageStart, isAtEnd: true };
  return undefined;
}

/** Returns the checksum that a file continues from, if its first record is intact. */
export function firstChecksum(bytes: Buffer): number | undefined {
  const frame = frameAt(bytes, 0);
  return frame?.type === recordTypes.crc ? frame.crc : undefined;
}

function isVerified(frame: Frame, offset: number, previous: number | undefined): boolean {
  if (frame.type === recordTypes.crc) return offset === 0;
  return previous !== undefined && frame.data.length > 0 && crc32c(previous, frame.data) === frame.crc;
}

/** Returns the length without the zeros that etcd preallocates. */
function usedBytes(bytes: Buffer): number {
  const zeros = Buffer.alloc(4096);
  let end = bytes.length;
  while (end >= zeros.length && zeros.compare(bytes, end - zeros.length, end) === 0) end -= zeros.length;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return end;
}

function frameAt(bytes: Buffer, offset: number): Frame | undefined {
  const start = offset + wordBytes;
  if (start > bytes.length) return undefined;
  const length = bytes.readUInt32LE(offset);
  const padding = (wordBytes - (length % wordBytes)) % wordBytes;
  // The highest byte has the amount of padding. No record needs more than 32 bits for its length.
  const upperHalf = padding === 0 ? 0 : (0x80 + padding) * 2 ** 24;
  if (length === 0 || bytes.readUInt32LE(offset + 4) !== upperHalf || start + length > bytes.length) return undefined;
  const fields = readFields(bytes.subarray(start, start + length));
  const type = fields?.get(1);
  const crc = fields?.get(2) ?? 0n;
  const data = fields?.get(3) ?? noData;
  if (typeof type !== "bigint" || type < 1n || type > 5n || typeof crc !== "bigint" || typeof data === "bigint")
    return undefined;
  return { type: Number(type), crc: Number(crc), data, end: start + length + padding };
}
