// Saves a snapshot from the node's endpoint or from a stopped member's files, verifies it, and renames it to its final name.

import { disturbsNothing } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { diskSpaceForDatabase, largestDatabaseBytes } from "../database-size";
import { isSameId } from "../member-id";
import { etcdOf, fileToolOn, type Planning, settingsOf } from "../planning";
import { addAndPruneSnapshots, freeBytesOnParentDisk } from "../world/disk-space";
import { hasProcess, memberData } from "../world/etcd-world";
import { contentSum, snapshotContent } from "../world/new-ids";
import { changeOwnNode, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";
import { fileVariables, neededBytes, snapshotVariables, timeoutFlag } from "./variables";

/**
 * With `isOfFiles`, the step copies the files of a stopped member instead of requesting a snapshot. This is needed because a member
 * that has had no leader since it started serves no requests.
 * Source: etcd server/embed/serve.go (ReadyNotify).
 */
export function saveSnapshot(planning: Planning, node: string, fileName: string, reason: string, isOfFiles = false) {
  return {
    ...stepOn("etcdSaveSnapshot", planning, node, "snapshot", reason),
    path: `${settingsOf(planning, node).snapshotDirectory}/${fileName}`,
    // The snapshot has the same size as the database. 0 if the member has no database yet.
    databaseBytes: largestDatabaseBytes([etcdOf(planning, node)]),
    fileTool: fileToolOn(planning, node),
    ...(isOfFiles ? { isOfFiles } : {}),
  };
}

/**
 * A copy of the database file lacks the last writes. They are only in the WAL, which etcd replays at startup.
 * Source: etcd server/storage/backend, defaultBatchInterval.
 */
const lastWritesCaveat =
  "if the member crashed and has not restarted since, its last writes (usually 100 ms) are missing";

export type EtcdSaveSnapshotStep = ReturnType<typeof saveSnapshot> & {
  /** Set if the next step downloads the snapshot to this directory on the operator's machine. The download can then start early. */
  readonly downloadDirectory?: string;
  /** True if the snapshot is encrypted after its download, so that the download must not write to that directory. */
  readonly isEncryptedLater?: boolean;
};

/** Says where the next step keeps the snapshot. */
export function beforeDownload({ input }: Planning, step: EtcdSaveSnapshotStep): EtcdSaveSnapshotStep {
  const { directory = ".", recipients } = input.history;
  return { ...step, downloadDirectory: directory, ...(recipients && { isEncryptedLater: true }) };
}

export const savingSnapshot: EtcdStepKind<
  EtcdSaveSnapshotStep,
  "saveEtcdSnapshot" | "verifyEtcdSnapshot" | "keepEtcdSnapshot"
> = {
  kind: "etcdSaveSnapshot",
  effects: ["saveEtcdSnapshot", "verifyEtcdSnapshot", "keepEtcdSnapshot"],
  needs: ["data", "service", "snapshots"],
  disturbs: disturbsNothing,
  describe: (step) =>
    step.isOfFiles === true
      ? `save a snapshot of the stopped member's files to ${step.path} and verify it; ${lastWritesCaveat}`
      : `save a snapshot to ${step.path} and verify it`,
  variables: (step) => ({
    ...snapshotVariables(step.path),
    ...fileVariables(step, true),
    neededBytes: neededBytes(step),
    timeoutFlag: timeoutFlag(step),
    isOfFiles: step.isOfFiles === true,
  }),
  guide: (step) => ({
    title: "Save a snapshot and verify it",
    expected: "`Snapshot saved at`, followed by the path with a `.part` suffix (also on etcd 3.3).",
    verification: { command: `ls -l ${quoteWord(step.path)}`, shows: "a non-empty file with the current time" },
    stop: "Stop if there is no snapshot. Do not remove any member or data without one.",
  }),
  votesAfter: keepVotes,
  isHarmless: () => true,
  sparesItsNode: true,
  needsTools: true,
  act: changeOwnNode((node, { path, databaseBytes, isOfFiles }, effect, world) => {
    const data = memberData(node);
    if (isOfFiles === true ? hasProcess(node) : !node.isRunning) return "connection refused";
    if (data === undefined) return "there is no database";
    if (node.held !== undefined) return "failed to receive from snapshot stream";
    if (isOfFiles !== true && node.certificates !== "good") return "x509: certificate is not valid";
    if (freeBytesOnParentDisk(node) < diskSpaceForDatabase(databaseBytes))
      return "refused: not enough disk space for a snapshot";
    const { memberId, group, revision, isCorrupt, damage } = data;
    const isLearner = world.groups[group]?.members.some((member) => member.isLearner && isSameId(member.id, memberId));
    if (damage === "database") return "could not read the saved snapshot";
    if (isLearner === true && isOfFiles !== true) return "etcdserver: rpc not supported for learner";
    if (effect !== "keepEtcdSnapshot") return {};
    const kept = { path, group, revision, sha256: contentSum(snapshotContent(group, revision, isCorrupt)) };
    return { snapshots: addAndPruneSnapshots(kept, node.snapshots) };
  }),
};
