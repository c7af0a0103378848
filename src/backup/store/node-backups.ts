// Reads the node files of backups in either format: those of a backup policy, and those of a backup stack.

import { basename, join } from "node:path";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import type { BackupRecord } from "../backup";
import type { ObjectStore } from "../object-store";
import type { PolicyRecord } from "../policy-record";
import { readBackupFiles } from "./backup-files";
import type { ArchivedFiles } from "./file-archive";
import { readLocalArchive } from "./local-archive";
import { localBackupStore } from "./local-backup-store";
import { openStore } from "./open-store";
import { listPolicyBackups } from "./repository";

export type NodeBackup = { readonly id: string } & (
  | { readonly kind: "policy"; readonly store: ObjectStore; readonly record: PolicyRecord }
  | { readonly kind: "stack"; readonly folder: string; readonly record: BackupRecord }
);

export interface BackupSecrets {
  readonly identities: readonly string[];
  readonly passphrase?: string | undefined;
}

/** Lists a control plane's backups, newest first. @throws Error if a store cannot be read. */
export async function listNodeBackups(
  { backups, backupPolicy }: Pick<ControlPlaneDeclaration, "backups" | "backupPolicy">,
  env: NodeJS.ProcessEnv,
  signal?: AbortSignal,
): Promise<readonly NodeBackup[]> {
  const all: NodeBackup[] = [];
  if (backupPolicy !== undefined) all.push(...(await backupsIn(openStore(backupPolicy.store, env, signal))));
  for (const backup of backups === undefined ? [] : await localBackupStore(backups).list()) {
    if (backup.kind === "recorded") all.push({ ...backup, kind: "stack", id: basename(backup.folder) });
  }
  return all.sort((a, b) => Date.parse(b.record.takenAt) - Date.parse(a.record.takenAt));
}

export async function backupsIn(store: ObjectStore): Promise<readonly NodeBackup[]> {
  return (await listPolicyBackups(store)).records.map((record) => ({ kind: "policy", id: record.id, store, record }));
}

/** Returns the files of each node, by node name. @throws RecoveryError if the backup is damaged, or the secrets do not open it. */
export async function readNodeFiles(
  backup: NodeBackup,
  { identities, passphrase }: BackupSecrets,
): Promise<ReadonlyMap<string, ArchivedFiles>> {
  if (backup.kind === "policy") return readBackupFiles(backup.store, backup.record, identities);
  const { isEncrypted, files } = backup.record;
  if (isEncrypted && passphrase === undefined) throw missingPassphrase();
  const nodes = new Map<string, ArchivedFiles>();
  for (const { name, node } of files.filter(({ role }) => role === "pki")) {
    const path = join(backup.folder, name);
    nodes.set(node, await readLocalArchive({ path, ...(isEncrypted && knownFields({ passphrase })) }));
  }
  return nodes;
}

export function missingPassphrase() {
  return inputError("the backup is encrypted, but no passphrase was given", {
    hint: "pass the passphrase with --passphrase-file <file>",
  });
}
