// Reads and updates the small buckets of an etcd database: the applied index, compactions, alarms and members.
// Source: etcd server/storage/schema/{cindex,lease,alarm,auth}.go.

import { integerIn } from "../../core/protobuf";
import type { Pair } from "../bolt/page";
import { parseRevision } from "../key-record";
import { type LeaseTimes, withLeases } from "../leases";
import { compactionKeys, memberIn } from "../snapshot";
import { alarmName } from "../wal/replay";

export type Buckets = ReadonlyMap<string, readonly Pair[]>;

const indexKey = "consistent_index";

function valueIn(buckets: Buckets, bucket: string, name: string): Buffer | undefined {
  return buckets.get(bucket)?.find(({ key }) => key.toString("latin1") === name)?.value;
}

/** Checks a record that etcd or Quorate parses when it opens a snapshot. A damaged one would make the salvaged snapshot unusable. */
export function isValidRecord(bucket: string, pair: Pair): boolean {
  const key = pair.key.toString("latin1");
  const isMemberId = /^[0-9a-f]{1,16}$/.test(key);
  if (bucket === "members") return isMemberId && memberIn(pair) !== undefined;
  if (bucket === "members_removed") return isMemberId;
  const isVersion =
    (bucket === "cluster" && key === "clusterVersion") || (bucket === "meta" && key === "storageVersion");
  return !isVersion || /^\d+\.\d+\.\d+$/.test(pair.value.toString("latin1"));
}

/** Returns the raft index of the last entry that the database contains. */
export function appliedIndexIn(buckets: Buckets): number | undefined {
  const value = valueIn(buckets, "meta", indexKey);
  const index = value?.length === 8 ? Number(value.readBigUInt64BE()) : undefined;
  return Number.isSafeInteger(index) ? index : undefined;
}

/** Returns the revision of the last compaction, finished or not. Undefined if it is unreadable. */
export function compactionIn(buckets: Buckets): number | undefined {
  const [finished, scheduled] = compactionKeys.map((name) => {
    const value = valueIn(buckets, "meta", name);
    return value === undefined ? 0 : parseRevision(value);
  });
  if (!buckets.has("meta") || finished === undefined || scheduled === undefined) return undefined;
  return Math.max(finished, scheduled);
}

export function alarmsIn(buckets: Buckets): readonly string[] {
  return (buckets.get("alarm") ?? []).map(({ key }) => alarmName(Number(integerIn(key, 2)), integerIn(key, 1)));
}

/** Returns the member IDs in hex. */
export function memberIdsIn(buckets: Buckets): readonly string[] {
  return (buckets.get("members") ?? []).map(({ key }) => key.toString("latin1"));
}

export function isAuthEnabledIn(buckets: Buckets): boolean {
  return valueIn(buckets, "auth", "authEnabled")?.[0] === 1;
}

/** Returns the buckets for the new snapshot. `index` is the last raft entry that the salvage has read, so a restore can tell a later log. */
export function salvagedBuckets(buckets: Buckets, leases: LeaseTimes, index: number): Buckets {
  const meta = (buckets.get("meta") ?? []).filter(({ key }) => key.toString("latin1") !== indexKey);
  const value = Buffer.alloc(8);
  value.writeBigUInt64BE(BigInt(index));
  return withLeases(new Map([...buckets, ["meta", [{ key: Buffer.from(indexKey), value }, ...meta]]]), leases);
}
