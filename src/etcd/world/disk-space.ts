// Room on the disk of a simulated node. It shrinks with every snapshot and every old database that a repair leaves there, and
// the member ends when it is used up.

import { answered, type EtcdObservation } from "../observation";
import type { DiskData, EtcdWorldNode, WorldSnapshot } from "./etcd-world";

/** Sizes of a database: one at its quota, and any other. */
export const databaseBytes = {
  full: 2_100_000_000,
  fullInUse: 2_090_000_000,
  usual: 10_000_000,
  usualInUse: 9_000_000,
} as const;
/** The disk of a node that has no reason to be watched. */
export const usualSpaceBytes = 50_000_000_000;
/** etcd reserves this much for each file of its log before it writes. */
const logFileBytes = 64 * 1024 * 1024;

/** How much room the disk has left on which a node's data lies. */
export function freeBytesOn(node: EtcdWorldNode): number {
  if (node.disk === "full") return 0;
  const snapshots = node.aboveBytes === undefined ? node.snapshots.length : 0;
  const copies = [node.data, ...node.archive].filter(isDatabase).length + snapshots;
  return Math.max(0, node.spaceBytes - copies * databaseBytes.usual);
}

/** How much room the disk has left on which a node's snapshots lie. */
export function freeBytesAbove(node: EtcdWorldNode): number {
  if (node.aboveBytes === undefined) return freeBytesOn(node);
  return Math.max(0, node.aboveBytes - node.snapshots.length * databaseBytes.usual);
}

/** Does etcd end on this node at its next write? */
export function isDiskFull(node: EtcdWorldNode): boolean {
  return freeBytesOn(node) < logFileBytes;
}

/** Is a disk of this node full, its data's or the one above? */
export function isAnyDiskFull(node: EtcdWorldNode): boolean {
  return isDiskFull(node) || freeBytesAbove(node) < logFileBytes;
}

/** What the disk above holds when it has no room for one more database. */
export function tightAboveBytes({ snapshots }: EtcdWorldNode): number {
  return snapshots.length * databaseBytes.usual + logFileBytes + databaseBytes.usual / 2;
}

/** The disk of a node that has room for the log, and none for one more database. */
export function tightSpaceBytes(node: EtcdWorldNode): number {
  const used = usualSpaceBytes - freeBytesOn({ ...node, disk: "good", spaceBytes: usualSpaceBytes });
  return used + logFileBytes + databaseBytes.usual / 2;
}

/**
 * The kept snapshots after one more was put among them: as the script prunes them, there stay any that is ahead of it, those
 * that restores are made from, and the newest of another cluster.
 */
export function keepAmong(kept: WorldSnapshot, others: readonly WorldSnapshot[]): readonly WorldSnapshot[] {
  const familyOf = ({ path }: WorldSnapshot) => path.slice(path.lastIndexOf("/") + 1).split("-")[0];
  const rest = others.filter(({ path }) => path !== kept.path);
  if (familyOf(kept) === "variant") return [kept, ...rest.filter((other) => familyOf(other) !== "variant")];
  const isExempt = (other: WorldSnapshot) => ["restore", "variant"].includes(familyOf(other) ?? "");
  const strangers = rest.filter((other) => familyOf(other) !== familyOf(kept) && !isExempt(other));
  const staying = rest.filter((other) => {
    if (familyOf(other) === familyOf(kept)) return other.revision > kept.revision;
    return isExempt(other) || other === strangers[0];
  });
  return [kept, ...staying];
}

/** What lies beside the members of a live node, for its copy: databases have the usual size there, and as much room. */
export function copyDisk(
  etcd: EtcdObservation | undefined,
  data: DiskData,
  group: string,
): Pick<EtcdWorldNode, "disk" | "spaceBytes" | "aboveBytes" | "snapshots"> {
  const kept = answered(etcd?.snapshots);
  const snapshots = (kept?.files ?? []).flatMap(({ path, sha256, revision, isVerified }) =>
    isVerified && revision !== undefined ? [{ path, sha256, revision, group }] : [],
  );
  const size = answered(etcd?.status)?.dbSizeBytes ?? databaseBytes.usual;
  const [above, own] = [kept?.freeBytes, etcd?.data.freeBytes];
  const spaceFor = (freeBytes: number, copies: number) =>
    Math.max(logFileBytes, freeBytes - size + databaseBytes.usual) + copies * databaseBytes.usual;
  const databases = isDatabase(data) ? 1 : 0;
  const disk = (own ?? logFileBytes) < logFileBytes ? "full" : "good";
  // Two disks tell two figures.
  if (above !== undefined && own !== undefined && above !== own)
    return {
      disk,
      spaceBytes: spaceFor(own, databases),
      aboveBytes: spaceFor(above, snapshots.length),
      snapshots,
    };
  return { disk, spaceBytes: spaceFor(above ?? own ?? usualSpaceBytes, databases + snapshots.length), snapshots };
}

function isDatabase({ kind }: DiskData): boolean {
  return kind === "present" || kind === "damaged";
}
