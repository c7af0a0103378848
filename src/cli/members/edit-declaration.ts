// Applies the edit of `retire`, `add-node` or `readdress`. A stack config file is rewritten; for a hand-written program, the edit is printed.

import { isDeepStrictEqual } from "node:util";
import { inputError } from "../../core/errors";
import { findStack } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import type { FileTree } from "../../nodes/files/tree/tree";
import { hasHandWrittenProgram } from "../../project/hand-written";
import {
  encryptedValuesOf,
  openSecretValues,
  plainManifests,
  protectManifests,
  setSecretValues,
} from "../../project/manifest-secrets";
import { ProgramSettings, type Settings } from "../../project/members/program-settings";
import type { DeclarationEdit } from "../../project/members/stack-edit";
import { applyEdits } from "../../project/node-files/edits";
import { crypterOfTree, planTreeChange, readStoredTree } from "../../project/node-files/stored-tree";
import { exitCodes } from "../../reports/text/verdict";
import { type DeclaredControlPlane, declaredControlPlanes } from "../../stack/declared-control-planes";
import { type CommandContext, type LocationOptions, locate } from "../context";

interface EditRequest {
  /** Existing nodes that the command names. They select the control plane, if a program declares several. */
  readonly nodes: readonly string[];
  /** The output if nothing has to change. */
  readonly unchanged: string;
  /** What the owner of a program must do in addition, because only its results are known. */
  readonly inProgram?: string;
  /** Adapts the nodes' declared files. Called after `edit`. */
  readonly files?: { readonly readsSecrets: boolean; change(tree: FileTree): FileTree } | undefined;
  edit(settings: Settings, stack: ReturnType<typeof findStack>): DeclarationEdit;
}

/** Returns the exit code. It is `blocked` if the operator has to edit the program. */
export async function editDeclaration(
  context: CommandContext,
  options: LocationOptions & { readonly json?: boolean },
  request: EditRequest,
): Promise<number> {
  const location = locate(context, options);
  const stack = findStack(location);
  const print = (json: object, lines: readonly string[], { changes, nextSteps }: DeclarationEdit): void => {
    const steps = nextSteps.map((step, index) => `  ${index + 1}. ${step}`);
    const text = changes.length === 0 ? request.unchanged : [...lines, "", "Next:", ...steps].join("\n");
    context.stdout.write(`${options.json === true ? JSON.stringify(json) : text}\n`);
  };
  const { isFile, path } = StackConfig.read(stack.project, stack.name);
  // Only a stack in Pulumi Cloud can do without a config file.
  if (!isFile && stack.backend.isRemote !== true)
    throw inputError(`${path} does not exist`, { hint: "check the value of --stack" });
  if (!hasHandWrittenProgram(location)) {
    const made = await StackConfig.change(stack.project, stack.name, async (config) => {
      const edit = request.edit(config, stack);
      if (edit.changes.length === 0) return edit;
      const crypter = request.files?.readsSecrets ? await crypterOfTree(stack, location) : undefined;
      const before = readStoredTree(stack, crypter);
      const after = request.files?.change(before) ?? before;
      const tree = isDeepStrictEqual(before, after) ? undefined : planTreeChange(stack, before, after, crypter);
      const { manifests: copies = new Map() } = edit;
      const values = encryptedValuesOf(stack);
      const secrets =
        plainManifests(copies, values).length === 0 ? { values } : await openSecretValues(stack, location);
      const manifests = protectManifests(copies, copies, secrets);
      tree?.prepare(config);
      setSecretValues(config, manifests);
      // The stack config file is written last, so that it never refers to a missing file.
      const created = [...manifests.files].map(
        ([file, text]) => ({ file, action: "create", text, mode: 0o644 }) as const,
      );
      applyEdits([...(tree?.edits ?? []), ...created]);
      config.write();
      return {
        ...edit,
        lines: [...edit.lines, ...(tree?.edits ?? []).map(({ action, file }) => `${action}d ${file}`)],
      };
    });
    print({ changes: made.changes }, made.lines.map(indented), made);
    return exitCodes.asWanted;
  }
  const declared = chooseControlPlane(await declaredControlPlanes(location, "backup"), request.nodes);
  const settings = new ProgramSettings(declared);
  const edit = request.edit(settings, stack);
  const { instructions } = settings;
  if (instructions.some((text) => text.includes("[secret]")))
    instructions.push("replace [secret] with the program's own value");
  if (instructions.length > 0 && request.inProgram !== undefined) instructions.push(request.inProgram);
  const title = `Nothing was written, because your program declares ${declared.resource}. Make these changes to its arguments:`;
  const nextSteps = edit.nextSteps.map(declared.mask);
  print({ changes: [], instructions }, [title, ...instructions.map(indented)], { ...edit, nextSteps });
  return instructions.length === 0 ? exitCodes.asWanted : exitCodes.blocked;
}

function chooseControlPlane(all: readonly DeclaredControlPlane[], nodes: readonly string[]): DeclaredControlPlane {
  const hasNodes = ({ controlPlane }: DeclaredControlPlane) =>
    nodes.every((node) => Object.hasOwn(controlPlane.nodes, node));
  const [chosen, other] = all.length === 1 ? all : all.filter(hasNodes);
  if (chosen !== undefined && other === undefined) return chosen;
  if (all.length === 0)
    throw inputError("the program declares no ControlPlane", { hint: "check the value of --stack" });
  throw inputError(`the node names do not identify one of ${all.map(({ resource }) => resource).join(", ")}`, {
    hint: "edit the program by hand, as docs/how-to/change-members.md describes; for add-node, name an existing node with --like",
  });
}

function indented(text: string): string {
  return text.replace(/^/gm, "  ");
}
