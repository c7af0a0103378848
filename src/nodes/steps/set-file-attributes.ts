// The step that sets the owner, mode or SELinux label of a declared file. Its content and modification time stay.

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
  /** An SELinux type. */
  readonly label?: string;
}

export const setFileAttributes: NodeStepKind<SetFileAttributesStep, "setFileAttributes"> = {
  kind: "setFileAttributes",
  effects: ["setFileAttributes"],
  needs: ["files", "services"],
  subject: (step) => step.path,
  disturbs: disturbsFile,
  describe: (step) => `set ${attributesText(step)} on ${step.path}`,
  variables: (step) => ({
    owner: step.owner,
    mode: step.mode,
    label: step.label,
    change: `${attributesText(step)} on ${step.path}`,
  }),
  guide: (step) => ({
    title: `Set ${attributesText(step)} on ${step.path}`,
    expected: noOutputExpected,
    verification: {
      command: `stat -L -c '%U:%G %04a${step.label === undefined ? "" : " %C"}' ${quoteWord(step.path)}`,
      shows: attributesText(step),
    },
    stop: stopOnError,
  }),
  act(world, { node, path, owner, mode, label: type }) {
    const file = fileAt(world, node, path);
    if (file.state !== "present") return { world, error: `refused: ${path} does not exist` };
    const label = file.label && type !== undefined ? { ...file.label, type } : undefined;
    return { world: setAttributes(world, node, path, knownFields({ owner, mode, label })) };
  },
};

function attributesText({ owner, mode, label }: SetFileAttributesStep): string {
  return [owner && `owner ${owner}`, mode && `mode ${mode}`, label && `label ${label}`].filter(Boolean).join(" and ");
}
