// Prints a manifest that a step has replaced, for the operator's machine to compare it with what is there now.

import { limits } from "../../core/limits";
import type { StepKind } from "../../core/step-kind";

/** Prints a file of the archive. It changes nothing. */
export interface CollectArchivedManifestStep {
  readonly kind: "collectArchivedManifest";
  readonly node: string;
  /** Why, in the operator's words, one sentence. */
  readonly reason: string;
  /** Its path on the node. */
  readonly archived: string;
}

/** The kubelet's own manifests have 2 to 5 KB. */
const manifestBytesMax = limits.manifestBytes.max;

export const collectArchivedManifest = {
  kind: "collectArchivedManifest",
  effects: ["printArchivedManifest"],
  variables: () => ({ manifestBytesMax }),
} as const satisfies Partial<StepKind<CollectArchivedManifestStep>>;
