// `quorate rehearse`: runs the real planner on a simulated copy of the live nodes, or on a scenario. It interrupts the plan after each
// change that the plan makes, and injects one more fault. It can also test random clusters and faults, generated from a seed.

import { type Command, InvalidArgumentError } from "commander";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { type CommandContext, runCommand } from "../context";
import { checkWritable } from "../file-errors";
import { acceptOption } from "../options/accept";
import type { RehearseOptions } from "./options";

/** Adds `rehearse` to the program. Exit codes: 0 if all scenarios pass, 2 if a safety rule is violated, 1 on error. */
export function register(program: Command, context: CommandContext): void {
  program
    .command("rehearse")
    .description("test a plan in the simulator: interrupt it at every point and inject one more fault")
    .argument("[scenario]", "a drill name, or a YAML file with a drill, an etcd cluster scenario or an episode")
    .option("-s, --stack <name>", "observe the live nodes of this stack and rehearse its plan on a simulated copy")
    .option("-C, --cwd <dir>", "run as if started in this directory")
    .addOption(acceptOption())
    .option("--runs <number>", "test this many random clusters and faults", parseRuns)
    .option(
      "--episodes <number>",
      "run this many random episodes, in which a simulated operator follows each refusal's next step (default: same as --runs)",
      parseRuns,
    )
    .option("--cases <number>", "test a random sample of this many failure scenarios (default: all)", parseRuns)
    .option("--seed <text>", "random seed; the same seed gives the same results (default: quorate)")
    .option("--save <dir>", "save a minimized scenario for each failing run in this directory")
    .option("--report <file>", "also write an HTML report to this file")
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nExamples:\n  quorate rehearse --stack prod\n  quorate rehearse pks-lost-job-directory\n  quorate rehearse lost-member.yaml\n  quorate rehearse --runs 500 --seed tonight",
    )
    .action(async (file: string | undefined, options: RehearseOptions) => {
      const given = [file, options.stack, options.runs ?? options.episodes].filter((source) => source !== undefined);
      if (given.length !== 1)
        throw inputError("rehearse requires exactly one of: a drill or scenario file, --stack, or --runs", {
          hint: advice`see ${quorate("rehearse", "--help")}`,
        });
      if (options.cases !== undefined && file === undefined)
        throw inputError("--cases requires a drill or a scenario file", {
          hint: "remove --cases: --runs generates random scenarios, and --stack always tests every failure scenario of the stack's plan",
        });
      if (options.accept !== undefined && options.stack === undefined)
        throw inputError("--accept requires --stack", {
          hint: "remove --accept: an ID names a risk of a stack's plan",
        });
      checkWritable(options.report);
      // Load the simulator only when needed, because loading it would double the startup time of every other command.
      const run = require("./run") as typeof import("./run");
      if (options.stack !== undefined) return runCommand(context, () => run.rehearseStack(context, options));
      context.exit(
        await (file === undefined ? run.exploreRuns(context, options) : run.rehearseScenario(context, file, options)),
      );
    });
}

function parseRuns(text: string): number {
  if (!/^[1-9][0-9]{0,6}$/.test(text)) throw new InvalidArgumentError("must be an integer from 1 to 9999999");
  return Number(text);
}
