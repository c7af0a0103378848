// Keeps a snapshot of the data that a restore replaces, so that the operator can return to it.

import { constants, copyFileSync, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { storedSnapshotsDirectory } from "../../backup/snapshot/stored";
import { observeSkippingHashes } from "../../control-plane/converge/round";
import { hasRestoredData, newestResponder } from "../../control-plane/plan/restore/request";
import { findRestoreRecord } from "../../control-plane/plan/restore/unfinished";
import { replaceFile } from "../../core/durable-file";
import { isRecoveryError } from "../../core/errors";
import { majorityOf } from "../../core/majority";
import { observedViews } from "../../etcd/assessment";
import type { EtcdRestore } from "../../etcd/declaration";
import { clusterHeldBy, revisionHeldBy } from "../../etcd/observation";
import { viewOf } from "../../etcd/plan/assess/views";
import { openSnapshot } from "../../etcd-data/snapshot";
import { openNodes } from "../open/nodes";
import { snapshotOfCluster } from "./data-directory";
import { refusal } from "./refusal";
import type { ObservedSession, RestoreSession } from "./session";

/**
 * Copies the snapshot to a subdirectory, where the planner does not take it for a revision that the restored cluster must reach. A resumed
 * restore returns the copy of its first run, unless the old cluster has accepted writes since then.
 */
export function keepReplacedData(
  { etcd, stack }: RestoreSession,
  { name }: EtcdRestore,
  currentFile: string | undefined,
): string | undefined {
  const directory = storedSnapshotsDirectory(etcd);
  const base = directory.startsWith("/") ? directory : join(stack.project.programDirectory, directory);
  const file = join(base, `before-${name}`, "snapshot.db");
  if (currentFile === undefined) return existsSync(file) ? file : undefined;
  if (existsSync(file)) {
    const kept = revisionOf(file);
    if (kept >= revisionOf(currentFile)) return file;
    copy(file, join(dirname(file), `snapshot-${kept}.db`));
  }
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  copy(currentFile, file);
  return file;
}

/**
 * Keeps the data that a finished restore has archived, because the old cluster accepted writes until it was stopped. Returns the kept
 * file, if any. `isComplete` is false if some of those writes may be missing.
 */
export async function keepLastWrites(session: ObservedSession, restore: EtcdRestore, keptFile: string | undefined) {
  const { controlPlane } = session.site;
  const { nodes } = await openNodes(controlPlane, () => undefined);
  try {
    const observations = await observeSkippingHashes(controlPlane, nodes);
    const { replaced, members = [] } = findRestoreRecord(observations) ?? {};
    // The kept file has the data of this member, unless an earlier run has made it.
    const responder = observedViews(session.views).find(({ node }) => node === newestResponder(session.views))?.etcd;
    const isOld = responder !== undefined && !hasRestoredData({ ...session.etcd, restore }, session.views);
    const clusterId = isOld ? clusterHeldBy(responder) : replaced?.clusterId;
    if (clusterId === undefined || (!isOld && session.options.goBack === true)) return { file: keptFile };
    const views = observedViews(observations.map(viewOf));
    const { newest, unread } = await snapshotOfCluster({ ...session, nodes }, views, clusterId);
    // Another operator's command has gone back to this data.
    if (!isOld && restore.source.kind === "snapshot" && newest?.revision === restore.source.revision)
      return { file: keptFile };
    const seen = clusterId === replaced?.clusterId ? replaced.revision : 0;
    const isComplete = (newest?.revision ?? 0) >= seen && unread.length < majorityOf(members.length);
    return { file: keepReplacedData(session, restore, newest?.file), isComplete };
  } catch (error) {
    // The restore has succeeded, even if this machine has no space for the copy.
    if (!isRecoveryError(error) && (error as NodeJS.ErrnoException).code === undefined) throw error;
    return { file: keptFile, isComplete: false };
  } finally {
    await nodes.close();
  }
}

function copy(from: string, to: string): void {
  const write = (temporary: string) => copyFileSync(from, temporary, constants.COPYFILE_FICLONE);
  replaceFile(to, write, { backup: false, temporary: `${to}.part` });
}

function revisionOf(file: string): number {
  const keys = openSnapshot(file);
  try {
    return keys.revision;
  } finally {
    keys.close();
  }
}

/** Refuses to discard a serving cluster of which there is no copy on this machine. */
export function requireCopy({ views }: ObservedSession, currentFile: string | undefined): void {
  const isServing = observedViews(views).some(({ etcd }) => etcd.read.kind === "seen" && revisionHeldBy(etcd) !== 1);
  if (!isServing || currentFile !== undefined) return;
  throw refusal("restore-without-copy", {
    message: "cannot roll back: no snapshot of the running cluster could be saved first",
    nextStep:
      "fix the error above; to roll back without that snapshot, stop etcd on every node and run the command again",
    nextActions: [{ kind: "retry" }],
  });
}
