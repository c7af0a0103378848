// `quorate restore-pki`: restores certificates and keys from a backup to a node that lost them. Run it before the node generates new ones.

import * as path from "node:path";
import type { Command } from "commander";
import { localFiles } from "../adapters/local-files";
import type { BackupFile, BackupRecord } from "../backup/backup";
import { convergePki } from "../backup/converge/restore-pki";
import { defaultPkiPaths, type PkiRestore, restorePkiStep } from "../backup/plan/restore-pki";
import { readBackupRecord, readSealedRecord } from "../backup/store/local-backup-store";
import { renderPkiStep } from "../certificates/text/step-command";
import { inputError, isRecoveryError } from "../core/errors";
import { knownFields } from "../core/known-fields";
import { readUserBytes } from "../core/user-file";
import { withVerboseSetting } from "../core/verbose";
import { openNodes } from "../provider/real-nodes";
import { type CommandContext, collect } from "./context";
import { controlPlaneOfNodes } from "./node-option";
import { writeData } from "./screen";

interface RestoreOptions {
  readonly node: string;
  readonly backup: string;
  readonly from?: string;
  readonly path: readonly string[];
  readonly sshConfig?: string;
  readonly passphraseFile?: string;
  readonly unsealed?: boolean;
  readonly replaceAuthorities?: boolean;
  readonly dryRun?: boolean;
}

export function register(program: Command, context: CommandContext): void {
  program
    .command("restore-pki")
    .description("restore lost certificates and keys to a node from a backup; overwrites nothing by default")
    .requiredOption("-n, --node <name=[user@]host[:port]>", "the node: its name in the backup and its ssh destination")
    .requiredOption("--backup <dir>", "the backup directory, which contains backup.json")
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
    .option("--passphrase-file <file>", "file that contains the passphrase of an encrypted backup")
    .option("--unsealed", "accept an encrypted backup from an older quorate version, whose origin cannot be verified")
    .option("--ssh-config <file>", "ssh config file to use instead of your own")
    .option("--dry-run", "print the commands that would run on the node, and change nothing")
    .addHelpText(
      "after",
      "\nExample:\n  quorate restore-pki -n taco-m1=root@10.0.0.11 --backup /srv/backups/20261121T101500Z",
    )
    .action((options: RestoreOptions) => withVerboseSetting(context.env, () => restorePki(options)));
}

async function restorePki(options: RestoreOptions): Promise<void> {
  const isReplacing = options.replaceAuthorities === true;
  if (isReplacing && options.path.length > 0)
    throw inputError("--replace-authorities cannot be combined with --path", {
      hint: "remove --path; --replace-authorities replaces only the CAs",
    });
  const controlPlane = controlPlaneOfNodes([options.node], [], options.sshConfig);
  const [node = ""] = Object.keys(controlPlane.nodes);
  const folder = path.resolve(options.backup);
  const passphrase = options.passphraseFile === undefined ? undefined : readPassphrase(options.passphraseFile);
  const record = await readRecord(folder, passphrase, options.unsealed === true);
  // guard: restore-pki-unshared-cas
  if (isReplacing && options.from === undefined) requireSharedCas(record);
  const file = archiveOf(record, options.from ?? node, options.from === undefined);
  const wrong = options.path.find((wanted) => !/^\/[^\n\0]*[^\n\0/]$/.test(wanted) || wanted.split("/").includes(".."));
  if (wrong !== undefined)
    throw inputError(
      `invalid --path ${JSON.stringify(wrong)}: must be an absolute path without '..' or a trailing slash`,
    );
  const localFile = path.join(folder, file.name);
  const archiveDirectory = isReplacing ? controlPlane.archiveDirectory : undefined;
  const restore: PkiRestore = { node, localFile, sha256: file.dataSha256, paths: options.path, archiveDirectory };
  const step = restorePkiStep(restore);
  if (options.dryRun === true) {
    writeData(process.stdout, renderPkiStep(step));
    return;
  }
  if (record.isEncrypted && passphrase === undefined)
    throw inputError("the backup is encrypted, but no passphrase was given", {
      hint: "pass the passphrase with --passphrase-file <file>",
    });
  await verifyArchive(localFile, passphrase, file);
  const nodes = openNodes(controlPlane);
  try {
    await convergePki(restore, nodes, passphrase);
    const what = isReplacing
      ? `the CAs. The old CAs are in ${step.archiveDirectory}. Repeat this on every control-plane node that has the wrong CAs, then run \`quorate up\` to reissue the other certificates`
      : step.paths.join(" ");
    process.stdout.write(`${node}: restored from the backup of ${record.takenAt} (node ${file.node}): ${what}\n`);
  } finally {
    await nodes.close();
  }
}

