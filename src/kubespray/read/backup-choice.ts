// The options that make a Quorate backup the source of a recovery, and the paths of its decrypted copies.

/** The options have the same meaning as in `quorate restore`. At most one is set. */
export interface BackupChoice {
  /** The backup that supplies the snapshot and the certificates: its ID, or "latest". */
  readonly backup?: string | undefined;
  /** The time whose state is restored. */
  readonly at?: string | undefined;
  /** The backup that supplies only the certificates: its ID, or "latest". */
  readonly filesFrom?: string | undefined;
}

/** Relative to the recovery directory. recover.sh deletes it after a successful run. */
export const decryptedDirectory = "decrypted";
export const decryptedSnapshot = `${decryptedDirectory}/snapshot.db`;
export const decryptedPki = `${decryptedDirectory}/pki.tar.gz`;

export function suppliesSnapshot({ backup, at }: BackupChoice): boolean {
  return backup !== undefined || at !== undefined;
}

export function usesBackup(choice: BackupChoice): boolean {
  return suppliesSnapshot(choice) || choice.filesFrom !== undefined;
}

const conflicts = [
  ["backup", "at"],
  ["backup", "snapshot"],
  ["backup", "sourceSurvivor"],
  ["backup", "filesFrom"],
  ["at", "snapshot"],
  ["at", "sourceSurvivor"],
  ["at", "filesFrom"],
  ["filesFrom", "pkiBackup"],
] as const;

/** Returns two options that are both set, but name different sources for the same data. */
export function conflictingSources(options: { readonly [name in (typeof conflicts)[number][number]]?: unknown }) {
  return conflicts.find((pair) => pair.every((name) => options[name] !== undefined));
}
