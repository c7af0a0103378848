// Keeps a snapshot of the data that a restore replaces, so that the operator can return to it.

import { constants, copyFileSync, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { storedSnapshotsDirectory } from "../../backup/snapshot/stored";
import { replaceFile } from "../../core/durable-file";
import { isRecoveryError } from "../../core/errors";
import { observedViews } from "../../etcd/assessment";
import { idsRestoredUnder } from "../../etcd/cluster-id";
import type { EtcdRestore } from "../../etcd/declaration";
import { revisionHeldBy } from "../../etcd/observation";
import { openSnapshot } from "../../etcd-data/snapshot";
import { openNodes } from "../open/nodes";
import { snapshotOfArchives } from "./data-directory";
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
 * Replaces the kept snapshot with the data that the restore has archived, because the old cluster accepted writes until it was stopped.
 * Returns false if some of those writes may be missing.
 */
export async function addLastWrites(session: RestoreSession, restore: EtcdRestore, keptFile: string): Promise<boolean> {
  const { nodes } = await openNodes(session.site.controlPlane, () => undefined);
  const kept = openSnapshot(keptFile);
  try {
    const { file, isComplete } = await snapshotOfArchives(
      { ...session, nodes },
      kept,
      idsRestoredUnder(session.etcd, restore.name),
    );
    keepReplacedData(session, restore, file);
    return isComplete;
  } catch (error) {
    // The restore has succeeded, even if this machine has no space for the copy.
    if (!isRecoveryError(error) && (error as NodeJS.ErrnoException).code === undefined) throw error;
    return false;
  } finally {
    kept.close();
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
