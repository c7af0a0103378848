// Defines `quorate salvage`, which builds a snapshot from a copy of a damaged etcd member's files.

import type { Command } from "commander";
import { withSite } from "../backup/site";
import { withSourceOptions } from "../backup/source-options";
import { type CommandContext, runCommand } from "../context";
import { acceptOption } from "../options/accept";
import { OldSpelling } from "../options/old-spelling";
import type { SalvageOptions } from "./options";

export function register(program: Command, context: CommandContext): void {
  const command = program
    .command("salvage")
    .argument("<data-dir>", "a copy of the member's data directory")
    .description("build a snapshot from a copy of a damaged etcd data directory")
    .option("-o, --output <file>", "the snapshot to write; without it, only the report is printed")
    .addOption(new OldSpelling("--out <file>", "--output"))
    .option("--backup <backup>", 'fill gaps from a snapshot file, or a backup: its ID, its directory or "latest"')
    .option("--wal-dir <dir>", "a copy of the WAL directory, if etcd ran with --wal-dir")
    .option("--keep-missing", "keep the backup's value of keys that were either deleted or lost")
    .addOption(acceptOption())
    .option("-j, --json", "print the result as JSON");
  withSite(withSourceOptions(command))
    .addHelpText(
      "after",
      "\nReads the database pages, the write-ahead log (WAL) and the backup. It never changes them and" +
        '\ncontacts no node. A stack is only needed for a backup ID or "latest" without --store.' +
        "\nExits with code 2 if data is lost or uncertain; the snapshot is still written." +
        "\n\nExample:\n  quorate salvage ./etcd-copy --backup latest --identity backup-key.txt --stack prod --output salvaged.db",
    )
    .action((directory: string, options: SalvageOptions) =>
      runCommand(context, async () => {
        const { runSalvage } = require("./run") as typeof import("./run");
        return runSalvage(context, directory, options);
      }),
    );
}
