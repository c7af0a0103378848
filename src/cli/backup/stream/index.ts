// Defines `quorate backup stream`.

import type { Command } from "commander";
import { type CommandContext, runCommand } from "../../context";
import { acceptOption } from "../../options/accept";
import { type SiteOptions, withSite } from "../site";

interface StreamOptions extends SiteOptions {
  readonly backupAfter: string;
  readonly metrics?: string;
  readonly json?: boolean;
}

export function register(parent: Command, context: CommandContext): void {
  withSite(parent.command("stream").description("record every write to etcd, so that any second can be restored"))
    .option("--backup-after <time>", "take a backup when the newest one is older than this", "90m")
    .option("--metrics <file>", "write metrics to this .prom file for node_exporter's textfile collector")
    .addOption(acceptOption())
    .option("-j, --json", "print each event as one line of JSON, and the result as the last line")
    .addHelpText(
      "after",
      "\nRuns until it is stopped, and changes nothing on the nodes. It needs no private key. It retries" +
        "\nwhen a member or the store fails, and takes a backup when the journal needs one." +
        "\nExits with code 1 if another stream is writing to the store. Exits with 2 if it is stopped" +
        "\nwhile the journal has no backup to start from." +
        "\n\nExample:\n  quorate backup stream --stack prod --metrics /var/lib/node_exporter/textfile_collector/journal.prom",
    )
    .action((options: StreamOptions) =>
      runCommand(context, async () => {
        const { stream } = require("./run") as typeof import("./run");
        return stream(context, options);
      }),
    );
}
