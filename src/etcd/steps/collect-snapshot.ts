// Copies a snapshot from the node to the operator's machine. The copy is kept only if its checksum matches.

import { disturbsNothing } from "../../core/disturbance";
import type { Planning } from "../planning";
import { parseVariantFile } from "../variant";
import { happened, refused, worldNode } from "../world/etcd-world";
import { type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

interface CollectedSnapshot {
  readonly path: string;
  /**
   * The path on the operator's machine to which the snapshot is downloaded. The file name contains the snapshot's revision, time and
   * checksum. If `localFile` is not set, the caller chooses the path.
   */
  readonly localFile?: string;
  readonly sha256: string;
  /** True if the members have different data, and this snapshot is one of the differing versions. */
  readonly isVariant?: true;
}

const variantExplanation =
  ": the members have different data and the correct version is unknown, so each version is saved";

/** The error for a copy with the wrong checksum. */
export const snapshotMismatchMessage =
  "the received file does not match the verified snapshot: the file has changed, or the node's login shell prints extra output";

export function collectSnapshot(planning: Planning, node: string, snapshot: CollectedSnapshot, reason: string) {
  return { ...stepOn("etcdCollectSnapshot", planning, node, snapshot.path, reason), ...snapshot };
}

export type EtcdCollectSnapshotStep = ReturnType<typeof collectSnapshot>;

export const collectingSnapshot: EtcdStepKind<EtcdCollectSnapshotStep, "collectEtcdSnapshot"> = {
  kind: "etcdCollectSnapshot",
  effects: ["collectEtcdSnapshot"],
  needs: ["snapshots"],
  disturbs: disturbsNothing,
  describe: (step) =>
    `copy ${step.path} to ${step.localFile ?? "a file"} on this machine${step.isVariant === true ? variantExplanation : ""}`,
  variables: ({ path }) => ({ path }),
  guide: (step) => ({
    title: "Copy the snapshot to your machine",
    expected: "The binary snapshot. Redirect it to a file on your machine (ssh NODE 'sudo sh -s' < SCRIPT > FILE).",
    verification: { command: "sha256sum FILE", shows: step.sha256 },
    stop: "Stop if the checksum differs.",
  }),
  sparesItsNode: true,
  votesAfter: keepVotes,
  act: (world, step) => {
    const found = worldNode(world, step.node).snapshots.find((snapshot) => snapshot.path === step.path);
    if (found === undefined) return refused(world, `${step.path}: No such file or directory`);
    const variant = parseVariantFile(step.localFile ?? "");
    if (variant !== undefined) return happened({ ...world, variants: [...(world.variants ?? []), variant] });
    const { sha256, revision } = found;
    const backup = { file: `collected/${sha256.slice(0, 12)}.db`, sha256, revision, takenAtSeconds: world.timeSeconds };
    return happened({ ...world, backups: [...world.backups.filter((kept) => kept.sha256 !== sha256), backup] });
  },
};
