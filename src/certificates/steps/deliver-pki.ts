// Puts certificates and keys of an archive in place on a node that lost them.

import type { StepKind } from "../../core/step-kind";

/** Where an archive is unpacked before any of it is put in place. On the node, readable by root only. */
const stageDirectory = "/var/lib/quorate/pki-staged";

/**
 * Puts what such an archive holds below `paths` in place. A file that is there with another content refuses the step before
 * anything is changed, unless a folder is named that keeps it.
 */
export interface DeliverPkiStep {
  readonly kind: "deliverPki";
  readonly node: string;
  /** Why, in the operator's words, one sentence. */
  readonly reason: string;
  /** Absolute paths; what else the archive holds stays in it. */
  readonly paths: readonly string[];
  /** The archive on the operator's machine. */
  readonly localFile: string;
  /** SHA-256 of the archive as it was collected, hex. */
  readonly sha256: string;
  /** Files with another content are replaced, and archived here first. */
  readonly archiveDirectory?: string;
}

export const deliverPki = {
  kind: "deliverPki",
  effects: ["stagePki", "installPki"],
  variables: (step) => ({
    stageDirectory,
    isReplacing: step.archiveDirectory !== undefined,
    archive: `${stageDirectory}/archive.tar.gz`,
    contents: `${stageDirectory}/contents`,
    parts: step.paths.map((path) => ({ path, staged: `.${path}` })),
  }),
} as const satisfies Partial<StepKind<DeliverPkiStep>>;
