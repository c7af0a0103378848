// `quorate`: the one place that knows every command. Only what the command at hand needs is loaded.

import { setFlagsFromString } from "node:v8";
import { Command } from "commander";
import { packageVersion } from "../core/package-folder";
import { guardArguments } from "./argument-guard";
import { type CommandGroup, commandGroups } from "./command-groups";
import { type CommandContext, processContext, reportError } from "./context";
import { arrangeHelp } from "./help-sections";
import { guardScreen } from "./screen";

function createProgram(groups: readonly CommandGroup[], context: CommandContext): Command {
  const program = new Command("quorate")
    .description(
      "control-plane recovery as code: preview what broke on the live nodes, up restores it one step at a time",
    )
    .version(packageVersion())
    .showHelpAfterError("(see --help)")
    .addHelpText(
      "after",
      "\nExit codes:\n  0  as wanted                            4  a node cannot be reached\n  1  an error                             5  timed out, or not observed\n  2  findings                             7  changes where --expect-no-changes expects none\n  3  refused, with the next safe step",
    );
  for (const { load } of groups) load()(program, context);
  guardArguments(program, context.stderr);
  arrangeHelp(program);
  program.hook("preAction", (_program, command) => {
    const usesProject = command.options.some(({ long }) => long === "--cwd") && command.name() !== "link";
    if (usesProject)
      (require("./project/repair") as typeof import("./project/repair")).repairBeforeUse(context, command);
  });
  return program;
}

/** The group of the command that is asked for; all of them for a list, a suggestion, a mistake, and a shell that completes them. */
function groupsFor([first = "--help"]: readonly string[]): readonly CommandGroup[] {
  if (first === "--version" || first === "-V") return [];
  if (first === "completion") return commandGroups;
  const group = commandGroups.find(({ commands }) => commands.includes(first));
  return group === undefined ? commandGroups : [group];
}

for (const stream of [process.stdout, process.stderr]) guardScreen(stream);
const [first = "--help", ...rest] = process.argv.slice(2);
// The Pulumi CLI has it as a command.
const words = [first === "version" ? "--version" : first, ...rest];
// Hundreds of engines run in this process, one after the other. V8 would let their garbage grow to twice of what they need.
if (first === "fleet" && ["preview", "up"].includes(rest[0] ?? "")) setFlagsFromString("--optimize-for-size");
const context = processContext(words);
createProgram(groupsFor(words), context)
  .parseAsync(words, { from: "user" })
  .catch((error: unknown) => reportError(context, error));
