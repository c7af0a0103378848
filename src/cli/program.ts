// Parses a command line and runs the command. Only the code that this command needs is loaded.

import { Command } from "commander";
import { removedFlags } from "../core/consent/removed";
import { inputError } from "../core/errors";
import { packageVersion } from "../core/package-root";
import { guardArguments } from "./argument-guard";
import { type CommandGroup, commandGroups } from "./command-groups";
import { type CommandContext, reportError } from "./context";
import { arrangeHelp } from "./help-sections";

/** Runs `quorate <args>`. Pass a `program` to change how commander prints and exits. */
export async function runCommandLine(
  args: readonly string[],
  context: CommandContext,
  program: Command = new Command(),
): Promise<void> {
  const removed = args.find((word) => removedFlags.includes(word));
  if (removed !== undefined) {
    const hint = "run the command without it, and pass the ID that its refusal prints to --accept";
    return reportError(context, inputError(`${removed} was removed`, { hint }));
  }
  let detachOperator = (): void => undefined;
  program.hook("preAction", (_program, command) => {
    const { attachOperator } = require("./operator") as typeof import("./operator");
    detachOperator = attachOperator(context, usesProject(command), command.opts().accept);
  });
  await defineCommands(program, groupsFor(args), context)
    .parseAsync(args, { from: "user" })
    .catch((error: unknown) => reportError(context, error));
  detachOperator();
}

function usesProject(command: Command): boolean {
  return command.options.some(({ long }) => long === "--cwd") && command.name() !== "link";
}

function defineCommands(program: Command, groups: readonly CommandGroup[], context: CommandContext): Command {
  program
    .name("quorate")
    .description(
      "Control-plane recovery as code. `preview` shows what is broken on the live nodes, and `up` repairs it one step at a time.",
    )
    .version(packageVersion())
    .showHelpAfterError("(see --help)")
    .addHelpText(
      "after",
      "\nExit codes:\n  0  success\n  1  error\n  2  problems found\n  3  refused; the output shows a safe next step\n  4  a node is unreachable\n  5  timed out, or the observation is incomplete\n  7  changes found with --expect-no-changes",
    );
  for (const { load } of groups) load()(program, context);
  guardArguments(program, context.stderr);
  arrangeHelp(program);
  program.hook("preAction", (_program, command) => {
    if (usesProject(command))
      (require("./link/repair") as typeof import("./link/repair")).repairBeforeUse(context, command);
  });
  return program;
}

/** Returns the group of the requested command. Help, unknown commands and shell completion need all groups. */
function groupsFor([first = "--help"]: readonly string[]): readonly CommandGroup[] {
  if (first === "--version" || first === "-V") return [];
  if (first === "completion") return commandGroups;
  const group = commandGroups.find(({ commands }) => commands.includes(first));
  return group === undefined ? commandGroups : [group];
}
