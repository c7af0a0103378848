// `quorate init`: creates a project for an existing control plane. The project directory contains a three-line program, the
// captured declaration and this package.

import * as fs from "node:fs";
import * as path from "node:path";
import type { Command } from "commander";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { readPackage } from "../../project/npm-files";
import { writeProject } from "../../project/write-project";
import { askOrCancel } from "../ask-or-cancel";
import { type CaptureOptions, prepareCapture } from "../capture/prepare";
import { type CommandContext, hasTerminal, locate, runCommand } from "../context";
import { nodeArguments } from "../doctor/nodes";
import { markProjectless } from "../error-hint";
import { acceptOption } from "../options/accept";
import { withFoundationOptions } from "../options/foundation";
import { withNodes } from "../options/nodes";
import { probeTimeoutOption } from "../options/probe-timeout";
import { type BackupChoice, type BackupOptions, backupOfFlags, offerBackup, withBackupOptions } from "./backup";

interface InitOptions extends Omit<CaptureOptions, "cwd">, BackupOptions {
  readonly json?: boolean;
}

export function register(program: Command, context: CommandContext): void {
  const command = program
    .command("init")
    .argument("[dir]", "directory of the new project (default: the current directory)")
    .description("create a project that declares an existing control plane");
  withFoundationOptions(withNodes(command))
    .option("-s, --stack <name>", "name of the stack to write", "prod")
    .option("--no-etcd", "do not declare etcd; its members will not be monitored or repaired")
    .option("--no-files", "do not declare the nodes' configuration files, units and keys")
    .option("--no-certificates", "do not declare certificate renewal");
  withBackupOptions(command)
    .addOption(acceptOption())
    .addOption(probeTimeoutOption())
    .addHelpText(
      "after",
      "\nPrompts for the nodes if you specify none, for a backup policy, and for the facts about a Cloud Foundry that its director does not show.\nNothing is changed on the nodes. A broken cluster is adopted as it is found, and its nodes are marked as unverified." +
        "\n\nExamples:\n  quorate init site -n cp-0=root@10.0.0.10 -n cp-1=root@10.0.0.11 -n cp-2=root@10.0.0.12" +
        "\n  quorate init site --inventory inventory/prod/hosts.ini\n  quorate init site --deployment service-instance_0f1e2d3c",
    )
    .action((folder: string | undefined, options: InitOptions) =>
      runCommand(context, () => init(context, path.resolve(context.cwd, folder ?? "."), options)),
    );
}

async function init(context: CommandContext, folder: string, options: InitOptions): Promise<void> {
  requireEmptyDirectory(folder);
  // Reject an invalid package.json before any file is written.
  readPackage(folder);
  const flagged = await backupOfFlags(context, folder, options);
  let backup: BackupChoice | undefined;
  const isNamed = options.node.length > 0 || options.inventory !== undefined || options.deployment !== undefined;
  const node = isNamed || !hasTerminal(context) ? options.node : await askNodes(context);
  markProjectless(context, nodeArguments({ ...options, node }, { nodes: {} }));
  // Observe the nodes first, so that nothing is written if they do not respond.
  const write = await prepareCapture({
    ...options,
    node,
    cwd: folder,
    ifBroken: "adopt",
    terminal: hasTerminal(context) ? context : undefined,
    passphrase: locate(context, { cwd: folder }),
    chooseBackup: async () => {
      backup = flagged ?? (await offerBackup(context, folder, options));
      return backup;
    },
  });
  if (flagged !== undefined && backup === undefined)
    throw inputError("a backup policy requires etcd, which this stack would not declare", {
      hint: "remove the backup options, or --no-etcd",
    });
  backup?.writeKey?.();
  const { files, links, warnings } = writeProject(folder);
  const lines = [
    ...files.map((file) => `wrote ${file}`),
    ...links.map(({ file, target }) => `linked ${file} -> ${target}`),
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
  context.stdout.write(`${lines.join("\n")}\n`);
  context.stdout.write(write().text);
}

/** Entries that may already exist: files from `npm install`, and the usual files of a new repository. */
const allowed =
  /^(package(-lock)?\.json|node_modules|\.git(ignore|attributes)?|\.npmrc|vendor|README\.md|LICENSE|.*\.tgz)$/;

export function requireEmptyDirectory(folder: string): void {
  const other = fs.existsSync(folder) ? fs.readdirSync(folder).find((name) => !allowed.test(name)) : undefined;
  if (other === undefined) return;
  const isProject = fs.existsSync(path.join(folder, "Pulumi.yaml"));
  throw inputError(`${folder} is not empty: it contains ${other}`, {
    hint: isProject
      ? advice`this is already a project; run ${quorate("capture")} to add a control plane to it`
      : advice`run ${quorate("init", "DIR")} with a new or empty directory`,
  });
}

async function askNodes(context: CommandContext): Promise<readonly string[]> {
  context.stdout.write("Enter each control-plane node as <Kubernetes node name>=<ssh destination>.\n");
  const nodes: string[] = [];
  for (;;) {
    const example = nodes.length === 0 ? "for example cp-0=root@10.0.0.10" : "press Enter to finish";
    const answer = await askOrCancel(context, `node ${nodes.length + 1} (${example}):`);
    if (answer === "") return nodes;
    nodes.push(answer);
  }
}
