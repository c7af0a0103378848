// Reads and writes the "lease" bucket, and chooses a time for a lease whose granted time is unknown.
// Source: etcd server/storage/schema/lease.go.

import { countText } from "../core/count";
import { oneLine } from "../core/printable";
import { integerIn } from "../core/protobuf";
import type { Pair } from "./bolt/page";
import { varintField } from "./key-record";
import type { KeyValue } from "./key-space";

/** Lease ID -> the time that it was granted for, in seconds. */
export type LeaseTimes = ReadonlyMap<bigint, number>;

type Buckets = ReadonlyMap<string, readonly Pair[]>;

const centurySeconds = 100 * 365 * 86_400;
/** Kubernetes sends traffic to an API server for as long as its key exists. A running one writes the key again every 10 seconds. */
const apiServerKey = /\/(master|peerserver)leases\/[^/]+$/;

/** Any guess could delete a key that its owner still needs, so the lease does not expire. Its owner can still revoke it. */
export function secondsOfUnknownLease(key: string): number {
  return apiServerKey.test(key) ? 60 : centurySeconds;
}

/** Returns the warning about the keys that no longer expire, if there are any. */
export function unknownLeaseWarnings(
  entries: Iterable<Pick<KeyValue, "key" | "lease"> | undefined>,
  known: LeaseTimes,
): readonly string[] {
  const keys: string[] = [];
  for (const entry of entries) {
    if (entry === undefined || entry.lease === 0n || known.has(entry.lease)) continue;
    if (secondsOfUnknownLease(entry.key) === centurySeconds) keys.push(entry.key);
  }
  if (keys.length === 0) return [];
  const examples = [...keys.slice(0, 3).map((key) => oneLine(key)), ...(keys.length > 3 ? ["..."] : [])].join(", ");
  return [
    `the lease time of ${countText(keys.length, "key")} is unknown (${examples}); such keys do not expire after a restore, so delete the keys that you no longer need`,
  ];
}

/** Returns a record of the "lease" bucket: a leasepb.Lease with its ID and TTL. */
export function leasePair(id: bigint, ttlSeconds: number): Pair {
  const key = Buffer.alloc(8);
  key.writeBigUInt64BE(BigInt.asUintN(64, id));
  return { key, value: Buffer.from([...varintField(0x08, id), ...varintField(0x10, ttlSeconds)]) };
}

export function leasesIn(buckets: Buckets): LeaseTimes {
  const leases = (buckets.get("lease") ?? []).map(
    ({ value }) => [integerIn(value, 1), Number(integerIn(value, 2))] as const,
  );
  return new Map(leases.filter(([id]) => id !== 0n));
}

/** Returns the buckets with exactly these leases. */
export function withLeases(buckets: Buckets, leases: LeaseTimes): Buckets {
  return new Map([...buckets, ["lease", [...leases].map(([id, seconds]) => leasePair(id, seconds))]]);
}
