// The step that sets the owner or mode of a declared file. Its content and modification time stay.

import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { fileAt, setAttributes } from "../world/disk";
import { disturbsFile, type FileStep } from "./file-step";
import type { NodeStepKind } from "./step-kind";

export interface SetFileAttributesStep extends FileStep<"setFileAttributes"> {
  /** user:group */
  readonly owner?: string;
  readonly mode?: string;
}

export const setFileAttributes: NodeStepKind<SetFileAttributesStep, "setFileAttributes"> = {
  kind: "setFileAttributes",
  effects: ["setFileAttributes"],
  needs: ["files", "services"],
  subject: (step) => step.path,
  disturbs: disturbsFile,
  describe: (step) => `set ${attributesText(step)} on ${step.path}`,
  variables: (step) => ({ owner: step.owner, mode: step.mode, change: `${attributesText(step)} on ${step.path}` }),
  guide: (step) => ({
    title: `Set ${attributesText(step)} on ${step.path}`,
    expected: noOutputExpected,
    verification: { command: `stat -L -c '%U:%G %04a' ${quoteWord(step.path)}`, shows: attributesText(step) },
    stop: stopOnError,
  }),
  act(world, { node, path, owner, mode }) {
    const file = fileAt(world, node, path);
    if (file.state !== "present") return { world, error: `refused: ${path} does not exist` };
    return { world: setAttributes(world, node, path, knownFields({ owner, mode })) };
  },
};

function attributesText({ owner, mode }: SetFileAttributesStep): string {
  return [owner && `owner ${owner}`, mode && `mode ${mode}`].filter(Boolean).join(" and ");
}
