// The --verbose option of the commands that contact a node or a director.

import type { Command } from "commander";
import { verboseVariable } from "../../core/verbose";
import type { CommandContext } from "../context";

const verboseCommands = new Set([
  "backup create",
  "backup diff",
  "backup stream",
  "capture",
  "destroy",
  "doctor",
  "fleet doctor",
  "fleet preview",
  "fleet up",
  "init",
  "inventory",
  "preview",
  "refresh",
  "rehearse",
  "restore",
  "runbook",
  "trust",
  "undelete",
  "undo",
  "up",
  "watch",
]);

/** Adds --verbose to each command below `parent` that is listed in `verboseCommands` and does not have the option yet. */
export function addVerboseOption(parent: Command, context: CommandContext, parentNames: readonly string[] = []): void {
  for (const command of parent.commands) {
    const names = [...parentNames, command.name()];
    addVerboseOption(command, context, names);
    if (!verboseCommands.has(names.join(" ")) || command.options.some(({ long }) => long === "--verbose")) continue;
    command
      .option("--verbose", "log requests to nodes and directors, and their responses, to stderr; secrets are omitted")
      .on("option:verbose", () => {
        // Copy `context.env`, because it may be `process.env`. `withVerboseSetting` and the provider read the new variable.
        context.env = { ...context.env, [verboseVariable]: "1" };
      });
  }
}
