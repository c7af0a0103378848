// Saves a snapshot from the node's own endpoint, or from the files of a member that stands still, verifies it and gives it its name.

import { quoteWord } from "../../core/quote";
import { roomForDatabase } from "../database-size";
import { isSameId } from "../member-id";
import { databaseBytesOn, fileToolOn, type Planning, settingsOf } from "../planning";
import { freeBytesAbove, keepAmong } from "../world/disk-space";
import { hasProcess, memberData } from "../world/etcd-world";
import { contentSum, snapshotContent } from "../world/new-ids";
import { changeOwnNode, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";
import { fileVariables, neededBytes, snapshotVariables, timeoutFlag } from "./variables";

/**
 * `isOfFiles`: the member stands still. One that has seen no leader since its start serves nobody, so that it cannot be asked.
 * Source: etcd server/embed/serve.go (ReadyNotify).
 */
export function saveSnapshot(planning: Planning, node: string, fileName: string, reason: string, isOfFiles = false) {
  return {
    ...stepOn("etcdSaveSnapshot", planning, node, "snapshot", reason),
    path: `${settingsOf(planning, node).snapshotDirectory}/${fileName}`,
    // That of the snapshot, too. In a forecast the member is still to be started, and has told no size yet.
    databaseBytes: databaseBytesOn(planning, node) ?? 0,
    fileTool: fileToolOn(planning, node),
    ...(isOfFiles ? { isOfFiles } : {}),
  };
}

/** Those are in its log alone, which only a start reads. Source: etcd server/storage/backend, defaultBatchInterval. */
const unwritten = "if it crashed and has not been started since, its last writes (100 ms as a rule) are not in it";

export type EtcdSaveSnapshotStep = ReturnType<typeof saveSnapshot>;

export const savingSnapshot: EtcdStepKind<
  EtcdSaveSnapshotStep,
  "saveEtcdSnapshot" | "verifyEtcdSnapshot" | "keepEtcdSnapshot"
> = {
  kind: "etcdSaveSnapshot",
  effects: ["saveEtcdSnapshot", "verifyEtcdSnapshot", "keepEtcdSnapshot"],
  describe: (step) =>
    `save a snapshot ${step.isOfFiles === true ? "of the files of the member that stands still " : ""}to ${step.path} and verify it${step.isOfFiles === true ? `; ${unwritten}` : ""}`,
  variables: (step) => ({
    ...snapshotVariables(step.path),
    ...fileVariables(step, true),
    neededBytes: neededBytes(step),
    timeoutFlag: timeoutFlag(step),
    isOfFiles: step.isOfFiles === true,
  }),
  guide: (step) => ({
    title: "Save a snapshot and verify it",
    expected: "`Snapshot saved at` and the path with `.part` at its end (etcd 3.3 prints it too).",
    verification: { command: `ls -l ${quoteWord(step.path)}`, shows: "the file, not empty, of this minute" },
    stop: "Stop if there is no snapshot: take nothing away from the cluster without one.",
  }),
  ballotAfter: keepVotes,
  isHarmless: () => true,
  sparesItsNode: true,
  needsTools: true,
  act: changeOwnNode((node, { path, databaseBytes, isOfFiles }, effect, world) => {
    const data = memberData(node);
    if (isOfFiles === true ? hasProcess(node) : !node.isRunning) return "connection refused";
    if (data === undefined) return "there is no database";
    if (isOfFiles !== true && node.certificates !== "good") return "x509: certificate is not valid";
    if (freeBytesAbove(node) < roomForDatabase(databaseBytes)) return "refused: a snapshot has no room";
    const { memberId, group, revision, isCorrupt, damage } = data;
    const isLearner = world.groups[group]?.members.some((member) => member.isLearner && isSameId(member.id, memberId));
    if (damage === "database") return "the snapshot cannot be read back";
    if (isLearner === true && isOfFiles !== true) return "etcdserver: rpc not supported for learner";
    if (effect !== "keepEtcdSnapshot") return {};
    const kept = { path, group, revision, sha256: contentSum(snapshotContent(group, revision, isCorrupt)) };
    return { snapshots: keepAmong(kept, node.snapshots) };
  }),
};
