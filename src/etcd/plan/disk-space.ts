// Checks disk space on the nodes. etcd exits on its first write to a full disk, and a copy of its database can be enough to fill one.
// Space is checked before a snapshot is saved on a healthy member's node. It is also checked before a member is removed, because its
// replacement will download the entire database.

import { type Advice, advice, quorate } from "../../core/advice";
import type { NextAction } from "../../core/next-action";
import type { AssessedMember } from "../assessment";
import { diskSpaceForDatabase, formatMegabytes } from "../database-size";
import { diskObstacle, disksFor } from "../disks";
import type { EtcdBlocker } from "../etcd-plan";
import { answered } from "../observation";
import { databaseBytes, databaseBytesOn, etcdOf, type Planning, settingsOf } from "../planning";
import { expiredOn } from "./assess/certificates";
import { blocker, firstNode } from "./plan-part";

/** The space that etcd preallocates for each WAL file. Source: etcd server/storage/wal SegmentSizeBytes. */
const logFileBytes = 64 * 1024 * 1024;

/** Returns a blocker if a full disk prevents starting or replacing a member. Applies only to a member that is not serving. */
export function diskFullBlocker(planning: Planning, member: AssessedMember): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, member.node);
  const disks = [{ path: etcd?.data.directory, freeBytes: etcd?.data.freeBytes }, ...disksFor(etcd, "wal")];
  const full = disks.find(({ freeBytes }) => freeBytes !== undefined && freeBytes < logFileBytes);
  if (full === undefined) return undefined;
  if (member.state === "voting" || member.state === "learning" || member.isCounted) return undefined;
  return blocker(
    "etcd-disk-full",
    member.node,
    `cannot start a member on ${member.node}: the disk for ${full.path} is full (${full.freeBytes} bytes free)`,
    makeSpace(member.node, "logs, old snapshots and archives"),
  );
}

/** etcd's directory may be the whole disk, so space elsewhere on the node need not help. */
function makeSpace(node: string, expendable: string): Advice {
  return advice`free up space on that disk of ${node} (start with ${expendable}; keep etcd's own files) or enlarge it, then run ${quorate("preview")}`;
}

/** Returns a blocker if the member's replacement would not have enough disk space for the database. */
export function replacementSpaceBlocker(planning: Planning, { node, state }: AssessedMember): EtcdBlocker | undefined {
  // No check is needed if etcd has deleted files open, because their space is freed when etcd exits. No check is needed for a stopped
  // or starting member either, because it downloads nothing.
  const isHeld = etcdOf(planning, node)?.data.isDeletedUnderProcess === true;
  if (isHeld || ["stopped", "starting"].includes(state)) return undefined;
  return databaseSpaceBlocker(planning, node, databaseBytes(planning));
}

/** Returns a blocker if a database of this size does not fit on the node in addition to the old data, which is kept. */
export function databaseSpaceBlocker(planning: Planning, node: string, databaseBytes: number): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  // Observations of older releases have no figure for a missing data directory.
  const freeBytes = etcd === undefined ? undefined : (etcd.data.freeBytes ?? answered(etcd.snapshots)?.freeBytes);
  const neededBytes = diskSpaceForDatabase(databaseBytes);
  if (freeBytes === undefined || freeBytes >= neededBytes) return walSpaceBlocker(planning, node);
  const { dataDirectory, archiveDirectory } = settingsOf(planning, node);
  return blocker(
    "etcd-disk-full",
    node,
    `not enough disk space on ${node} for a new copy of the database: ${formatMegabytes(neededBytes)} needed in ${dataDirectory}, ${formatMegabytes(freeBytes)} free`,
    makeSpace(node, `unneeded archives in ${archiveDirectory}`),
  );
}

/** Returns a blocker if a separate WAL disk has no space for a new log: its first file, the preallocated one, and one to grow. */
function walSpaceBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const [disk] = disksFor(etcdOf(planning, node), "wal");
  const neededBytes = 3 * logFileBytes;
  if (disk === undefined || disk.freeBytes >= neededBytes) return undefined;
  return blocker(
    "etcd-disk-full",
    node,
    `not enough disk space on ${node} for a new write-ahead log: ${formatMegabytes(neededBytes)} needed in ${disk.path}, ${formatMegabytes(disk.freeBytes)} free`,
    makeSpace(node, `unneeded archives in ${disk.path}-archive`),
  );
}

