// Copies a snapshot from the node to the operator's machine. The copy is kept only if its checksum matches.

import { disturbsNothing } from "../../core/disturbance";
import { knownFields } from "../../core/known-fields";
import { type CopyLabel, describeProtection } from "../local-copy";
import type { Planning } from "../planning";
import { parseVariantFile } from "../variant";
import { happened, refused, worldNode } from "../world/etcd-world";
import { kubeSystemUidOf } from "../world/kube-system";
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
  /** Set if the copy stays on the operator's machine. */
  readonly label?: CopyLabel;
  /** The age public keys that such a copy is encrypted to. */
  readonly recipients?: readonly string[];
}

const variantExplanation =
  ": the members have different data and the correct version is unknown, so each version is saved";

/** The error for a copy with the wrong checksum. */
export const snapshotMismatchMessage =
  "the received file does not match the verified snapshot: the file has changed, or the node's login shell prints extra output";

export function collectSnapshot(planning: Planning, node: string, snapshot: CollectedSnapshot, reason: string) {
  const kept: CollectedSnapshot = { ...snapshot, ...knownFields({ recipients: planning.input.history.recipients }) };
  return { ...stepOn("etcdCollectSnapshot", planning, node, snapshot.path, reason), ...kept };
}

export type EtcdCollectSnapshotStep = ReturnType<typeof collectSnapshot>;

export const collectingSnapshot: EtcdStepKind<EtcdCollectSnapshotStep, "collectEtcdSnapshot"> = {
  kind: "etcdCollectSnapshot",
  effects: ["collectEtcdSnapshot"],
  needs: ["snapshots"],
  disturbs: disturbsNothing,
  describe: (step) =>
    `copy ${step.path} to ${step.localFile ?? "a file"} on this machine${step.isVariant === true ? variantExplanation : ""}${step.label ? `; ${describeProtection(step.recipients)}` : ""}`,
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
    const uid = kubeSystemUidOf(world, found.group);
    const identity = step.label && { ...step.label.identity, ...(uid !== undefined && { kubeSystem: { uid } }) };
    const file = `collected/${sha256.slice(0, 12)}.db`;
    const backup = { file, sha256, revision, takenAtSeconds: world.timeSeconds, ...knownFields({ identity }) };
    return happened({ ...world, backups: [...world.backups.filter((kept) => kept.sha256 !== sha256), backup] });
  },
};
