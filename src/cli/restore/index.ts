// Defines `quorate restore`, which rebuilds etcd from a backup, a point in time, a surviving member or a snapshot file.

import { type Command, Option } from "commander";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { withSite } from "../backup/site";
import { withSourceOptions } from "../backup/source-options";
import { type CommandContext, collect, locate, runCommand } from "../context";
import { acceptOption } from "../options/accept";
import { withDetailsOption } from "../options/details";
import { hasNodeOptions, withNodes } from "../options/nodes";
import { probeTimeoutOption } from "../options/probe-timeout";
import type { ProjectlessOptions, RestoreOptions } from "./options";

const help = `
Without a source, restores the newest state in the backup policy's store. Nothing is deleted:
the old data is archived on each node. If a restore is interrupted, --finish and --go-back work
from any machine.
Exits with code 3 if the restore is refused, and with code 4 if a node is unreachable.
With the node options of \`doctor\`, it needs no project: the declaration is derived from the nodes.

Example:
  quorate restore --stack prod --identity backup-key.txt
  quorate restore --stack prod --identity backup-key.txt --at 14:02 --roll-back
  quorate restore --stack prod --survivor cp-0
  quorate restore --stack prod --identity backup-key.txt --files-only --path cp-1:/etc/kubernetes/pki
  quorate restore --snapshot etcd.db.gz -n cp-0=root@10.0.0.10`;

export function register(parent: Command, context: CommandContext): void {
  const command = parent
    .command("restore")
    .argument("[backup]", 'an ID from `quorate backup list`, "latest", or the directory of a backup')
    .description("rebuild etcd from a backup, a time, a survivor or a snapshot");
  withDetailsOption(withNodes(withSourceOptions(withSite(command))), context)
    .option("--local", "restore this machine, which must be the only control-plane node")
    .option("--keep-project <dir>", "with node options: save the derived declaration as a project")
    .option("--at <time>", 'restore the state at this time, such as 14:02, "10m ago" or an ISO 8601 time')
    .option("--survivor <node>", "restore from the data that this node still has")
    .option("--snapshot <file>", "restore this etcd snapshot, gzipped snapshot or copy of member/snap/db")
    .option("--data-dir <node:dir>", "restore an unused etcd data directory on a node, such as member.bak")
    .option("--finish", "finish the interrupted restore that the nodes record")
    .option("--go-back", "return to the data from before that restore")
    .addOption(acceptOption())
    .option("--roll-back", "replace the data that the preview shows, even if it is newer or etcd has a quorum")
    .option("--disable-etcd-auth", "restore the data with etcd's authentication turned off")
    .addOption(
      new Option("--files <which>", "which of a backup's certificates and settings to write to the nodes")
        .choices(["missing", "replace", "none"])
        .default("missing"),
    )
    .option(
      "--files-from <backup>",
      'with --snapshot or --data-dir, take these files from a backup: its ID, its directory or "latest"',
    )
    .addOption(
      new Option(
        "--settings <whose>",
        "the manifests and configuration files to use if the backup's are not the declared ones",
      ).choices(["declared", "backup"]),
    )
    .option("--files-only", "put back the files that the nodes lack, and keep etcd's data")
    .option(
      "--path <[node:]path>",
      "with --files-only: only this file or directory, on one node or all (repeatable)",
      collect,
      [],
    )
    .option("--from <node>", "with --files-only: take the files that nodes share from this node's archive")
    .option("--replace-authorities", "with --files-only: also replace CAs and service account keys that differ")
    .option("--preview-only", "show what the restore would do and exit")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("-j, --json", "print the result as JSON; requires --yes or --preview-only")
    .option("--report <file>", "also write an HTML report with the topology, timeline and steps (mode 0600)")
    .addOption(probeTimeoutOption())
    .addHelpText("after", help)
    .action((backup: string | undefined, all: RestoreOptions & ProjectlessOptions) =>
      runCommand(context, async () => {
        const { node, service, sshConfig, inventory, deployment, masters, local, keepProject, ...given } = all;
        const projectless = {
          node,
          service,
          ...knownFields({ sshConfig, inventory, deployment, masters, local, keepProject }),
        };
        const options = { ...given, backup };
        checkCombination(options);
        if (hasNodeOptions(projectless) || local === true) {
          const { restoreWithoutProject } = require("./without-project") as typeof import("./without-project");
          return restoreWithoutProject(context, options, projectless);
        }
        if ((sshConfig ?? masters ?? keepProject ?? service[0]) !== undefined)
          throw inputError(
            "--ssh-config, --service, --masters and --keep-project are for a restore without a project",
            {
              hint: "name the nodes with --node, --inventory, --deployment or --local, or remove these options",
            },
          );
        requireProject(context, options);
        const { restore } = require("./run") as typeof import("./run");
        return restore(context, options);
      }),
    );
}

