// `quorate fleet`: runs doctor, preview and up on all clusters in fleet.yaml.

import { type Command, Option } from "commander";
import { type CommandContext, runCommand } from "../context";
import { acceptOption } from "../options/accept";
import { parseCount } from "../options/count";
import type { FleetAction, FleetOptions } from "./run";

export function register(program: Command, context: CommandContext): void {
  const fleet = program
    .command("fleet")
    .description("check and repair all clusters in fleet.yaml (one stack each)")
    .addHelpText("after", "\nExample:\n  quorate fleet preview");
  const add = (action: FleetAction, description: string, example: string) =>
    fleet
      .command(action)
      .description(description)
      .argument("[cluster...]", "clusters to operate on (default: all)")
      .option("-C, --cwd <dir>", "run as if started in this directory")
      .addOption(
        new Option(
          "--engine <name>",
          "engine that runs each stack (default: embedded if it can run the stack, otherwise pulumi)",
        ).choices(["embedded", "pulumi"]),
      )
      .option("-p, --parallel <count>", "maximum number of clusters to check in parallel", parseCount, 8)
      .option("-j, --json", "print the results of all stacks as one JSON document")
      .addHelpText("after", `\nExample:\n  ${example}`)
      .action((names: readonly string[], options: FleetOptions) =>
        runCommand(context, () =>
          (require("./run") as typeof import("./run")).runFleet(context, action, names, options),
        ),
      );
  add("init", "create missing stacks; nodes are not changed", "quorate fleet init");
  add("doctor", "diagnose each cluster without changing anything", "quorate fleet doctor seoul busan");
  add(
    "preview",
    "show each cluster's repair plan without changing anything",
    "quorate fleet preview --expect-no-changes",
  )
    .option("--expect-no-changes", "exit with code 7 if any change is planned")
    .addOption(acceptOption());
  add("up", "repair clusters one at a time; stop at the first failure", "quorate fleet up --yes")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .addOption(acceptOption())
    .option("--at-once <count>", "maximum number of clusters to repair in parallel", parseCount, 1)
    .option("--continue-on-error", "continue with the next cluster after a failure");
}
