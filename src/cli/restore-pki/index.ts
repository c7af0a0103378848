// `quorate restore-pki`: restores certificates and keys from a backup to a node that lost them. Run it before the node generates new ones.

import { existsSync } from "node:fs";
import * as path from "node:path";
import type { Command } from "commander";
import { scratchDirectory } from "../../adapters/private-directory";
import { systemClock } from "../../adapters/system-clock";
import type { BackupFile, BackupRecord } from "../../backup/backup";
import { convergePki } from "../../backup/converge/restore-pki";
import { defaultPkiPaths, type PkiRestore, pathsToRestore, restorePkiStep } from "../../backup/plan/restore-pki";
import { isBackupId, type PolicyFile } from "../../backup/policy-record";
import { authenticate, type BackupSecrets, backupAt, type NodeBackup } from "../../backup/repository/node-backups";
import { type DataSources, findBackup } from "../../backup/repository/open-data";
import { knownCas } from "../../control-plane/plan/certificates/declared-credentials";
import { renderStep } from "../../control-plane/text/step-command";
import { inputError } from "../../core/errors";
import { withVerboseSetting } from "../../core/verbose";
import { backupPlaces, dataSources, type SourceOptions, sourceConsents } from "../../runs/backup/source";
import { openNodes } from "../../runs/open/real-nodes";
import { chooseBackup, fetchArchive, sharedCasOf } from "../../runs/restore/pki-source";
import { findSite, type SiteOptions, withSite } from "../backup/site";
import { consentLines, openWithConsent } from "../backup/source-consents";
import { withSourceOptions } from "../backup/source-options";
import { type CommandContext, collect } from "../context";
import { acceptOption } from "../options/accept";
import { controlPlaneOfNodes } from "../options/nodes";
import { OldSpelling } from "../options/old-spelling";
import { writeData } from "../screen";

interface RestoreOptions extends SiteOptions, SourceOptions {
  readonly cwd?: string;
  readonly node: string;
  readonly backup?: string;
  readonly from?: string;
  readonly path: readonly string[];
  readonly sshConfig?: string;
  readonly replaceAuthorities?: boolean;
  readonly previewOnly?: boolean;
}

export function register(program: Command, context: CommandContext): void {
  withSourceOptions(withSite(program.command("restore-pki")))
    .description("restore lost certificates and keys to a node from a backup; overwrites nothing by default")
    .requiredOption(
      "-n, --node <name=[user@]host[:port]>",
      "the node's name and ssh destination; the name alone for a node of the stack",
    )
    .option(
      "--backup <dir>",
      "the directory that contains backup.json, or the ID of one of the stack's backups (default: its newest backup with the recorded CAs and keys)",
    )
    .option("--from <node>", "use this node's archive from the backup (default: the node with the same name)")
    .option(
      "--path <path>",
      `path to restore (repeatable; default: ${defaultPkiPaths.join(", ")}, if present in the backup)`,
      collect,
      [],
    )
    .option(
      "--replace-authorities",
      "if the node has generated new CAs: archive them and restore the CAs from the backup; `quorate up` then reissues the other certificates",
    )
    .addOption(acceptOption())
    .option("--ssh-config <file>", "ssh config file to use instead of your own")
    .option("-y, --yes", "has no effect, because this command asks no question")
    .option("--preview-only", "print the commands that would run on the node, and change nothing")
    .addOption(new OldSpelling("--dry-run", "--preview-only"))
    .addHelpText(
      "after",
      "\nExamples:\n  quorate restore-pki -n cp-0 --replace-authorities\n  quorate restore-pki -n taco-m1=root@10.0.0.11 --backup /srv/backups/20261121T101500Z",
    )
    .action((options: RestoreOptions) =>
      withVerboseSetting(context.env, async () => {
        await openWithConsent(context, "restore-pki", options, (consents) =>
          restorePki(context, { ...options, consents }),
        );
      }),
    );
}