/** Without a project, the way on is to name the nodes. */
function requireProject(context: CommandContext, options: RestoreOptions): void {
  const { cwd } = locate(context, options);
  const { findProjectFile } = require("../../engine/project") as typeof import("../../engine/project");
  findProjectFile(cwd, "name the nodes with -n NAME=user@host, or run the command in the cluster's project directory");
}

function checkCombination({ backup, at, survivor, ...options }: RestoreOptions): void {
  const { dataDir, finish, goBack } = options;
  const snapshot = options.snapshot ?? dataDir ?? finish ?? goBack;
  if (
    [backup, at, survivor, options.snapshot, dataDir, finish, goBack].filter((source) => source !== undefined).length >
    1
  )
    throw inputError("a restore has only one source", {
      hint: "pass one of: a backup, --at, --survivor, --snapshot, --data-dir, --finish, --go-back",
    });
  if (
    options.filesOnly === true &&
    (survivor !== undefined || options.rollBack === true || options.files !== "missing")
  )
    throw inputError("--files-only cannot be combined with --survivor, --roll-back or --files", {
      hint: "--files-only writes only missing files; to replace the CAs too, add --replace-authorities",
    });
  const selects = (options.path?.[0] ?? options.from ?? options.replaceAuthorities) !== undefined;
  if (selects && (options.filesOnly !== true || (at ?? snapshot) !== undefined))
    throw inputError("--path, --from and --replace-authorities need --files-only and a backup", {
      hint: "add --files-only, and name a backup or no source",
    });
  if (options.filesOnly === true && (finish ?? goBack) !== undefined)
    throw inputError("--files-only cannot be combined with --finish or --go-back", { hint: "remove one of them" });
  if (survivor !== undefined && options.rollBack === true)
    throw inputError("--roll-back cannot be combined with --survivor", {
      hint: "remove --roll-back; if another member has newer data, the preview says how to discard it",
    });
  if (survivor !== undefined && options.disableEtcdAuth === true)
    throw inputError("--disable-etcd-auth cannot be combined with --survivor", {
      hint: advice`write the survivor's data to a file with ${quorate("salvage")}, and restore that with --snapshot`,
    });
  if (options.filesFrom !== undefined && (snapshot === undefined || options.files === "none"))
    throw inputError("--files-from needs --snapshot or --data-dir, and cannot be combined with --files none", {
      hint: "remove --files-from; a restore from the store uses the files of its own backup",
    });
  if ((survivor ?? snapshot) !== undefined && options.files === "replace" && options.filesFrom === undefined)
    throw inputError("--files replace needs a backup: a survivor or a snapshot file has only etcd's data", {
      hint: snapshot === undefined ? "remove --files" : "add --files-from latest, or remove --files",
    });
  const hasNoBackup = (survivor ?? snapshot) !== undefined && options.filesFrom === undefined;
  if (options.settings !== undefined && (hasNoBackup || options.files === "none" || options.filesOnly === true))
    throw inputError("--settings needs a restore of etcd's data with the files of a backup", {
      hint: snapshot !== undefined && hasNoBackup ? "add --files-from, or remove --settings" : "remove --settings",
    });
  if (options.previewOnly === true && options.report !== undefined)
    throw inputError("--report cannot be used with a preview: a report lists the changes that were made", {
      hint: "remove either --preview-only or --report",
    });
}
