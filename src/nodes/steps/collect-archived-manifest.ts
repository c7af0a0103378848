// The step that prints a replaced manifest, so that the operator's machine can compare it with the current one.

import { limits } from "../../core/limits";
import type { StepKind } from "../../core/step-kind";

/** Prints an archived file. Changes nothing. */
export interface CollectArchivedManifestStep {
  readonly kind: "collectArchivedManifest";
  readonly node: string;
  /** One sentence that explains the step to the operator. */
  readonly reason: string;
  /** The path of the archived file on the node. */
  readonly archived: string;
}

/** The size limit leaves a wide margin: typical manifests are 2 to 5 KB. */
const manifestBytesMax = limits.manifestBytes.max;

export const collectArchivedManifest = {
  kind: "collectArchivedManifest",
  effects: ["printArchivedManifest"],
  variables: () => ({ manifestBytesMax }),
} as const satisfies Partial<StepKind<CollectArchivedManifestStep>>;