function requireSharedCas({ authorities, files }: BackupRecord): void {
  if (authorities === undefined && files.filter(({ role }) => role === "pki").length > 1)
    throw inputError("this backup does not record whether the nodes had the same CAs", {
      hint: "use --from to select a node that had the correct CAs",
    });
  if (Object.values(authorities ?? {}).some((shared) => shared.length === 0))
    throw inputError("the nodes had different CAs when this backup was taken", {
      hint: "use --from to select a node that had the correct CAs, or use an older backup",
    });
}

// Reads the backup's metadata (backup.json). If there is a passphrase, uses it to verify that the metadata is authentic, because
// another user with write access to the directory could have replaced the backup.
async function readRecord(folder: string, passphrase: string | undefined, isUnsealed: boolean): Promise<BackupRecord> {
  const record = recordOf(folder);
  if (passphrase === undefined) return record;
  // guard: restore-pki-unencrypted-backup
  if (!record.isEncrypted)
    throw inputError(`a passphrase was given, but the backup in ${folder} is not encrypted`, {
      hint: "check whether the backup was replaced; if it was never encrypted, remove --passphrase-file",
    });
  const sealed = await readSealedRecord(folder, passphrase);
  // guard: restore-pki-wrong-seal
  if (sealed === "another's")
    throw inputError(`the backup record in ${folder} was written with a different passphrase, or has been modified`, {
      hint: "check the passphrase; if it is correct, do not trust this backup and use another one",
    });
  if (sealed !== "unsealed") return sealed;
  if (isUnsealed) return record;
  // guard: restore-pki-without-seal
  throw inputError(`cannot verify the origin of the backup in ${folder}: backup.json.seal not found`, {
    hint: "use a newer backup, or add --unsealed if an older quorate version created this one and no other user can write to the directory",
  });
}

function recordOf(folder: string): BackupRecord {
  try {
    return readBackupRecord(folder);
  } catch (error) {
    throw inputError(error instanceof Error ? error.message : String(error), {
      hint: "specify a directory created by ControlPlaneBackup, such as /srv/backups/20261121T101500Z",
    });
  }
}

function archiveOf(record: BackupRecord, node: string, isDefault: boolean): BackupFile {
  const archives = record.files.filter((file) => file.role === "pki");
  const found = archives.find((file) => file.node === node);
  if (found !== undefined) return found;
  const names = archives.map((file) => file.node).join(", ");
  throw inputError(`the backup contains no certificates for ${node}, only for ${names}`, {
    hint: isDefault
      ? "use --from to select the node whose CAs and keys to restore; certificates issued for that node's name are restored too"
      : "use --from to select one of these nodes",
  });
}

function readPassphrase(file: string): string {
  try {
    return readUserBytes(file)
      .toString("utf8")
      .replace(/\r?\n$/, "");
  } catch (error) {
    if (isRecoveryError(error)) throw error;
    throw inputError(`could not read ${file}`, {
      hint: "set --passphrase-file to a readable file that contains the passphrase",
    });
  }
}

// Detects a damaged archive or a wrong passphrase locally, before anything is changed on the node.
async function verifyArchive(file: string, passphrase: string | undefined, recorded: BackupFile): Promise<void> {
  const { data, sums } = localFiles.read({ path: file, ...knownFields({ passphrase }) });
  try {
    for await (const _chunk of data);
  } catch (error) {
    throw inputError(`could not open ${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
  // guard: restore-pki-wrong-checksum
  if (sums().sha256 !== recorded.dataSha256)
    throw inputError(`${file} does not match its recorded checksum: the passphrase is wrong or the file is damaged`, {
      hint: "use another backup",
    });
}
