// The step that sets the owner, mode or SELinux label of a node's declared files. Their content and modification time stay.

import { onNode } from "../../core/disturbance";
import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { fileAt, setAttributes } from "../world/disk";
import type { FileStep } from "./file-step";
import type { NodeStepKind } from "./step-kind";

interface Attributes {
  readonly path: string;
  /** user:group */
  readonly owner?: string;
  readonly mode?: string;
  /** An SELinux type. */
  readonly label?: string;
}

export interface SetFileAttributesStep extends FileStep<"setFileAttributes">, Attributes {
  /** The node's other files. */
  readonly others?: readonly Attributes[];
}

function attributesIn(step: SetFileAttributesStep): readonly Attributes[] {
  return [step, ...(step.others ?? [])];
}

/** Replaces one node's steps of this kind by a single one, at the start. */
export function mergeAttributes<Step extends { readonly kind: string }>(
  steps: readonly (Step | SetFileAttributesStep)[],
): readonly (Step | SetFileAttributesStep)[] {
  const all = steps.filter((step): step is SetFileAttributesStep => step.kind === "setFileAttributes");
  const [first, ...rest] = all;
  if (first === undefined || rest.length === 0) return steps;
  const others = rest.map(({ path, owner, mode, label }) => ({ path, ...knownFields({ owner, mode, label }) }));
  const { problem: _problem, ...step } = first;
  const wakes = all.find((own) => own.wakes !== undefined)?.wakes;
  const merged = { ...step, others, reason: "they differ from the declaration", ...knownFields({ wakes }) };
  return [merged, ...steps.filter(({ kind }) => kind !== "setFileAttributes")];
}

export const setFileAttributes: NodeStepKind<SetFileAttributesStep, "setFileAttributes"> = {
  kind: "setFileAttributes",
  effects: ["setFileAttributes"],
  needs: ["files", "services"],
  subject: (step) => pathsOf(step).join(", "),
  disturbs: (step) => [
    ...pathsOf(step).flatMap((path) => onNode(step, "access", path)),
    ...onNode(step, "pods", step.wakes),
  ],
  describe: (step) => `set ${changeText(step)}`,
  variables: (step) => ({
    files: attributesIn(step).map(({ path, owner, mode, label }) => ({ path, owner, mode, label })),
    change: changeText(step),
  }),
  guide(step) {
    const hasLabel = attributesIn(step).some(({ label }) => label !== undefined);
    return {
      title: `Set ${changeText(step)}`,
      expected: noOutputExpected,
      verification: {
        command: `stat -L -c '%U:%G %04a${hasLabel ? " %C" : ""}' ${pathsOf(step).map(quoteWord).join(" ")}`,
        shows: attributesIn(step).map(attributesText).join("; "),
      },
      stop: stopOnError,
    };
  },
  act(before, step) {
    let world = before;
    for (const { path, owner, mode, label: type } of attributesIn(step)) {
      const file = fileAt(world, step.node, path);
      if (file.state !== "present") return { world, error: `refused: ${path} does not exist` };
      const label = file.label && type !== undefined ? { ...file.label, type } : undefined;
      world = setAttributes(world, step.node, path, knownFields({ owner, mode, label }));
    }
    return { world };
  },
};

export function pathsOf(step: SetFileAttributesStep): readonly string[] {
  return attributesIn(step).map(({ path }) => path);
}

function changeText(step: SetFileAttributesStep): string {
  return step.others === undefined
    ? `${attributesText(step)} on ${step.path}`
    : `the owner and mode of ${step.others.length + 1} files`;
}

function attributesText({ owner, mode, label }: Attributes): string {
  return [owner && `owner ${owner}`, mode && `mode ${mode}`, label && `label ${label}`].filter(Boolean).join(" and ");
}
