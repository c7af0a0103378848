// The step that restores certificates and keys from an archive to a node that lost them.

import type { StepKind } from "../../core/step-kind";

/** The directory on the node where the archive is unpacked before installation. Readable only by root. */
const stageDirectory = "/var/lib/quorate/pki-staged";

/**
 * Installs the files in `paths` from the backup archive. If a file already exists with different content, the step fails before it
 * changes anything. If `archiveDirectory` is set, the step replaces such a file instead.
 */
export interface DeliverPkiStep {
  readonly kind: "deliverPki";
  readonly node: string;
  /** One sentence that explains the step to the operator. */
  readonly reason: string;
  /** Absolute paths. Other files in the archive are not installed. */
  readonly paths: readonly string[];
  /** Existing symbolic links that get the target they have in the archive, after the files are installed. Default: none. */
  readonly links?: readonly string[];
  /** The archive on the operator's machine. */
  readonly localFile: string;
  /** SHA-256 of the archive as it was collected, hex. */
  readonly sha256: string;
  /** If set, existing files with different content are saved in this directory on the node and then replaced. */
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
    changedLinks: (step.links ?? []).map((path) => ({ path, staged: `.${path}`, temporary: `${path}.quorate-staged` })),
  }),
} as const satisfies Partial<StepKind<DeliverPkiStep>>;
