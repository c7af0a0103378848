// Defines `quorate watch`, which checks a stack periodically and reports to the terminal, a webhook and Prometheus.

import { type Command, Option } from "commander";
import { type CommandContext, runCommand, withLocation } from "../context";
import { probeTimeoutOption } from "../options/probe-timeout";
import type { WatchCommandOptions } from "./options";

export function register(program: Command, context: CommandContext): void {
  withLocation(program.command("watch").description("check the nodes periodically and report state changes"))
    .option("--every <time>", "interval between checks, such as 30s, 15m or 2h", "15m")
    .option("--hash-every <time>", "interval between comparisons of etcd's data hashes while etcd is healthy", "1h")
    .addOption(new Option("--once", "check once and exit with the result code").conflicts(["every", "hashEvery"]))
    .addOption(new Option("--webhook <url>", "POST JSON to this URL when the state changes").env("QUORATE_WEBHOOK"))
    .option("--metrics <file>", "write metrics to this .prom file for node_exporter's textfile collector")
    .option(
      "--backups <dir>",
      "verify the newest backup in a backup stack's directory and export its time; requires --metrics (default: the stack's newest backup, unverified)",
    )
    .addOption(probeTimeoutOption())
    .option("-j, --json", "print each check as one line of JSON")
    .addHelpText(
      "after",
      "\nThis command is read-only.\n\nExit codes with --once:" +
        "\n  0  in sync\n  1  error\n  2  problems found\n  3  a repair would be refused" +
        "\n  4  a node is unreachable\n  5  a node timed out or was not observed\n  7  drift found" +
        "\n\nExamples:\n  quorate watch --stack prod --every 15m --webhook https://chat.example.com/hooks/abc" +
        "\n  quorate watch --stack prod --once --metrics /var/lib/node_exporter/textfile_collector/quorate-prod.prom",
    )
    .action((options: WatchCommandOptions) =>
      runCommand(context, async () => {
        const { watchStack } = require("./run") as typeof import("./run");
        return watchStack(context, options);
      }),
    );
}
