// Searches a control plane's backups for lost key files, and reads the copy that a step names.

import { requireKeyFor } from "../../backup/repository";
import { listNodeBackups, type NodeBackup, readNodeFiles } from "../../backup/repository/node-backups";
import { identifyKeyFile } from "../../certificates/key-material";
import { idOf } from "../../certificates/pem";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { BackupKeys } from "../../control-plane/plan/history";
import type { KeyState } from "../../control-plane/plan/keys/states";
import { knownFields } from "../../core/known-fields";
import { readIdentities } from "../backup/identity";

/** A repair must not hang on a store that is down. */
const storeTimeoutMs = 30_000;

/** The plugin runs in the program's directory. PWD is where the operator typed a relative path. */
const identitiesOf = (env: NodeJS.ProcessEnv) => readIdentities({ cwd: env.PWD ?? process.cwd(), env }, {});

/** Reads the backups from the newest on, until each file's declared version is found. Never throws. */
export async function searchBackups(
  controlPlane: ControlPlaneDeclaration,
  wanted: readonly Pick<KeyState, "path" | "entry">[],
  env: NodeJS.ProcessEnv,
): Promise<BackupKeys> {
  const copies: BackupKeys["copies"][number][] = [];
  const isFound = ({ path, entry }: (typeof wanted)[number]) =>
    copies.some((copy) => copy.path === path && copy.ids.join(",") === entry.fingerprint);
  let problem: Omit<BackupKeys, "copies"> | undefined;
  try {
    const identities = identitiesOf(env);
    for (const backup of await listNodeBackups(controlPlane, env, AbortSignal.timeout(storeTimeoutMs))) {
      if (wanted.every(isFound)) break;
      const takenAtSeconds = Date.parse(backup.record.takenAt) / 1000;
      try {
        for (const [node, files] of await readNodeFiles(backup, { identities })) {
          for (const { path, entry } of wanted) {
            const content = files.get(path);
            const version = content && identifyKeyFile(entry.contains, content);
            if (content === undefined || version === undefined) continue;
            copies.push({
              ...version,
              path,
              node,
              backup: backup.id,
              takenAtSeconds,
              sha256: idOf(content).replace("sha256:", ""),
            });
          }
        }
      } catch (error) {
        problem ??= knownFields({ obstacle: (error as Error).message, needs: await missingSecret(backup, identities) });
      }
    }
  } catch (error) {
    problem = { obstacle: `the backups could not be read: ${(error as Error).message}` };
  }
  return { copies, ...problem };
}

async function missingSecret(backup: NodeBackup, identities: readonly string[]): Promise<BackupKeys["needs"]> {
  if (backup.kind === "stack") return backup.record.isEncrypted ? "passphrase" : undefined;
  return requireKeyFor(backup.record, identities).then(
    () => undefined,
    () => "identity",
  );
}

/** Returns undefined if the backup or the file no longer exists. @throws Error if the backup cannot be read. */
export async function readBackupCopy(
  controlPlane: ControlPlaneDeclaration,
  copy: { readonly backup: string; readonly node: string; readonly path: string },
  env: NodeJS.ProcessEnv,
): Promise<Buffer | undefined> {
  const backups = await listNodeBackups(controlPlane, env, AbortSignal.timeout(storeTimeoutMs));
  const backup = backups.find(({ id }) => id === copy.backup);
  return backup && (await readNodeFiles(backup, { identities: identitiesOf(env) })).get(copy.node)?.get(copy.path);
}
