// `quorate retire` and `quorate add-node`: edit the nodes and etcd members in the declaration. Neither contacts a node.

import type { Command } from "commander";
import { quoteWord } from "../../core/quote";
import { withoutNodes } from "../../nodes/files/tree/change-nodes";
import { type AddOptions, addNodes } from "../../project/members/add-node";
import { type RetireOptions, retireNodes } from "../../project/members/retire";
import { StackEdit } from "../../project/members/stack-edit";
import { type CommandContext, type LocationOptions, runCommand, withLocation } from "../context";
import { editDeclaration } from "./edit-declaration";

type CommonOptions = LocationOptions & { readonly json?: boolean };

const ownPods = "give each new node the `values`, pods and services that the other nodes have, with its own address";

/** Adds `retire` and `add-node` to the program. */
export function register(program: Command, context: CommandContext): void {
  withLocation(
    program
      .command("retire")
      .argument("<node...>", "names of the nodes to remove")
      .description("mark nodes for removal; the next `up` removes their members"),
  )
    .option("--gone", "never contact the machines again (they were destroyed or their addresses were reused)")
    .option("--peer-url <url>", "peer URL of an undeclared member to retire; pass its etcd name as <node>")
    .option("-j, --json", "print the result as JSON")
    .addHelpText("after", "\nExample:\n  quorate retire -s prod cp-2")
    .action((nodes: readonly string[], options: CommonOptions & RetireOptions) =>
      editStack(
        context,
        options,
        {
          nodes,
          changed: nodes,
          inProgram: `if the program uses withFiles, remove ${nodes.join(", ")} from its index.yaml`,
        },
        (edit) => retireNodes(edit, [...new Set(nodes)], options),
      ),
    );
  withLocation(
    program
      .command("add-node")
      .argument("<node=address...>", "each new node's name and IP address")
      .description("declare new nodes; the next `up` joins them to the cluster"),
  )
    .option("--like <node>", "node to copy access settings, values and manifests from (default: the first member)")
    .option("-j, --json", "print the result as JSON")
    .addHelpText("after", "\nExample:\n  quorate add-node -s prod cp-3=10.0.0.13")
    .action((nodes: readonly string[], options: CommonOptions & AddOptions) =>
      editStack(
        context,
        options,
        {
          nodes: options.like === undefined ? [] : [options.like],
          inProgram: ownPods,
          changed: nodes.map((text) => text.split("=")[0] ?? ""),
        },
        (edit) => addNodes(edit, nodes, options),
      ),
    );
}

/** Runs `change`, which returns the operator's next steps. The files are saved only if the entire change succeeds. */
function editStack(
  context: CommandContext,
  options: CommonOptions,
  {
    changed,
    ...request
  }: { readonly nodes: readonly string[]; readonly changed: readonly string[]; readonly inProgram?: string },
  change: (edit: StackEdit) => readonly string[],
): Promise<void> {
  return runCommand(context, () =>
    editDeclaration(context, options, {
      ...request,
      files: { readsSecrets: false, change: (tree) => withoutNodes(tree, changed) },
      unchanged: "already declared; nothing was changed",
      edit(settings, { project, name }) {
        const edit = new StackEdit(settings, project.programDirectory);
        return edit.finish([
          ...change(edit),
          `run \`quorate preview --stack ${quoteWord(name)}\`, which prints the next command`,
        ]);
      },
    }),
  );
}
