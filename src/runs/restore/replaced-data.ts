// Keeps a snapshot of the data that a restore replaces, so that the operator can return to it.

import { existsSync, linkSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { recipientOf } from "../../backup/repository/age";
import { hasKeyFor, writeCopy } from "../../backup/snapshot/copies";
import { replacedPrefix } from "../../backup/snapshot/expiry";
import { identityOfFile, readLabel, writeLabel } from "../../backup/snapshot/label";
import { recipientsOf, storedSnapshotsDirectory } from "../../backup/snapshot/stored";
import { withRetiredNodes } from "../../control-plane/change-members";
import { observeSkippingHashes } from "../../control-plane/converge/round";
import { hasRestoredData, newestResponder } from "../../control-plane/plan/restore/request";
import { findRestoreRecord } from "../../control-plane/plan/restore/unfinished";
import { isRecoveryError } from "../../core/errors";
import { majorityOf } from "../../core/majority";
import { observedViews } from "../../etcd/assessment";
import { idsRestoredUnder } from "../../etcd/cluster-id";
import type { EtcdRestore } from "../../etcd/declaration";
import { copyPath } from "../../etcd/local-copy";
import { clusterHeldBy, revisionHeldBy } from "../../etcd/observation";
import { identityOn } from "../../etcd/plan/assess/own-identity";
import { rollBackId } from "../../etcd/plan/assess/roll-back";
import { viewOf } from "../../etcd/plan/assess/views";
import { openSnapshot } from "../../etcd-data/snapshot";
import { readIdentities } from "../backup/identity";
import { openNodes } from "../open/nodes";
import { snapshotOfCluster } from "./data-directory";
import { refusal } from "./refusal";
import type { ObservedSession, RestoreSession } from "./session";

/** Where and how the replaced data is kept. */
export interface ReplacedData {
  readonly file: string;
  readonly recipients: readonly string[] | undefined;
  /** True if the key that this command was given opens it. */
  readonly hasKey: boolean;
}

/** Without a backup policy, the data is encrypted to the key that the command was given. A resumed restore keeps its first file. */
export async function placeReplacedData(
  { context, options, etcd, site, stack }: RestoreSession,
  { name }: EtcdRestore,
): Promise<ReplacedData> {
  const identities = readIdentities(context, options);
  const given = (await Promise.all(identities.map(recipientOf))).filter((recipient) => recipient !== undefined);
  const usesGiven = site.controlPlane.backupPolicy === undefined && given.length > 0;
  // The planner offers no snapshot from a subdirectory.
  const directory = resolve(stack.project.programDirectory, storedSnapshotsDirectory(etcd), `${replacedPrefix}${name}`);
  const encrypted = copyPath({ directory, recipients: [] }, "snapshot.db");
  const recipients = readLabel(encrypted)?.recipients ?? (usesGiven ? given : recipientsOf(site.controlPlane));
  const file = copyPath({ directory, recipients }, "snapshot.db");
  return { file, recipients, hasKey: await hasKeyFor(recipients ?? [], identities) };
}

/** Keeps `currentFile`, unless an earlier run has kept data that is as new. Returns false if nothing is kept. */
export async function keepReplacedData(
  { etcd, views }: ObservedSession,
  restore: EtcdRestore,
  { file, recipients }: ReplacedData,
  currentFile: string | undefined,
): Promise<boolean> {
  const { name } = restore;
  const kept = existsSync(file) ? readLabel(file) : undefined;
  if (currentFile === undefined) return existsSync(file);
  const revision = revisionOf(currentFile);
  if ((kept?.revision ?? 0) >= revision) return true;
  const responder = hasRestoredData({ ...etcd, restore }, views) ? undefined : newestResponder(views);
  const known = kept?.identity ?? identityOn(views, responder ?? "");
  const identity = { ...identityOfFile(currentFile, etcd, known), replacedBy: [...idsRestoredUnder(etcd, name)] };
  // The new copy may be salvaged from an archive, so the earlier one stays.
  if (kept !== undefined) {
    const earlier = copyPath({ directory: dirname(file), recipients }, `snapshot-${kept.revision}.db`);
    if (!existsSync(earlier)) linkSync(file, earlier);
    writeLabel(earlier, kept);
  }
  await writeCopy(currentFile, file, { identity, revision, recipients, heldFor: name });
  return true;
}

/**
 * Keeps the data that a finished restore has archived, because the old cluster accepted writes until it was stopped. `isKept` is
 * false if this call has found nothing to keep. `isComplete` is false if some of those writes may be missing.
 */
export async function keepLastWrites(session: ObservedSession, restore: EtcdRestore, place: ReplacedData) {
  const { controlPlane } = session.site;
  const { nodes } = await openNodes(controlPlane, () => undefined);
  try {
    const observations = await observeSkippingHashes(controlPlane, nodes);
    const { replaced, members = [] } = findRestoreRecord(observations) ?? {};
    // The kept file has the data of this member, unless an earlier run has made it.
    const responder = observedViews(session.views).find(({ node }) => node === newestResponder(session.views))?.etcd;
    const isOld = responder !== undefined && !hasRestoredData({ ...session.etcd, restore }, session.views);
    const clusterId = isOld ? clusterHeldBy(responder) : replaced?.clusterId;
    if (clusterId === undefined || (!isOld && session.options.goBack === true)) return {};
    const views = observedViews(observations.map(viewOf));
    const { newest, unread } = await snapshotOfCluster({ ...session, nodes }, views, clusterId);
    // Another operator's command has gone back to this data.
    if (!isOld && restore.source.kind === "snapshot" && newest?.revision === restore.source.revision) return {};
    const seen = clusterId === replaced?.clusterId ? replaced.revision : 0;
    const isComplete = (newest?.revision ?? 0) >= seen && unread.length < majorityOf(members.length);
    return { isKept: await keepReplacedData(session, restore, place, newest?.file), isComplete };
  } catch (error) {
    // The restore has succeeded, even if this machine has no space for the copy.
    if (!isRecoveryError(error) && (error as NodeJS.ErrnoException).code === undefined) throw error;
    return { isComplete: false };
  } finally {
    await nodes.close();
  }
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

/** A confirmation can wait for hours, and someone else may repair the cluster in that time. */
// guard: roll-back-after-late-confirmation
export async function requireShownData({ site, views }: ObservedSession): Promise<void> {
  const controlPlane = withRetiredNodes(site.controlPlane);
  const { nodes } = await openNodes(controlPlane, () => undefined);
  const observations = await observeSkippingHashes(controlPlane, nodes).finally(() => nodes.close());
  if (rollBackId(observations.map(viewOf)) === rollBackId(views)) return;
  throw refusal("restore-data-changed", {
    message: "not rolling back: etcd on the nodes has changed since the preview",
    nextStep: "ask the other operators, then run the same command again and read its preview",
    nextActions: [{ kind: "investigate" }],
  });
}
