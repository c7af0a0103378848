// Copies a snapshot from the node to the operator's machine. The adapter runs it there, and keeps only what has the sum.

import type { Planning } from "../planning";
import { parseVariantFile } from "../variant";
import { happened, refused, worldNode } from "../world/etcd-world";
import { type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

interface CollectedSnapshot {
  readonly path: string;
  /** Where a plan keeps it on the operator's machine; its name says what is known of it. Not given: the caller says where. */
  readonly localFile?: string;
  readonly sha256: string;
  /** It is one variant of data that differs between the members. */
  readonly isVariant?: true;
}

const variantWords = ": the members' data differ and nothing proves which is right, so each variant is kept";

/** Why what has arrived is not kept. */
export const otherSnapshotWords =
  "what has arrived is not the snapshot that was verified: the file has changed, or the login shell of the node prints something";

export function collectSnapshot(planning: Planning, node: string, snapshot: CollectedSnapshot, reason: string) {
  return { ...stepOn("etcdCollectSnapshot", planning, node, snapshot.path, reason), ...snapshot };
}

export type EtcdCollectSnapshotStep = ReturnType<typeof collectSnapshot>;

export const collectingSnapshot: EtcdStepKind<EtcdCollectSnapshotStep, "collectEtcdSnapshot"> = {
  kind: "etcdCollectSnapshot",
  effects: ["collectEtcdSnapshot"],
  describe: (step) =>
    `copy ${step.path} to ${step.localFile ?? "a file"} on this machine${step.isVariant === true ? variantWords : ""}`,
  variables: ({ path }) => ({ path }),
  guide: (step) => ({
    title: "Bring the snapshot to your machine",
    expected:
      "The bytes of the snapshot: send them into a file on your machine (ssh NODE 'sudo sh -s' < SCRIPT > FILE).",
    verification: { command: "sha256sum FILE", shows: step.sha256 },
    stop: "Stop if the sum differs.",
  }),
  sparesItsNode: true,
  ballotAfter: keepVotes,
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
