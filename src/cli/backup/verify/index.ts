// Defines `quorate backup verify`.

import type { Command } from "commander";
import { type CommandContext, runCommand } from "../../context";
import { acceptOption } from "../../options/accept";
import { withSite } from "../site";
import { withSourceOptions } from "../source-options";
import type { VerifyOptions } from "./run";

export function register(parent: Command, context: CommandContext): void {
  const command = parent
    .command("verify")
    .argument(
      "[backup]",
      'an ID, "latest", a time, the directory of a backup, or a snapshot file (default: the newest backup)',
    )
    .description("check that a backup is intact, or that it restores");
  withSourceOptions(withSite(command))
    .option("--all", "verify every backup instead of the newest")
    .option(
      "--journal",
      "also verify the journal of `backup stream` since the second newest backup; with --all, all of it",
    )
    .option("--restore", "also restore into a scratch etcd and API server that have no network")
    .option("--etcd <file>", "the etcd program for --restore; defaults to the one on PATH")
    .option("--kube-apiserver <file>", "the kube-apiserver program for --restore; defaults to the one on PATH")
    .addOption(acceptOption())
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nA path or --store needs no project; add --stack to check that the backup belongs to that cluster." +
        "\nWithout the key of an encrypted backup, only the checksums are verified. With it, every object" +
        "\nis decrypted and the certificates are matched. No node is contacted." +
        "\nExits with code 2 if a backup is damaged or incomplete, or does not restore." +
        "\n\nExample:\n  quorate backup verify --stack prod --identity backup-key.txt --restore",
    )
    .action((backup: string | undefined, options: VerifyOptions) =>
      runCommand(context, async () => {
        const { verify } = require("./run") as typeof import("./run");
        return verify(context, backup, options);
      }),
    );
}
