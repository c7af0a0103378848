// Describes the backup that a kubespray recovery uses, for `quorate inventory` and RecoveryInventory. backup.ts opens it.

import type { StoreDeclaration } from "../../control-plane/backup-policy";
import type { CommandConsents } from "../../core/consent";
import { type BackupChoice, suppliesSnapshot } from "../../kubespray/read/backup-choice";
import type { RecoveryResult } from "../../kubespray/recovery";

export type Proven = RecoveryResult & { readonly kind: "proven" };

export interface BackupSource extends BackupChoice {
  readonly store: StoreDeclaration;
  /** The file with the age private key, relative to `cwd`. */
  readonly identity?: string | undefined;
  readonly accept?: readonly string[] | undefined;
  /** The consents of a command. Default: those of the two fields above. */
  readonly consents?: CommandConsents | undefined;
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** The time that "10m ago" is relative to. */
  readonly nowMs: number;
}

/** Returns a text that is equal for two requests for the same data. It contains no credentials. */
export function requestKey({ store, backup, at, filesFrom }: BackupSource): string {
  const location =
    store.kind === "directory"
      ? store.path
      : [store.endpoint && new URL(store.endpoint).host, store.bucket, store.prefix];
  return JSON.stringify({ location, backup, at, filesFrom });
}

export function isRestore({ proof }: Proven): boolean {
  return ["restore-by-quorate", "restore-then-join"].includes(proof.procedure.kind);
}

/** Corrects the advice to remove --snapshot if the snapshot comes from a backup. */
export function withBackupAdvice(result: RecoveryResult, choice: BackupChoice): RecoveryResult {
  if (result.kind !== "refused" || !suppliesSnapshot(choice)) return result;
  const option = choice.at === undefined ? "--backup" : "--at";
  const smallestChange = `remove ${option}, or replace it with --files-from to take only the certificates from a backup; if quorum really is lost, list every broken host or use --observe`;
  const violations = result.violations.map((violation) =>
    violation.code === "data-source-not-needed" ? { ...violation, smallestChange } : violation,
  );
  return { ...result, violations };
}
