// Copies a snapshot from the operator's machine to the node. The file is streamed to the standard input of the step's script.

import { disturbsNothing } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { noOutputExpected } from "../../core/step-kind";
import { diskSpaceForDatabase, reservedDiskBytes } from "../database-size";
import { fileToolOn, type Planning } from "../planning";
import type { EtcdMemberSettings } from "../settings";
import { addAndPruneSnapshots, databaseBytes, freeBytesOnParentDisk } from "../world/disk-space";
import { contentSum, snapshotContent } from "../world/new-ids";
import { changeOwnNode, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";
import { fileVariables, snapshotVariables } from "./variables";

export function deliverSnapshot(planning: Planning, node: string, localFile: string, path: string, sha256: string) {
  const base = stepOn("etcdDeliverSnapshot", planning, node, path, `${node} will be restored from this snapshot`);
  return { ...base, localFile, path, sha256, fileTool: fileToolOn(planning, node) };
}

export type EtcdDeliverSnapshotStep = ReturnType<typeof deliverSnapshot> & {
  /** The node that an encrypted `localFile` was copied from. The snapshot is taken from there if it cannot be decrypted. */
  readonly original?: { readonly node: string; readonly at: EtcdMemberSettings; readonly path: string };
};

export const deliveringSnapshot: EtcdStepKind<EtcdDeliverSnapshotStep, "deliverEtcdSnapshot"> = {
  kind: "etcdDeliverSnapshot",
  effects: ["deliverEtcdSnapshot"],
  needs: ["snapshots"],
  disturbs: disturbsNothing,
  describe: (step) =>
    `copy the ${step.localFile ? `snapshot ${step.localFile}` : "collected snapshot"} from this machine to ${step.path}`,
  variables: (step) => ({
    ...snapshotVariables(step.path),
    ...fileVariables(step),
    localFile: step.localFile,
    sha256: step.sha256,
    roomLeftBytes: String(reservedDiskBytes),
  }),
  guide: (step) => ({
    title: "Copy the snapshot to the node",
    expected: noOutputExpected,
    verification: { command: `sha256sum ${quoteWord(step.path)}`, shows: step.sha256 },
    stop: "Stop if the checksum differs.",
  }),
  votesAfter: keepVotes,
  act: changeOwnNode((node, { path, sha256, localFile }, _effect, world) => {
    const backup = world.backups.find((kept) => kept.sha256 === sha256);
    if (backup === undefined) return `${localFile} does not match the expected checksum`;
    if (freeBytesOnParentDisk(node) < diskSpaceForDatabase(databaseBytes.usual))
      return "refused: not enough disk space for a snapshot";
    const { revision } = backup;
    const isSourceOf = (key: string) =>
      [false, true].some((isCorrupt) => contentSum(snapshotContent(key, revision, isCorrupt)) === sha256);
    const group = Object.keys(world.groups).find(isSourceOf) ?? "";
    return { snapshots: addAndPruneSnapshots({ path, group, revision, sha256 }, node.snapshots) };
  }),
};
