// Finds out whether the files that are left of a damaged member have writes that the source of a restore lacks. The write-ahead log is
// compared first, by its raft index: it is smaller than the database, and has every write that the member has acknowledged.

import { mkdtempSync, statSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import type { NodeAccess } from "../../control-plane/node-access";
import { isRecoveryError } from "../../core/errors";
import type { ObservedView } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { answered, revisionHeldBy } from "../../etcd/observation";
import { resolveMember } from "../../etcd/settings";
import type { MemberComparison } from "../../etcd/source-comparison";
import { salvage } from "../../etcd-data/salvage";
import { appliedIndexIn } from "../../etcd-data/salvage/buckets";
import { isRestorable } from "../../etcd-data/salvage/report";
import type { Snapshot } from "../../etcd-data/snapshot";
import { readWal, type Wal } from "../../etcd-data/wal/log";
import { decodeRequest } from "../../etcd-data/wal/request";

interface Comparing {
  readonly nodes: NodeAccess;
  readonly etcd: EtcdDeclaration;
  readonly member: ObservedView;
  /** The snapshot or the survivor. */
  readonly source: Snapshot | ObservedView;
  /** False if the member's log is of another cluster, whose indexes and revisions say nothing about the source. */
  readonly isSameCluster: boolean;
}

type Copying = Comparing & { readonly directory: string };

const mayBeNewer: MemberComparison = { content: "unknown" };

/** Returns no `content` if the files show no write that the source lacks. */
export async function compareDamagedMember(comparing: Comparing): Promise<MemberComparison> {
  const scratch = scratchDirectory();
  const copying = { ...comparing, directory: scratch.path };
  try {
    const { node, etcd } = comparing.member;
    const log = await copyLog(copying, node);
    if (log !== undefined && log.wal.ranges.length > 0) return await compareLog(copying, log.wal, log.directory);
    // The probe has read the start of this log, so only the copy has failed.
    return log === undefined && etcd.data.identity !== undefined ? mayBeNewer : await compareDatabase(copying);
  } catch (error) {
    if (isRecoveryError(error) && error.code === "input") return mayBeNewer;
    throw error;
  } finally {
    scratch.remove();
  }
}

async function compareLog(copying: Copying, wal: Wal, walDirectory: string): Promise<MemberComparison> {
  const { source, isSameCluster } = copying;
  const index = isSameCluster ? await indexOfSource(copying) : 0;
  if (!hasWritesAfter(wal, index ?? 0)) return {};
  if (!isSameCluster) return mayBeNewer;
  const { revision, isExact } = revisionIn(await copyDatabase(copying), walDirectory);
  return (isExact ? compareRevision(source, revision) : undefined) ?? mayBeNewer;
}

async function compareDatabase(copying: Copying): Promise<MemberComparison> {
  const { databaseBytes = 0 } = copying.member.etcd.data;
  const file = await copyDatabase(copying);
  if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) !== databaseBytes) return mayBeNewer;
  if (databaseBytes === 0) return {};
  // A silent survivor is compared once the restore has stopped it and read its revision.
  return compareRevision(copying.source, revisionIn(file, copying.directory).revision) ?? {};
}

/** Returns undefined if the source's revision is unknown. */
function compareRevision(source: Comparing["source"], revision: number): MemberComparison | undefined {
  const reached = "etcd" in source ? revisionHeldBy(source.etcd) : source.revision;
  if (reached === undefined) return undefined;
  return revision > reached ? { revision, content: "newer" } : {};
}

/** Returns the index of the last raft entry that the source has. */
async function indexOfSource(copying: Copying): Promise<number | undefined> {
  const { source } = copying;
  if (!("etcd" in source)) return appliedIndexIn(source.otherBuckets());
  return answered(source.etcd.status)?.raftIndex ?? (await copyLog(copying, source.node))?.wal.commitIndex;
}

function hasWritesAfter(wal: Wal, index: number): boolean {
  for (const { data } of wal.entries(index))
    if (["put", "delete", "txn"].includes(decodeRequest(data)?.kind ?? "")) return true;
  return false;
}

/** Returns 0 if nothing is readable. Without a log, the revision is the highest one in the database. */
function revisionIn(databaseFile: string, walDirectory: string): { revision: number; isExact: boolean } {
  try {
    const salvaged = salvage({ databaseFile, walDirectory });
    salvaged.close();
    return { revision: salvaged.revision, isExact: isRestorable(salvaged.report) };
  } catch (error) {
    if (isRecoveryError(error) && error.code === "input") return { revision: 0, isExact: false };
    throw error;
  }
}

async function copyLog(copying: Copying, node: string) {
  const { directory, isComplete } = await copyFiles(copying, node, false);
  return isComplete ? { directory, wal: readWal(directory) } : undefined;
}

/** The database is copied before the log, so it arrives even if the log is lost. The file is short or missing if its own copy failed. */
async function copyDatabase(copying: Copying): Promise<string> {
  return join((await copyFiles(copying, copying.member.node, true)).directory, "db");
}

async function copyFiles({ nodes, etcd, directory: parent }: Copying, node: string, withDatabase: boolean) {
  const { dataDirectory, walDirectory = `${dataDirectory}/member/wal` } = resolveMember(etcd, node) ?? {};
  const directory = mkdtempSync(join(parent, "member-"));
  const snapDirectory = withDatabase ? `${dataDirectory}/member/snap` : undefined;
  const outcome = await nodes.copyWal?.(node, walDirectory, directory, snapDirectory);
  return { directory, isComplete: outcome?.kind === "done" };
}
