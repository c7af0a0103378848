// Room on the disks of the nodes: etcd ends at its first write to a full one, and a copy of its database may be what fills it.
// So space is asked for before a snapshot is put beside a healthy member, and before a member is taken out whose successor
// gets the whole database anew.

import type { NextAction } from "../../core/next-action";
import type { AssessedMember } from "../assessment";
import { roomForDatabase, sizeInWords } from "../database-size";
import type { EtcdBlocker } from "../etcd-plan";
import { answered } from "../observation";
import { databaseBytes, databaseBytesOn, etcdOf, type Planning, settingsOf } from "../planning";
import { expiredOn } from "./certificates";
import { blocker, firstNode } from "./plan-part";

/** etcd reserves this much for each file of its log before it writes. Source: etcd server/storage/wal SegmentSizeBytes. */
const logFileBytes = 64 * 1024 * 1024;

/** Why a member that does not serve is not started or replaced; undefined when its disk has room. */
export function roomBlocker(planning: Planning, member: AssessedMember): EtcdBlocker | undefined {
  const data = etcdOf(planning, member.node)?.data;
  if (data?.freeBytes === undefined || data.freeBytes >= logFileBytes) return undefined;
  if (member.state === "voting" || member.state === "learning" || member.isCounted) return undefined;
  return blocker(
    "etcd-disk-full",
    member.node,
    `the disk under ${data.directory} on ${member.node} is full (${data.freeBytes} bytes are free), so that no member can start there`,
    `free space on ${member.node} outside ${data.directory} (logs, old snapshots and archives first), then look again`,
  );
}

/** Why a successor of this member would not get its database; undefined when it would. Only those that have to come back anew. */
export function successorBlocker(planning: Planning, { node, state }: AssessedMember): EtcdBlocker | undefined {
  // What was deleted under a process gives its place back when that ends; what only has to start gets nothing anew.
  const isHeld = etcdOf(planning, node)?.data.isDeletedUnderProcess === true;
  if (isHeld || ["stopped", "starting"].includes(state)) return undefined;
  return copyBlocker(planning, node, databaseBytes(planning));
}

/** Why a node cannot take a database of this size beside its old data, which is kept; undefined when it can. */
export function copyBlocker(planning: Planning, node: string, databaseBytes: number): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  // A data directory that is not there has no free space of its own to tell of.
  const freeBytes = etcd === undefined ? undefined : (etcd.data.freeBytes ?? answered(etcd.snapshots)?.freeBytes);
  const neededBytes = roomForDatabase(databaseBytes);
  if (freeBytes === undefined || freeBytes >= neededBytes) return undefined;
  const { dataDirectory, archiveDirectory } = settingsOf(planning, node);
  return blocker(
    "etcd-disk-full",
    node,
    `the database of ${node} would be written anew beside what is there: ${sizeInWords(neededBytes)} are needed under ${dataDirectory}, and ${sizeInWords(freeBytes)} are free`,
    `free space on ${node} outside ${dataDirectory} (archives in ${archiveDirectory} that nobody needs first), then look again`,
  );
}

/** Where a snapshot is taken, or why it is taken nowhere. */
export type SnapshotSource =
  | { readonly kind: "found"; readonly node: string }
  | { readonly kind: "blocked"; readonly blocker: EtcdBlocker };

/** The first of these voters that has room for a snapshot. */
export function snapshotSource(planning: Planning, sources: readonly AssessedMember[]): SnapshotSource {
  const voters = sources.map(({ node }) => ({
    node,
    obstacle: snapshotObstacle(planning, node),
  }));
  const found = voters.find(({ obstacle }) => obstacle === undefined);
  if (found !== undefined) return { kind: "found", node: found.node };
  const [first] = voters;
  const why = voters.map(({ node, obstacle }) => `${node}: ${obstacle}`).join("; ") || "no healthy voter answers";
  const hasExpired = (node: string): boolean => expiredOn(planning, node).length > 0;
  const renewal = voters.some(({ node }) => hasExpired(node)) ? "renew the expired certificates, or " : "";
  const refusal = blocker(
    "etcd-no-snapshot",
    first?.node ?? firstNode(planning),
    `no healthy voter can keep a snapshot of etcd, without which nothing is taken away: ${why}`,
    `${renewal}free space on one of them, or declare etcd.snapshotDirectory on a disk that has it, then look again`,
  );
  const nextActions = voters.map(
    ({ node }): NextAction => ({ kind: "fix-node", node, problem: hasExpired(node) ? "certificates" : "disk-space" }),
  );
  return {
    kind: "blocked",
    blocker: { ...refusal, nextActions: first === undefined ? [{ kind: "retry" }] : nextActions },
  };
}

/** Why no snapshot is put on a node; undefined when it can take one. */
export function snapshotObstacle(planning: Planning, node: string): string | undefined {
  const snapshots = etcdOf(planning, node)?.snapshots;
  const { snapshotDirectory } = settingsOf(planning, node);
  const [expired] = expiredOn(planning, node);
  if (expired !== undefined) return expired;
  // Where it is not known what lies there, each look would ask for one more.
  if (snapshots?.kind !== "seen")
    return `what lies in ${snapshotDirectory} is not known (${snapshots?.message ?? "it was not looked at"})`;
  const size = databaseBytesOn(planning, node);
  if (size === undefined) return "the size of its database is not known";
  const neededBytes = roomForDatabase(size);
  if (snapshots.value.freeBytes >= neededBytes) return undefined;
  return `${sizeInWords(neededBytes)} are needed in ${snapshotDirectory}, and ${sizeInWords(snapshots.value.freeBytes)} are free`;
}
