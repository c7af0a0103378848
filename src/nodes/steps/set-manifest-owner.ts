// The step that sets a manifest's owner to the declared one.

import { onNode } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { setManifestAttributes } from "../world/manifest-files";
import { nodeOf } from "../world/node-world";
import { describeMissing, type ManifestStep, manifestPath, type NodeStepKind } from "./step-kind";

export interface SetManifestOwnerStep extends ManifestStep<"setManifestOwner"> {
  readonly pod: string;
  /** user:group */
  readonly owner: string;
}

export const setManifestOwner: NodeStepKind<SetManifestOwnerStep, "setManifestOwner"> = {
  kind: "setManifestOwner",
  effects: ["setManifestOwner"],
  needs: ["manifests"],
  subject: (step) => step.fileName,
  disturbs: (step) => onNode(step, "access", manifestPath(step)),
  describe: (step) => `change the owner of ${manifestPath(step)} to ${step.owner}`,
  variables: (step) => ({ target: manifestPath(step) }),
  guide: (step) => ({
    title: `Change the owner of the ${step.pod} manifest to ${step.owner}`,
    expected: noOutputExpected,
    verification: { command: `stat -c '%U:%G' ${quoteWord(manifestPath(step))}`, shows: step.owner },
    stop: stopOnError,
  }),
  act: (world, step) =>
    nodeOf(world, step.node).manifests[step.fileName] === undefined
      ? { world, error: describeMissing(step) }
      : { world: setManifestAttributes(world, step.node, step.fileName, { owner: step.owner }) },
};
