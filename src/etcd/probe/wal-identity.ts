// Reads the member and cluster IDs from the header of a write-ahead log file. This is the only way to identify the data of a
// stopped member. In etcd 3.3 to 3.6, every segment starts with the same metadata record.
// Source: etcd server/storage/wal/{encoder,decoder}.go (frame: little-endian length, record, padding), walpb/record.proto.

import { readFields } from "../../core/protobuf";
import { memberIdOf } from "../member-id";
import type { EtcdDataIdentity } from "../observation";

const metadataType = 1n;
/** Only a checksum record precedes the metadata, so a valid segment has it within the first few records. */
const recordsMax = 4;

/** Parses the member and cluster IDs from the first bytes of a segment. Returns undefined if they are not found. */
export function parseWalHead(base64: string): EtcdDataIdentity | undefined {
  const bytes = Buffer.from(base64, "base64");
  let offset = 0;
  for (let record = 0; record < recordsMax && offset + 8 <= bytes.length; record += 1) {
    const frame = bytes.readBigUInt64LE(offset);
    // The lowest 56 bits are the length; the highest byte says how much padding follows.
    const length = Number(frame & 0x00ff_ffff_ffff_ffffn);
    const padding = frame >> 63n === 1n ? Number((frame >> 56n) & 0x7n) : 0;
    if (length === 0 || offset + 8 + length > bytes.length) return undefined;
    const fields = readFields(bytes.subarray(offset + 8, offset + 8 + length));
    if (fields?.get(1) === metadataType) return readMetadata(fields.get(3));
    offset += 8 + length + padding;
  }
  return undefined;
}

function readMetadata(data: bigint | Buffer | undefined): EtcdDataIdentity | undefined {
  const fields = Buffer.isBuffer(data) ? readFields(data) : undefined;
  const [member, cluster] = [fields?.get(1), fields?.get(2)];
  const memberId = typeof member === "bigint" ? memberIdOf(member) : undefined;
  const clusterId = typeof cluster === "bigint" ? memberIdOf(cluster) : undefined;
  return memberId === undefined || clusterId === undefined ? undefined : { memberId, clusterId };
}
