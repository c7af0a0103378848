// Defines `quorate undo RUN`, which restores the manifests and files that a run replaced, from the nodes' archives.

import type { Command } from "commander";
import { type CommandContext, collect, requireConsent, runCommand, withLocation } from "../context";
import { acceptOption } from "../options/accept";
import type { UndoOptions } from "./options";

export function register(program: Command, context: CommandContext): void {
  withLocation(
    program
      .command("undo")
      .argument("<run>", "the ID of a run, from `quorate history`")
      .description("restore the manifests and files that a past run replaced"),
  )
    .option("-n, --node <name>", "restore files only on this node (repeatable)", collect)
    .option("--file <name>", "restore only this file, by name or path (repeatable)", collect)
    .addOption(acceptOption())
    .option("--preview-only", "show what would be restored and exit")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("-j, --json", "print the result as JSON; requires --yes or --preview-only")
    .addHelpText(
      "after",
      "\nFiles are restored from the archive on each node. etcd manifests are restored one member" +
        "\nat a time, and each member keeps its data and the current membership." +
        "\nExits with code 3 if a file is unsafe to restore or has changed since that run." +
        "\n\nExample:\n  quorate history --stack prod\n  quorate undo 20261223T175501Z --stack prod --file kube-scheduler.yaml",
    )
    .action((run: string, options: UndoOptions) =>
      runCommand(context, async () => {
        if (options.previewOnly !== true) requireConsent(context, options, "undo");
        const { undo } = require("./run") as typeof import("./run");
        return undo(context, run, options);
      }),
    );
}
