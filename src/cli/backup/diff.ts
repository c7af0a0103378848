// Defines `quorate backup diff`.

import type { Command } from "commander";
import { type CommandContext, collect, runCommand } from "../context";
import type { DiffOptions } from "./diff-run";
import { withSite } from "./site";
import { withSourceOptions } from "./source-options";

export function register(parent: Command, context: CommandContext): void {
  const command = parent
    .command("diff <from> [to]")
    .description("list the objects that differ between two points in time, or between one and the live cluster");
  withSourceOptions(withSite(command))
    .option("--namespace <name>", "show only this namespace and the objects in it (repeatable)", collect)
    .option("--kind <kind>", "show only this kind, such as Secret or deployments.apps (repeatable)", collect)
    .option("--summary", "count the objects by kind and namespace instead of listing them")
    .option("--transient", "also show Events and Leases")
    .option("--exit-code", "exit with code 2 if there are differences")
    .option("-j, --json", "print output as JSON")
    .addHelpText(
      "after",
      '\nEach point is a backup ID, a time (14:02, "10m ago", 2026-03-01T13:02:00Z), "latest", "live" or the path' +
        '\nof a snapshot file or a backup. The second point defaults to "live", which takes a snapshot' +
        "\nof the cluster. Only names are printed, never the content of an object." +
        '\n\nExample:\n  quorate backup diff "30m ago" --stack prod --identity backup-key.txt --namespace shop',
    )
    .action((from: string, to: string | undefined, options: DiffOptions) =>
      runCommand(context, async () => {
        const { diff } = require("./diff-run") as typeof import("./diff-run");
        return diff(context, [from, to ?? "live"], options);
      }),
    );
}
