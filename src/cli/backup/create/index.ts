// Defines `quorate backup create`.

import type { Command } from "commander";
import { type CommandContext, runCommand } from "../../context";
import { type AcceptOptions, acceptOption } from "../../options/accept";
import { type SiteOptions, withSite } from "../site";

interface CreateOptions extends SiteOptions, AcceptOptions {
  readonly pruneFirst?: boolean;
  readonly json?: boolean;
}

export function register(parent: Command, context: CommandContext): void {
  withSite(parent.command("create").description("take a backup of etcd and of the control-plane nodes' files"))
    .addOption(acceptOption())
    .option("--prune-first", "for a full store: first remove the expired backups, except the three newest")
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nThe backup goes to the store in quorate:backupPolicy. It needs no private key. Old backups" +
        "\nare removed only after the new one is verified and complete." +
        "\nExits with code 2 if the stored backup lacks a node's files or an encryption key, or if old" +
        "\nbackups could not be removed. Exits with 3 if etcd has no quorum or has lost data, and" +
        "\nwith 4 if no node is reachable." +
        "\n\nExample:\n  quorate backup create --stack prod",
    )
    .action((options: CreateOptions) =>
      runCommand(context, async () => {
        const { create } = require("./run") as typeof import("./run");
        return create(context, options);
      }),
    );
}
