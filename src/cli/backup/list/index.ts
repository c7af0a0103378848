// Defines `quorate backup list`.

import type { Command } from "commander";
import { type CommandContext, runCommand } from "../../context";
import { withSite } from "../site";
import { withStore } from "../source-options";
import type { ListOptions } from "./run";

export function register(parent: Command, context: CommandContext): void {
  withStore(withSite(parent.command("list").description("list the stored backups, and the times that can be restored")))
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nIt contacts only the store, and needs no private key. It checks the size of each file; use" +
        "\n`quorate backup verify` to check the contents." +
        "\nExits with code 2 if there is no backup, if a backup is damaged, or if the newest one is" +
        "\nincomplete. Exits with 4 if the store is unreachable." +
        "\n\nExample:\n  quorate backup list --stack prod",
    )
    .action((options: ListOptions) =>
      runCommand(context, async () => {
        const { list } = require("./run") as typeof import("./run");
        return list(context, options);
      }),
    );
}