async function restorePki(context: CommandContext, options: RestoreOptions): Promise<void> {
  const isReplacing = options.replaceAuthorities === true;
  if (isReplacing && options.path.length > 0)
    throw inputError("--replace-authorities cannot be combined with --path", {
      hint: "remove --path; --replace-authorities replaces only the CAs",
    });
  const wrong = options.path.find((wanted) => !/^\/[^\n\0]*[^\n\0/]$/.test(wanted) || wanted.split("/").includes(".."));
  if (wrong !== undefined)
    throw inputError(
      `invalid --path ${JSON.stringify(wrong)}: must be an absolute path without '..' or a trailing slash`,
    );
  const site = await siteOf(context, options);
  const isOfStack = site !== undefined && Object.hasOwn(site.controlPlane.nodes, options.node);
  const controlPlane = isOfStack ? site.controlPlane : controlPlaneOfNodes([options.node], [], options.sshConfig);
  const [node = ""] = isOfStack ? [options.node] : Object.keys(controlPlane.nodes);
  const sources = dataSources(context, options, async () => site?.controlPlane);
  const { secrets } = sources;
  const archiveDirectory = isReplacing ? controlPlane.archiveDirectory : undefined;
  const selection = { node, paths: options.path, archiveDirectory };
  const wanted = { node: options.from ?? node, paths: pathsToRestore(selection) };
  const backup =
    site !== undefined && options.backup === undefined
      ? await chooseBackup(site, wanted, secrets, backupPlaces(context, options, site.controlPlane) ?? {})
      : await namedBackup(context, options, sources);
  // A backup that was chosen by the recorded CAs has the right ones.
  const isChecked =
    site && !options.backup && Object.keys(knownCas(site.controlPlane, site.history().lastAuthorities)).length > 0;
  const needsSharedCas = isReplacing && options.from === undefined && !isChecked;
  const directory = scratchDirectory();
  const nodes = openNodes(controlPlane);
  try {
    const archive = await openArchive(backup, wanted.node, secrets, { ...options, needsSharedCas }, directory.path);
    const restore: PkiRestore = { ...selection, ...archive };
    const consents = sourceConsents(options);
    const summary = "replace the node's CAs with those of the backup";
    if (isReplacing)
      consents
        .about({ cluster: backup.id })
        .accepts({ kind: "replace-files", where: node, facts: { source: backup.id }, summary });
    for (const line of consentLines(options.accept, consents.accepted)) context.stderr.write(`${line}\n`);
    if (options.previewOnly === true) {
      writeData(process.stdout, renderStep(restorePkiStep(restore)));
      return;
    }
    await convergePki(restore, { controlPlane, nodes, clock: systemClock() });
    const what = isReplacing
      ? `the CAs. The old CAs are in ${archiveDirectory}. Repeat this on every control-plane node that has the wrong CAs, then run \`quorate up\` to reissue the other certificates`
      : wanted.paths.join(" ");
    process.stdout.write(
      `${node}: restored from the backup of ${backup.record.takenAt} (node ${wanted.node}): ${what}\n`,
    );
  } finally {
    directory.remove();
    await nodes.close();
  }
}

function isPath(backup: string | undefined): backup is string {
  return backup !== undefined && ((backup !== "latest" && !isBackupId(backup)) || existsSync(backup));
}

async function namedBackup(
  context: CommandContext,
  { backup }: RestoreOptions,
  sources: DataSources,
): Promise<NodeBackup> {
  if (isPath(backup)) return backupAt(backup);
  const isLatest = backup === undefined || backup === "latest";
  const found = await findBackup(isLatest ? { kind: "latest" } : { kind: "backup", id: backup }, sources);
  for (const warning of found.warnings) context.stderr.write(`warning: ${warning}\n`);
  return found.backup;
}

/** Returns the stack's control plane, unless the options name both the host and the backup's directory or store. */
async function siteOf(context: CommandContext, options: RestoreOptions) {
  const { backup, node, stack } = options;
  const hasSource = options.store === undefined ? isPath(backup) : node.includes("=");
  if (hasSource && stack === undefined) return undefined;
  const site = await findSite(context, options);
  const names = Object.keys(site.controlPlane.nodes);
  if (node.includes("=") || names.includes(node)) return site;
  throw inputError(`${site.resource} has no node ${node}`, { hint: `use one of these names: ${names.join(", ")}` });
}

/** Returns the node's archive, after checking that the backup is intact and may be used. */
async function openArchive(
  found: NodeBackup,
  node: string,
  secrets: BackupSecrets,
  { needsSharedCas, from, previewOnly }: RestoreOptions & { readonly needsSharedCas: boolean },
  directory: string,
): Promise<Pick<PkiRestore, "localFile" | "sha256">> {
  const backup = await authenticate(found, secrets);
  if (needsSharedCas)
    requireSharedCas(
      backup.kind === "stack" ? backup.record : { authorities: await sharedCasOf(backup, secrets), files: [] },
    );
  if (backup.kind === "stack" && previewOnly === true) {
    const file = archiveOf(backup.record.files, node, from === undefined);
    return { localFile: path.join(backup.folder, file.name), sha256: file.dataSha256 };
  }
  archiveOf<BackupFile | PolicyFile>(backup.record.files, node, from === undefined);
  return fetchArchive(backup, node, secrets, directory);
}

function requireSharedCas({ authorities, files }: Pick<BackupRecord, "authorities" | "files">): void {
  if (authorities === undefined && files.filter(({ role }) => role === "pki").length > 1)
    throw inputError("this backup does not record whether the nodes had the same CAs", {
      hint: "use --from to select a node that had the correct CAs",
    });
  if (Object.values(authorities ?? {}).some((shared) => shared.length === 0))
    throw inputError("the nodes had different CAs when this backup was taken", {
      hint: "use --from to select a node that had the correct CAs, or use an older backup",
    });
}

function archiveOf<File extends BackupFile | PolicyFile>(
  files: readonly File[],
  node: string,
  isDefault: boolean,
): File {
  const archives = files.filter((file) => file.role !== "snapshot");
  const found = archives.find((file) => file.node === node);
  if (found !== undefined) return found;
  const names = archives.map((file) => file.node).join(", ");
  throw inputError(`the backup contains no certificates for ${node}, only for ${names}`, {
    hint: isDefault
      ? "use --from to select the node whose CAs and keys to restore; certificates issued for that node's name are restored too"
      : "use --from to select one of these nodes",
  });
}
