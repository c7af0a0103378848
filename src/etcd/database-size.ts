// The sizes of an etcd database: its quota, and the disk space and time that a step needs to read or write all of it.

import { answered, type EtcdObservation } from "./observation";

/** The default of --quota-backend-bytes. Source: etcd server/storage/quota.go, DefaultQuotaBytes. */
export const defaultQuotaBytes = 2 * 1024 ** 3;

/** Above this share of the quota, writes are not enabled again: the database would be full again within an hour. */
export const usedShareMax = 0.9;

/** Returns a member's quota. A setting of 0 means the default. */
export function quotaOf(member: EtcdObservation | undefined): number {
  return answered(member?.status)?.dbQuotaBytes || member?.service.quotaBytes || defaultQuotaBytes;
}

export interface QuotaShortfall {
  readonly detail: string;
  /** The smallest quota that the database fits. */
  readonly leastBytes: number;
}

/**
 * Returns why a member must not get this quota. One member over its quota stops the writes of all, so the largest database counts. A
 * member may keep the quota that it runs with, and one that is down may start with a quota that a peer runs with.
 */
export function quotaShortfall(
  quotaBytes: number,
  own: EtcdObservation | undefined,
  members: readonly EtcdObservation[],
): QuotaShortfall | undefined {
  const sizeBytes = Math.max(0, ...members.map(({ status }) => answered(status)?.dbSizeBytes ?? 0));
  const isInUse =
    answered(own?.status) === undefined
      ? members.some((member) => answered(member.status) !== undefined && quotaOf(member) <= quotaBytes)
      : quotaOf(own) === quotaBytes;
  const leastBytes = Math.ceil(sizeBytes / usedShareMax);
  if (isInUse || quotaBytes >= leastBytes) return undefined;
  const detail = `etcd's database has ${sizeBytes} bytes, and would refuse writes with a quota of ${quotaBytes} bytes`;
  return { detail, leastBytes };
}

/**
 * Bytes that must stay free after a database is copied to a disk. The etcd member on that node keeps writing, so it needs space for two
 * WAL files of 64 MiB each, and for new writes from its clients. Source: etcd server/storage/wal SegmentSizeBytes.
 */
export const reservedDiskBytes = 512 * 1024 * 1024;

/**
 * The lowest throughput that step timeouts allow for. The slowest disk that etcd recommends recovers 100 MB in 15 s. This value is
 * about a third of that rate, because a step writes the file, hashes it and reads it back. Source: etcd docs, hardware recommendations.
 */
const bytesPerSecond = 2_000_000;

/** Returns the free bytes that a disk needs to store a copy of the database. */
export function diskSpaceForDatabase(databaseBytes: number): number {
  return databaseBytes + reservedDiskBytes;
}

/** Returns the extra seconds that a step gets for processing a database of this size. */
export function secondsForDatabase(databaseBytes: number): number {
  return Math.ceil(databaseBytes / bytesPerSecond);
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
