// The options of `quorate inventory` that select a Quorate backup.

import { join } from "node:path";
import type { Command } from "commander";
import { inputError } from "../../core/errors";
import { printable } from "../../core/printable";
import { conflictingSources, decryptedDirectory, usesBackup } from "../../kubespray/read/backup-choice";
import type { RecoveryOptions } from "../../kubespray/read/recovery-options";
import type { ChosenBackup } from "../../runs/kubespray/backup";
import type { BackupSource } from "../../runs/kubespray/source";
import { declaredPolicy, findSite, type SiteOptions, withSite } from "../backup/site";
import { type CommandContext, locate } from "../context";
import { acceptOption } from "../options/accept";
import { withIdentity } from "../options/identity";

export type BackupOptions = SiteOptions & Pick<BackupSource, "identity" | "accept">;

export function withBackupOptions(command: Command): Command {
  command
    .option(
      "--backup <backup>",
      'if quorum is lost: restore this Quorate backup and its certificates; an ID, or "latest"',
    )
    .option("--at <time>", 'like --backup, for the state at this time, such as 14:02, "10m ago" or an ISO 8601 time')
    .option("--files-from <backup>", 'take only the certificates from a Quorate backup: its ID, or "latest"')
    .addOption(acceptOption());
  return withIdentity(withSite(command));
}

/** Finds the store in the stack's backup policy. Returns undefined if no backup is requested. */
export async function findBackupSource(
  context: CommandContext,
  options: RecoveryOptions & BackupOptions,
): Promise<BackupSource | undefined> {
  const conflict = conflictingSources(options);
  if (conflict !== undefined)
    throw inputError(`${flagOf(conflict[0])} cannot be combined with ${flagOf(conflict[1])}`, {
      hint: "--backup and --at supply the data and the certificates; for only the certificates, pass either --files-from or --pki-backup",
    });
  if (!usesBackup(options)) {
    const unused = (["identity", "stack", "controlPlane", "accept"] as const).find(
      (name) => options[name] !== undefined,
    );
    if (unused === undefined) return undefined;
    throw inputError(`${flagOf(unused)} needs --backup, --at or --files-from`, {
      hint: `add --backup latest, or remove ${flagOf(unused)}`,
    });
  }
  const nowMs = Date.now();
  const { store } = declaredPolicy(await findSite(context, options));
  return { ...options, store, cwd: locate(context, options).cwd, env: context.env, nowMs };
}

export function backupLines({ summary, warnings }: ChosenBackup, folder: string): readonly string[] {
  const lines = [
    ...summary,
    ...warnings.map((warning) => `warning: ${warning}`),
    `decrypted copies: ${join(folder, decryptedDirectory)} (recover.sh deletes them after a successful run)`,
  ];
  return ["Backup:", ...lines.map((line) => `  ${printable(line)}`), ""];
}

function flagOf(name: string): string {
  if (name === "sourceSurvivor") return "--survivor";
  return `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}
