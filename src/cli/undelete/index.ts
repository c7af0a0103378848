// Defines `quorate undelete`, which brings deleted objects back into the running cluster.

import type { Command } from "commander";
import { withSite } from "../backup/site";
import { withSourceOptions } from "../backup/source-options";
import { type CommandContext, collect, runCommand } from "../context";
import { acceptOption } from "../options/accept";
import type { UndeleteOptions } from "./options";

export function register(program: Command, context: CommandContext): void {
  const command = program
    .command("undelete")
    .description("bring deleted objects back into the running cluster")
    .argument("[objects...]", "types or objects, such as secrets or deployment/web; default: all of --namespace");
  withSourceOptions(withSite(command))
    .option(
      "-n, --namespace <name>",
      "the namespace to bring back, or the one that the objects were in (repeatable)",
      collect,
    )
    .option("--exclude <object>", "leave out this type or object (repeatable)", collect)
    .option(
      "--keep-status <object>",
      "restore the status of this type or object: a finished Job or a custom resource (repeatable)",
      collect,
    )
    .option("--deletion <revision>", "revert this deletion, if the command lists several")
    .option("--at <time>", 'use the objects as they were at this time, such as 14:02 or "10m ago"')
    .option("--from <source>", "history, backup, the ID of a backup, or wal; default: history and backups")
    .option("--snapshot <file>", "take the objects from this etcd snapshot, or the directory of a backup")
    .option("--keep-snapshot <file>", "save etcd's present data and history to this new file, for --snapshot")
    .option("--encryption-config <file>", "a local EncryptionConfiguration with further keys for Secrets")
    .option(
      "--kubeconfig <file>",
      "use this local kubeconfig and kubectl, without a project; needs --snapshot or --store",
    )
    .option("--node-kubeconfig <path>", "the kubeconfig on the nodes; default: /etc/kubernetes/admin.conf")
    .option("--preview-only", "show what would come back and exit")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .addOption(acceptOption())
    .option("-j, --json", "print the result as JSON; requires --yes or --preview-only")
    .addHelpText(
      "after",
      "\nExisting objects are never overwritten. The data in volumes does not come back." +
        "\nWithout a backup, act at once: etcd keeps its history for 5 to 10 minutes." +
        "\nExits with code 2 if the result is stale or partial, and 3 if refused." +
        "\n\nExample:\n  quorate undelete --namespace shop --stack prod" +
        "\n  quorate undelete secret/db deployment/web --namespace shop --stack prod" +
        "\n  quorate undelete --namespace shop --kubeconfig admin.conf --snapshot etcd.db.gz",
    )
    .action((objects: readonly string[], options: UndeleteOptions) =>
      runCommand(context, async () => {
        const { undelete } = require("./run") as typeof import("./run");
        return undelete(context, objects, options);
      }),
    );
}
