// `quorate completion SHELL`: prints a shell script that completes commands, options, stacks and run IDs.

import { Argument, type Command } from "commander";
import { type CommandContext, runCommand } from "../context";
import { writeData } from "../screen";

const shells = ["bash", "zsh", "fish"] as const;

/** Adds `completion` to the program. The script lists all other commands, so they must be registered before `completion` runs. */
export function register(program: Command, context: CommandContext): void {
  program
    .command("completion")
    .addArgument(new Argument("<shell>", "shell to generate the script for").choices(shells))
    .description("generate a shell completion script")
    .addHelpText(
      "after",
      "\nExamples:\n" +
        "  mkdir -p ~/.local/share/bash-completion/completions\n" +
        "  quorate completion bash > ~/.local/share/bash-completion/completions/quorate\n" +
        `  quorate completion zsh > "\${fpath[1]}/_quorate"\n` +
        "  mkdir -p ~/.config/fish/completions\n" +
        "  quorate completion fish > ~/.config/fish/completions/quorate.fish\n\n" +
        "Then open a new terminal. Regenerate the file after you upgrade quorate.",
    )
    .action((shell: (typeof shells)[number]) =>
      runCommand(context, async () => {
        const { renderCompletion } = require("./script") as typeof import("./script");
        writeData(context.stdout, renderCompletion(shell, program));
      }),
    );
  // Called by the completion scripts. Prints one name per line, or nothing on error.
  program
    .command("__complete", { hidden: true })
    .addArgument(new Argument("<kind>", "what to list").choices(["stack", "run"]))
    .argument("[stack]", "the stack whose runs to list")
    .action((kind: "stack" | "run", stack: string | undefined) => {
      const { knownNames } = require("./known-names") as typeof import("./known-names");
      writeData(
        context.stdout,
        knownNames(context, kind, stack)
          .map((name) => `${name}\n`)
          .join(""),
      );
    });
}
