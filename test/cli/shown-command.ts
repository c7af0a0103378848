// Checks that a command shown in a document exists and accepts the options and arguments shown.

import { Command, CommanderError } from "commander";
import { commandGroups } from "../../src/cli/command-groups";
import { OldSpelling } from "../../src/cli/options/old-spelling";
import { TestContext } from "./test-context";

/** A command in a document. In a code block it must be complete; a sentence may give only its first words. */
export interface ShownCommand {
  readonly text: string;
  readonly isWhole: boolean;
}

/** Builds a program whose commands do nothing, and throw instead of printing errors. */
function harmlessProgram(): Command {
  const program = new Command("quorate").version("0");
  for (const { load } of commandGroups) load()(program, new TestContext());
  const disarm = (command: Command): void => {
    command.exitOverride().configureOutput({ writeOut: () => undefined, writeErr: () => undefined });
    if (command.commands.length === 0) command.action(() => undefined);
    // Messages and documents use only the current names.
    for (const old of command.options.filter((option) => option instanceof OldSpelling))
      command.on(`option:${old.name()}`, () => command.error(`error: write ${old.current} instead of ${old.long}`));
    command.commands.forEach(disarm);
  };
  disarm(program);
  return program;
}

const program = harmlessProgram();

/** Returns the reason why a command fails to parse, or undefined if it parses. */
export function parseErrorOf({ text, isWhole }: ShownCommand): string | undefined {
  const words = text.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  try {
    program.parse(
      words.map((word) => word.replaceAll(/["']/g, "")),
      { from: "user" },
    );
    return undefined;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.code === "commander.version" || error.code.startsWith("commander.help")) return undefined;
    const isCutShort = /^commander\.(missing|optionMissing)/.test(error.code);
    return isCutShort && !isWhole ? undefined : `quorate ${text}: ${error.message}`;
  }
}
