// Ensures that no command silently ignores an argument. Commander already rejects unknown options and extra arguments.

import type { Command, OptionValues } from "commander";
import type { Output } from "./context";
import { refuseRepeatedOptions } from "./options/repeated";

/** Options that have no effect in one mode of a command. */
interface UnusedOptions {
  readonly commands: readonly string[];
  readonly flags: readonly string[];
  /** Completes "--flag has no effect ...". */
  readonly mode: string;
  readonly applies: (options: OptionValues, operands: readonly unknown[]) => boolean;
}

const withNodes = ["capture", "doctor", "init"];

const unusedOptions: readonly UnusedOptions[] = [
  {
    commands: ["inventory"],
    flags: ["--ssh-config", "--save-facts"],
    mode: "without --observe",
    applies: ({ observe }) => observe === undefined,
  },
  {
    commands: withNodes,
    flags: ["--masters"],
    mode: "without --deployment",
    applies: ({ deployment }) => deployment === undefined,
  },
  {
    commands: withNodes,
    flags: ["--ssh-config", "--service"],
    mode: "with --deployment",
    applies: ({ deployment }) => deployment !== undefined,
  },
  {
    commands: ["doctor"],
    flags: ["--ssh-config"],
    mode: "without --node, --inventory or --kubeconfig",
    applies: ({ node, inventory, kubeconfig }) => node.length === 0 && (inventory ?? kubeconfig) === undefined,
  },
  {
    commands: ["drill"],
    flags: ["--set", "--seed", "--compare", "--interactive", "--report", "--serve-director", "--speed"],
    mode: "without a drill name",
    applies: (_options, [name]) => name === "list",
  },
  {
    commands: ["drill"],
    flags: ["--set", "--compare", "--interactive", "--report", "--json"],
    mode: "with --serve-director",
    applies: ({ serveDirector }, [name]) => serveDirector !== undefined && name !== "list",
  },
  {
    commands: ["drill"],
    flags: ["--speed"],
    mode: "without --serve-director",
    applies: ({ serveDirector }) => serveDirector === undefined,
  },
  {
    commands: ["rehearse"],
    flags: ["--save"],
    mode: "without --runs or --episodes",
    applies: ({ runs, episodes }) => (runs ?? episodes) === undefined,
  },
  {
    commands: ["rehearse"],
    flags: ["--report"],
    mode: "with --runs or --episodes",
    applies: ({ runs, episodes }) => (runs ?? episodes) !== undefined,
  },
  {
    commands: ["rehearse"],
    flags: ["--seed"],
    mode: "without --runs, --episodes or --cases",
    applies: ({ runs, episodes, cases }) => (runs ?? episodes ?? cases) === undefined,
  },
  { commands: ["rehearse"], flags: ["--cwd"], mode: "without --stack", applies: ({ stack }) => stack === undefined },
  { commands: ["show"], flags: ["--json"], mode: "with --report", applies: ({ report }) => report !== undefined },
];

/** Adds the argument checks to every command. Call it after all commands are registered. Warnings go to `stderr`. */
export function guardArguments(program: Command, stderr: Output): void {
  for (const command of withSubcommands(program)) refuseRepeatedOptions(command);
  program.hook("preAction", (_program, command) => {
    refuseTwoStacks(command);
    warnOfUnusedOptions(command, stderr);
  });
}

/** Returns a command and all commands below it. */
export function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}

/** Rejects conflicting stack names. Some commands accept the stack both as an argument and with --stack. */
function refuseTwoStacks(command: Command): void {
  const isStackInit = command.parent?.name() === "stack" && command.name() === "init";
  if (!isStackInit && command.registeredArguments[0]?.name() !== "stack") return;
  const [named] = command.args;
  const { stack } = command.opts();
  if (named !== undefined && stack !== undefined && named !== stack)
    command.error(`error: conflicting stack names '${named}' and --stack '${stack}'; specify only one`);
}

/** Warns about options that have no effect. They are not errors, so that existing scripts that pass them keep working. */
function warnOfUnusedOptions(command: Command, stderr: Output): void {
  if (command.parent?.parent !== null) return;
  const rules = unusedOptions.filter(
    ({ commands, applies }) => commands.includes(command.name()) && applies(command.opts(), command.processedArgs),
  );
  for (const option of command.options) {
    if (command.getOptionValueSource(option.attributeName()) !== "cli") continue;
    const rule = rules.find(({ flags }) => flags.includes(option.long ?? ""));
    if (rule !== undefined) stderr.write(`warning: ${option.long} has no effect ${rule.mode}\n`);
  }
}
