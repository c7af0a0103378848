// `quorate fleet`: doctor, preview and up over all clusters of fleet.yaml.

import { type Command, Option } from "commander";
import { type CommandContext, runCommand } from "../context";
import { parseCount } from "../count-option";
import type { FleetAction, FleetOptions } from "./run";

export function register(program: Command, context: CommandContext): void {
  const fleet = program
    .command("fleet")
    .description("look at and repair all clusters of fleet.yaml, one stack each")
    .addHelpText("after", "\nExample:\n  quorate fleet preview");
  const add = (action: FleetAction, description: string, example: string) =>
    fleet
      .command(action)
      .description(description)
      .argument("[cluster...]", "these alone (default: all)")
      .option("-C, --cwd <dir>", "run as if started in this folder")
      .addOption(
        new Option(
          "--engine <name>",
          "what runs each stack (default: embedded for state in a folder, else pulumi)",
        ).choices(["embedded", "pulumi"]),
      )
      .option("-p, --parallel <count>", "how many clusters are looked at at once, at most", parseCount, 8)
      .option("-j, --json", "print one JSON document, with the result of each stack")
      .addHelpText("after", `\nExample:\n  ${example}`)
      .action((names: readonly string[], options: FleetOptions) =>
        runCommand(context, () =>
          (require("./run") as typeof import("./run")).runFleet(context, action, names, options),
        ),
      );
  add("init", "make the stack of each cluster that has none; touches no node", "quorate fleet init");
  add("doctor", "say what is wrong in each cluster and why; changes nothing", "quorate fleet doctor seoul busan");
  add(
    "preview",
    "show what up would do in each cluster; changes nothing",
    "quorate fleet preview --expect-no-changes",
  ).option("--expect-no-changes", "exit with 7 when anything would be changed");
  add("up", "repair one cluster after the other, and stop at the first that fails", "quorate fleet up --yes")
    .option("-y, --yes", "agree beforehand; needed without a terminal")
    .option("--at-once <count>", "how many clusters may be under repair at once", parseCount, 1)
    .option("--continue-on-error", "go on with the next cluster when one has failed");
}
