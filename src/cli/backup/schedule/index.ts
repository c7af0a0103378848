// Defines `quorate backup schedule`.

import type { Command } from "commander";
import { type CommandContext, runCommand } from "../../context";
import { OldSpelling } from "../../options/old-spelling";
import { withSite } from "../site";
import type { ScheduleOptions } from "./run";

export function register(parent: Command, context: CommandContext): void {
  withSite(parent.command("schedule").description("print systemd units that take backups and record the journal"))
    .option("--every <time>", "time between backups; must divide an hour or a day, such as 30m, 6h or 1d", "1h")
    .option("--no-stream", "leave out the service that runs `quorate backup stream`")
    .option("--user <name>", "user that runs the services; defaults to the current user")
    .option("--metrics <file>", "have the stream write metrics to this .prom file")
    .option("-o, --output <dir>", "write the units to this directory instead of printing them")
    .addOption(new OldSpelling("--out <dir>", "--output"))
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nThe units use this project, stack, state and copy of Quorate. They contain no secrets." +
        "\nThe command starts nothing; it prints the commands that do." +
        "\n\nExample:\n  quorate backup schedule --stack prod --output /etc/systemd/system",
    )
    .action((options: ScheduleOptions) =>
      runCommand(context, async () => {
        const { schedule } = require("./run") as typeof import("./run");
        return schedule(context, options);
      }),
    );
}
