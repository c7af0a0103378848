// The sizes of an etcd database: its quota, and the disk space and time that a step needs to read or write all of it.

import { defaultProbeTimeoutSeconds, scaleLimit } from "../core/probe-timeout";
import { answered, type EtcdObservation } from "./observation";

/** The default of --quota-backend-bytes. Source: etcd server/storage/quota.go, DefaultQuotaBytes. */
export const defaultQuotaBytes = 2 * 1024 ** 3;

/** Stands for a quota that is turned off. */
const noQuotaBytes = Number.MAX_SAFE_INTEGER;

/** Reads a value of --quota-backend-bytes. A negative one turns the quota off. Undefined if etcd uses its default, or exits. */
export function parseQuota(value: string | undefined): number | undefined {
  const bytes = Number(value);
  if (!Number.isInteger(bytes) || bytes === 0) return undefined;
  return bytes < 0 ? noQuotaBytes : Math.min(bytes, noQuotaBytes);
}

/** Above this share of the quota, writes are not enabled again: the database would be full again within an hour. */
export const usedShareMax = 0.9;

/** Returns a member's quota. A setting of 0 means the default. */
export function quotaOf(member: EtcdObservation | undefined): number {
  return answered(member?.status)?.dbQuotaBytes || member?.service.quotaBytes || defaultQuotaBytes;
}

export interface QuotaShortfall {
  readonly detail: string;
  /** The smallest quota that the database fits, or the present quota if its size is unknown. */
  readonly leastBytes: number;
  readonly isSizeKnown: boolean;
}

/**
 * Returns why a member must not get this quota. One member over its quota stops the writes of all, so the largest database counts. A
 * member may keep the quota that it runs with, and one that is down may start with a quota that a peer runs with. `members` has undefined
 * for a member that was not observed. `presentBytes` is the quota in the member's present settings, if they are known.
 */
export function quotaShortfall(
  quotaBytes: number,
  own: EtcdObservation | undefined,
  members: readonly (EtcdObservation | undefined)[],
  presentBytes: number | undefined,
): QuotaShortfall | undefined {
  const sizeBytes = largestDatabaseBytes(members);
  const answering = members.filter((member) => answered(member?.status) !== undefined);
  const isInUse = answered(own?.status)
    ? quotaOf(own) === quotaBytes
    : answering.some((member) => quotaOf(member) <= quotaBytes);
  if (isInUse) return undefined;
  // An outage must not last longer for a quota that is no worse than the present one.
  const isNoWorse = quotaBytes === presentBytes || quotaBytes >= Math.max(presentBytes ?? Infinity, sizeBytes);
  if (answering.length === 0 && isNoWorse) return undefined;
  const leastBytes = Math.ceil(sizeBytes / usedShareMax);
  if (quotaBytes < leastBytes) {
    const detail = `etcd's database has ${sizeBytes} bytes, and would refuse writes with a quota of ${quotaBytes} bytes`;
    return { detail, leastBytes, isSizeKnown: true };
  }
  // guard: lower-quota-of-unknown-database
  if (presentBytes !== undefined && quotaBytes < presentBytes && !isSizeKnown(members)) {
    const detail = `the size of etcd's database is unknown, so it may not fit a quota lowered to ${quotaBytes} bytes`;
    return { detail, leastBytes: presentBytes, isSizeKnown: false };
  }
  return undefined;
}

// guard: quota-of-stopped-database
function sizeOf(member: EtcdObservation | undefined): number | undefined {
  return answered(member?.status)?.dbSizeBytes ?? member?.data.databaseBytes;
}

/** Returns the size of the largest database, as its member reports it or as it is on disk. 0 if no size is known. */
export function largestDatabaseBytes(members: readonly (EtcdObservation | undefined)[]): number {
  return Math.max(0, ...members.map((member) => sizeOf(member) ?? 0));
}

/** A member with a leader has the current data. Without one, any member that was not measured may have more. */
function isSizeKnown(members: readonly (EtcdObservation | undefined)[]): boolean {
  if (members.some((member) => answered(member?.status)?.leaderId !== undefined)) return true;
  const withData = members.filter((member) => member?.data.state !== "empty" && member?.data.state !== "missing");
  return withData.length > 0 && withData.every((member) => sizeOf(member) !== undefined);
}

/**
 * Bytes that must stay free after a database is copied to a disk. The etcd member on that node keeps writing, so it needs space for two
 * WAL files of 64 MiB each, and for new writes from its clients. Source: etcd server/storage/wal SegmentSizeBytes.
 */
export const reservedDiskBytes = 512 * 1024 * 1024;

/**
 * The lowest throughputs that timeouts allow for. Every timeout for work on a whole database is a fixed time, plus the database's size
 * divided by one of these. The slowest disk that etcd recommends recovers 100 MB in 15 s. Source: etcd docs, hardware recommendations.
 */
const bytesPerSecond = {
  /** A third of that rate, because a step writes the file, hashes it and reads it back. A step is not repeated with more time. */
  step: 2_000_000,
  /** A check only reads, and `up` repeats it with four times the timeout, which allows for that rate. */
  check: 25_000_000,
} as const;

/** The fixed timeouts of the checks are long enough for a database of this size. */
export const smallDatabaseBytes = 100_000_000;

/** The size comes from a node. No timeout grows beyond the one for this size, which is 30 times what etcd recommends. */
const timedBytesMax = 256_000_000_000;

/** Returns the free bytes that a disk needs to store a copy of the database. */
export function diskSpaceForDatabase(databaseBytes: number): number {
  return databaseBytes + reservedDiskBytes;
}

/** Returns the extra seconds that a step gets for processing a database of this size. */
export function secondsForDatabase(databaseBytes: number): number {
  return Math.ceil(Math.min(databaseBytes, timedBytesMax) / bytesPerSecond.step);
}

/** Returns the extra seconds that a check gets for reading a database of this size. They scale with the probe timeout. */
export function secondsToRead(databaseBytes: number, probeTimeoutSeconds = defaultProbeTimeoutSeconds): number {
  if (databaseBytes <= smallDatabaseBytes) return 0;
  return scaleLimit(Math.min(databaseBytes, timedBytesMax) / bytesPerSecond.check, probeTimeoutSeconds);
}

/** Returns the seconds in which a started member must respond. It first opens its database, or receives it from the leader. */
export function secondsToStart(databaseBytes: number): number {
  return 300 + secondsForDatabase(databaseBytes);
}

/** The timeout on the node for a step that does not move data. systemd allows a unit 90 s to start and 90 s to stop. */
export const stepSecondsMax = 240;

/** Returns the timeout for any step, including the extra time for the database that it processes. */
export function stepTimeoutSeconds(step: object): number {
  const bytes = "databaseBytes" in step && typeof step.databaseBytes === "number" ? step.databaseBytes : 0;
  return stepSecondsMax + secondsForDatabase(bytes);
}

/** Formats a size in megabytes for a message. */
export function formatMegabytes(bytes: number): string {
  return `${Math.round(bytes / 1_000_000)} MB`;
}

/** Formats a size in the unit in which etcd's quota is usually set. */
export function formatMebibytes(bytes: number): string {
  return `${Number((bytes / 1024 ** 2).toFixed(1))} MiB`;
}
