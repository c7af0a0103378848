// Defines `quorate backup diff`.

import type { Command } from "commander";
import { type CommandContext, collect, runCommand } from "../../context";
import { acceptOption } from "../../options/accept";
import { withSite } from "../site";
import { withSourceOptions } from "../source-options";
import type { DiffOptions } from "./run";

export function register(parent: Command, context: CommandContext): void {
  const command = parent
    .command("diff")
    .argument("<from>", 'the earlier point: a backup ID, a time, "latest", "live" or a path')
    .argument("[to]", 'the later point (default: "live", which takes a snapshot of the cluster)')
    .description("list the objects that differ between two points in time, or between one and the live cluster");
  withSourceOptions(withSite(command))
    .option("-n, --namespace <name>", "show only this namespace and the objects in it (repeatable)", collect)
    .option("--kind <kind>", "show only this kind, such as Secret or deployments.apps (repeatable)", collect)
    .option("--summary", "count the objects by kind and namespace instead of listing them")
    .option("--transient", "also show Events and Leases")
    .option("--exit-code", "exit with code 2 if there are differences")
    .addOption(acceptOption())
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      '\nA time is 14:02, "10m ago" or 2026-03-01T13:02:00Z. A path is a snapshot file or a backup.' +
        "\nOnly names are printed, never the content of an object." +
        '\n\nExample:\n  quorate backup diff "30m ago" --stack prod --identity backup-key.txt --namespace shop',
    )
    .action((from: string, to: string | undefined, options: DiffOptions) =>
      runCommand(context, async () => {
        const { diff } = require("./run") as typeof import("./run");
        return diff(context, [from, to ?? "live"], options);
      }),
    );
}
