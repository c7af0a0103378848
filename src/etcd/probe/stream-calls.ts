// The streaming calls of etcd's gRPC API, Snapshot and Watch: their requests, and how to read their responses.
// Source: etcd api/etcdserverpb/rpc.proto and api/mvccpb/kv.proto (the field numbers are the same in 3.4 to 3.7).

import { z } from "zod";
import { listFields, readFields, writeMessage } from "../../core/protobuf";
import type { WatchEvent } from "../connection";
import { type ApiCall, readCall } from "./api-calls";

/** A linearizable read, for the revision in its header. */
export const revisionCall: ApiCall<number> = {
  ...readCall,
  schema: z.object({ header: z.object({ revision: z.bigint() }) }).transform(({ header }) => Number(header.revision)),
};

/** Asks for the time that a lease was granted for. etcd leaves that field out for a lease that no longer exists. */
export function leaseCall(lease: bigint): ApiCall<number | undefined> {
  return {
    method: "Lease/LeaseTimeToLive",
    request: writeMessage({ 1: lease }),
    response: { 4: ["grantedTTL", "int64"] },
    schema: z
      .object({ grantedTTL: z.bigint().default(0n) })
      .transform(({ grantedTTL }) => (grantedTTL > 0n ? Number(grantedTTL) : undefined)),
  };
}

const empty = Buffer.alloc(0);

/** Returns the snapshot bytes in a SnapshotResponse, or undefined if it is invalid. */
export function readSnapshotResponse(message: Buffer): Buffer | undefined {
  const fields = readFields(message);
  const blob = fields && (fields.get(3) ?? empty);
  return Buffer.isBuffer(blob) ? blob : undefined;
}

/** Requests all keys. With `fragment` (field 8), etcd splits a large response instead of sending one message of any size. */
export function watchRequest(fromRevision: number): Buffer {
  const create = writeMessage({ 1: "\0", 2: "\0", 3: fromRevision, 8: 1 });
  // Field 1, and a length that fits in one byte.
  return Buffer.concat([Buffer.from([0x0a, create.length]), create]);
}

interface WatchResponse {
  readonly events: readonly WatchEvent[];
  /** True if the next response may continue the last revision of this one. */
  readonly isFragment: boolean;
  /** Not 0 if the watch has ended because of a compaction. */
  readonly compactedRevision: number;
  /** Set if etcd has ended the watch. */
  readonly cancelReason: string | undefined;
}

/** Returns undefined if the message is invalid. */
export function readWatchResponse(message: Buffer): WatchResponse | undefined {
  const listed = listFields(message);
  if (listed === undefined) return undefined;
  const fields = new Map(listed);
  const events = listed.filter(([number]) => number === 11).map(([, value]) => readEvent(value));
  const compactedRevision = countOf(fields.get(5));
  if (compactedRevision === undefined || !events.every((event) => event !== undefined)) return undefined;
  return {
    events,
    isFragment: fields.get(7) === 1n,
    compactedRevision,
    cancelReason: fields.get(4) === 1n ? String(fields.get(6) ?? "no reason given") : undefined,
  };
}

function readEvent(message: bigint | Buffer): WatchEvent | undefined {
  const event = Buffer.isBuffer(message) ? readFields(message) : undefined;
  const pair = event?.get(2);
  const fields = Buffer.isBuffer(pair) ? readFields(pair) : undefined;
  if (fields === undefined) return undefined;
  const kind = (["put", "delete"] as const)[countOf(event?.get(1)) ?? -1];
  const key = fields.get(1);
  const value = fields.get(5) ?? empty;
  const lease = fields.get(6) ?? 0n;
  const [createRevision, revision, version] = [2, 3, 4].map((number) => countOf(fields.get(number)));
  if (kind === undefined || !Buffer.isBuffer(key) || !Buffer.isBuffer(value) || typeof lease !== "bigint")
    return undefined;
  if (createRevision === undefined || version === undefined || revision === undefined) return undefined;
  return { kind, revision, key, value, createRevision, version, lease: BigInt.asIntN(64, lease) };
}

function countOf(value: bigint | Buffer = 0n): number | undefined {
  return typeof value === "bigint" && value <= Number.MAX_SAFE_INTEGER ? Number(value) : undefined;
}
