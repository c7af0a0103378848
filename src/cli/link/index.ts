// `quorate link`: links this installation of quorate into a project's node_modules, without running the project.
// The project's npm scripts call it. Users of the Pulumi CLI run it after they clone a project.

import * as path from "node:path";
import type { Command } from "commander";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { readProject } from "../../engine/project";
import { pluginDirectory } from "../../project/links";
import { type CommandContext, runCommand } from "../context";
import { expectsPackage, repairProject } from "./repair";

export function register(program: Command, context: CommandContext): void {
  program
    .command("link")
    .description("link quorate into a project for the Pulumi CLI and editors")
    .option("-C, --cwd <dir>", "run as if started in this directory")
    .addHelpText(
      "after",
      "\nWorks offline. `npm ci` and every quorate command that uses the project also create the links." +
        "\n\nExample:\n  quorate link",
    )
    .action(({ cwd = "." }: { readonly cwd?: string }) =>
      runCommand(context, async () => link(context, path.resolve(context.cwd, cwd))),
    );
}

function link(context: CommandContext, folder: string): void {
  const project = readProject(folder);
  if (!expectsPackage(project))
    throw inputError(`${project.file} does not load the plugin from ./${pluginDirectory}`, {
      hint: advice`add that path to plugins.providers under the name quorate, or create a project with ${quorate("init", "DIR")}`,
    });
  const notes = repairProject(project.root);
  context.stdout.write(
    `${(notes.length > 0 ? notes : [`quorate is already available in ${project.root}`]).join("\n")}\n`,
  );
}