/** Returns a blocker if the snapshot for a restore cannot be stored on the node. */
export function snapshotSpaceBlocker(planning: Planning, node: string, bytes: number): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  const snapshots = answered(etcd?.snapshots);
  const { freeBytes } = disksFor(etcd, "snapshots")[0] ?? snapshots ?? {};
  if (freeBytes === undefined) return undefined;
  const { snapshotDirectory } = settingsOf(planning, node);
  // guard: restore-into-unsafe-snapshot-directory
  if (snapshots?.unsafe !== undefined)
    return blocker(
      "etcd-node-unready",
      node,
      `cannot store the snapshot to restore on ${node}: ${snapshots.unsafe}`,
      `make ${snapshotDirectory} a directory of root with mode 0700, or declare another etcd.snapshotDirectory`,
    );
  const neededBytes = diskSpaceForDatabase(bytes);
  const unwritable = diskObstacle(etcd, ["snapshots"]);
  if (unwritable === undefined && freeBytes >= neededBytes) return undefined;
  const shortage = `${formatMegabytes(neededBytes)} needed in ${snapshotDirectory}, ${formatMegabytes(freeBytes)} free`;
  return blocker(
    "etcd-disk-full",
    node,
    `cannot store the snapshot to restore on ${node}: ${unwritable?.detail ?? shortage}`,
    `${unwritable?.nextStep ?? "free up space on that disk"}, or declare etcd.snapshotDirectory on another disk`,
  );
}

/** The node on which to save a snapshot, or a blocker if there is none. */
export type SnapshotSource =
  { readonly kind: "found"; readonly node: string } | { readonly kind: "blocked"; readonly blocker: EtcdBlocker };

/** Returns the first of these voters that has space for a snapshot. */
export function snapshotSource(planning: Planning, sources: readonly AssessedMember[]): SnapshotSource {
  const voters = sources.map(({ node }) => ({
    node,
    obstacle: snapshotObstacle(planning, node),
  }));
  const found = voters.find(({ obstacle }) => obstacle === undefined);
  if (found !== undefined) return { kind: "found", node: found.node };
  const [first] = voters;
  const why = voters.map(({ node, obstacle }) => `${node}: ${obstacle}`).join("; ") || "no healthy voter is responding";
  const hasExpired = (node: string): boolean => expiredOn(planning, node).length > 0;
  const renewal = voters.some(({ node }) => hasExpired(node)) ? "renew the expired certificates, or " : "";
  const isUnsafe = voters.some(({ node }) => answered(etcdOf(planning, node)?.snapshots)?.unsafe !== undefined);
  const permissions = isUnsafe ? "let only root write to the snapshot directory, or " : "";
  const refusal = blocker(
    "etcd-no-snapshot",
    first?.node ?? firstNode(planning),
    `no healthy voter can store the etcd snapshot required before a destructive step: ${why}`,
    advice`${renewal}${permissions}free up space on one of the voters, or declare etcd.snapshotDirectory on a disk with enough space, then run ${quorate("preview")}`,
  );
  const nextActions = voters.map(
    ({ node }): NextAction => ({ kind: "fix-node", node, problem: hasExpired(node) ? "certificates" : "disk-space" }),
  );
  return {
    kind: "blocked",
    blocker: { ...refusal, nextActions: first === undefined ? [{ kind: "retry" }] : nextActions },
  };
}

/** Returns why a snapshot cannot be saved on a node, or undefined if it can. */
export function snapshotObstacle(planning: Planning, node: string): string | undefined {
  const snapshots = etcdOf(planning, node)?.snapshots;
  const { snapshotDirectory } = settingsOf(planning, node);
  const [expired] = expiredOn(planning, node);
  if (expired !== undefined) return expired;
  // If the directory cannot be listed, every new plan would ask for another snapshot.
  if (snapshots?.kind !== "seen")
    return `could not list ${snapshotDirectory} (${snapshots?.message ?? "not observed"})`;
  if (snapshots.value.unsafe !== undefined) return snapshots.value.unsafe;
  const size = databaseBytesOn(planning, node);
  if (size === undefined) return "the size of its database is unknown";
  const neededBytes = diskSpaceForDatabase(size);
  if (snapshots.value.freeBytes >= neededBytes)
    return diskObstacle(etcdOf(planning, node), ["snapshots", "lock"])?.detail;
  return `${formatMegabytes(neededBytes)} needed in ${snapshotDirectory}, ${formatMegabytes(snapshots.value.freeBytes)} free`;
}
