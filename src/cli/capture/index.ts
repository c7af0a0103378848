// `quorate capture`: writes the declaration of a healthy cluster, as the baseline for later previews and repairs.

import type { Command } from "commander";
import { inputError } from "../../core/errors";
import { withVerboseSetting } from "../../core/verbose";
import { type CommandContext, locate, renderResult, requireConsent, runCommand } from "../context";
import { acceptOption } from "../options/accept";
import { refuseFoundationOptions, withFoundationOptions } from "../options/foundation";
import { hasNodeOptions, withNodes } from "../options/nodes";
import { probeTimeoutOption } from "../options/probe-timeout";
import { type CaptureOptions, prepareCapture } from "./prepare";

interface CommandOptions extends Omit<CaptureOptions, "stack"> {
  readonly stack?: string;
  readonly update?: boolean;
  readonly accept?: readonly string[];
  readonly previewOnly?: boolean;
  readonly yes?: boolean;
}

export function register(program: Command, context: CommandContext): void {
  const command = program
    .command("capture")
    .description(
      "write the declaration of a healthy control plane: stacks/Pulumi.<stack>.yaml, its manifests and files",
    )
    .option("-s, --stack <name>", "name of the stack to write; with --update, defaults to the current stack");
  withFoundationOptions(withNodes(command))
    .option("-C, --cwd <dir>", "project directory", ".")
    .option("--no-etcd", "do not declare etcd; its members will not be monitored or repaired")
    .option(
      "--no-files",
      "do not declare the nodes' configuration files, units and keys; with --update, leave them as declared",
    )
    .option("--force", "overwrite an earlier capture; other stack settings are kept")
    .option("--update", "show the live changes as a diff and write them into the stack's existing declaration")
    .option("--preview-only", "with --update: only show the diff")
    .option("-y, --yes", "with --update: do not ask for confirmation; required without a terminal")
    .addOption(acceptOption())
    .addOption(probeTimeoutOption())
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nDetects whether the nodes and etcd are managed by kubeadm, kubespray or PKS." +
        "\nWith --deployment, it can also declare a Cloud Foundry, and it records the director's current resurrection switch." +
        "\nOne node may be broken: its declaration is derived from the healthy nodes and marked with a comment." +
        "\nWith --update, a pod that is broken (exit code 2) or on an unreachable node (4) keeps its declaration." +
        "\nWith --update and --inventory or --node, it takes in a recovery that changed the hosts or etcd's cluster ID." +
        "\n\nExamples:\n  quorate capture -s prod -n cp-0=root@10.0.0.10 -n cp-1=root@10.0.0.11 -n cp-2=root@10.0.0.12" +
        "\n  quorate capture --update -s prod",
    )
    .action(async (options: CommandOptions) => {
      if (options.update === true) return runCommand(context, () => update(context, options));
      const { stack } = options;
      if (stack === undefined) return command.error("error: required option '-s, --stack <name>' not specified");
      if (options.previewOnly === true || options.yes === true)
        throw inputError("--preview-only and --yes require --update", {
          hint: "add --update, or remove these options",
        });
      const { written, text } = (
        await withVerboseSetting(context.env, () =>
          prepareCapture({ ...options, stack, passphrase: locate(context, options) }),
        )
      )();
      process.stdout.write(options.json === true ? renderResult(written) : text);
    });
}

function update(context: CommandContext, options: CommandOptions): Promise<number> {
  const { service, sshConfig, masters, deployment, etcd, force, files, accept } = options;
  const hasHosts = hasNodeOptions(options);
  const unusable = hasHosts ? files === false || accept !== undefined : sshConfig !== undefined;
  if (unusable || service.length > 0 || (deployment ?? masters ?? force) !== undefined || !etcd)
    throw inputError("--update reads the settings from the stack", {
      hint: "combine it only with --stack, --cwd, --preview-only, --probe-timeout, --yes and --json, and with either --no-files and --accept, or the current hosts (--inventory or --node, and --ssh-config)",
    });
  refuseFoundationOptions(options);
  if (options.previewOnly !== true) requireConsent(context, options, "capture --update");
  if (hasHosts) return (require("./update/hosts") as typeof import("./update/hosts")).updateHosts(context, options);
  const { captureUpdate } = require("./update/run") as typeof import("./update/run");
  return captureUpdate(context, options);
}
