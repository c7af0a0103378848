// Opens the backup that a declared restore names, and gives the planner a snapshot source in its place.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { findBackups, placesOf } from "../../backup/repository/node-backups";
import { type DataRequest, openData } from "../../backup/repository/open-data";
import { unpack } from "../../backup/restore/node-archives";
import { fetchArchives, sourceBackup } from "../../backup/restore/source-backup";
import { identityOfBackup, writeLabel } from "../../backup/snapshot/label";
import { keyIdsIn } from "../../certificates/key-material";
import { isCaCertificatePath } from "../../certificates/rules";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { advice, inProgram, quorate } from "../../core/advice";
import { CommandConsents } from "../../core/consent";
import { inputError, isRecoveryError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import type { BackupSource } from "../../etcd/backup-source";
import type { EtcdRestore } from "../../etcd/declaration";
import type { RestoreFiles } from "../../etcd/restore-files";
import { privateKeysIn, readIdentities } from "../../runs/backup/identity";
import { originText } from "../../runs/backup/source";

type Source = Extract<EtcdRestore["source"], { readonly kind: "snapshot" }>;

/** A refresh, its preview and its update share one download. The decrypted files are removed when the plugin exits. */
const opened = new Map<string, Promise<Source>>();

/** @throws RecoveryError if the backup is missing or damaged, or the key does not open it. */
export function openDeclaredBackup(controlPlane: ControlPlaneDeclaration, source: BackupSource): Promise<Source> {
  const { backups, backupPolicy, nodes } = controlPlane;
  const key = JSON.stringify([source, backups, backupPolicy, Object.keys(nodes)]);
  const known = opened.get(key) ?? open(controlPlane, source);
  opened.set(key, known);
  known.catch(() => opened.delete(key));
  return known;
}

async function open(controlPlane: ControlPlaneDeclaration, source: BackupSource): Promise<Source> {
  const { id = "", at, privateKey, passphrase, files: mode = "missing", settings, node } = source;
  const { env } = process;
  if ((controlPlane.backupPolicy ?? controlPlane.backups) === undefined)
    throw inputError("etcd.restore names a backup, but the control plane declares no store", {
      hint: "set backupPolicy, or backups for the directory of an earlier backup stack",
    });
  const identities =
    privateKey === undefined
      ? readIdentities({ cwd: env.PWD ?? process.cwd(), env }, {})
      : privateKeysIn(privateKey, "etcd.restore.source.privateKey");
  const secrets = { identities, passphrase, consents: new CommandConsents({ accept: controlPlane.accept }) };
  const places = placesOf(controlPlane, env);
  const request: DataRequest = at === undefined ? { kind: "backup", id } : { kind: "time", atMs: Date.parse(at) };
  const data = await openData(request, { secrets, places: async () => places }).catch((error) => {
    if (!isRecoveryError(error) || !/--identity|--passphrase-file/.test(String(error.hint))) throw error;
    const hint = advice`set the backup's key or passphrase ${inProgram("in etcd.restore.source", advice`with ${quorate("config", "set", "--secret", "quorate:backupKey")}`)}`;
    throw inputError(error.message, { hint });
  });
  const directory = scratchDirectory();
  try {
    const { origin } = data;
    const { revision } = data.keys;
    const backup =
      origin.kind === "backup" && mode !== "none" ? sourceBackup(origin.backup, secrets, false) : undefined;
    const archives = backup && (await fetchArchives(controlPlane, directory.path, backup));
    const stored = (await findBackups(places)).backups.map(({ record }) => record.revision);
    const saved = data.saveSnapshot(join(directory.path, "restored.db"));
    if (origin.kind === "backup") writeLabel(saved.file, { identity: identityOfBackup(origin.backup.record) });
    return {
      kind: "snapshot",
      ...saved,
      revision,
      description: `${originText(data)} (revision ${revision})`,
      aboveRevision: Math.max(0, ...stored),
      ...knownFields({ node }),
      ...(archives && {
        authorities: await authoritiesIn(archives),
        files: {
          archives,
          mode: mode === "replace" ? mode : "missing",
          ...knownFields({ settings, takenAt: backup?.takenAt }),
        },
      }),
    };
  } catch (error) {
    directory.remove();
    throw error;
  } finally {
    data.close();
  }
}

/** The backup's CAs are not a replacement of the recorded ones. */
async function authoritiesIn(archives: RestoreFiles["archives"]): Promise<string[]> {
  const unpacked = await Promise.all(Object.values(archives).map(({ file }) => unpack(readFileSync(file), file)));
  const cas = unpacked.flatMap(({ contents }) => [...contents].filter(([path]) => isCaCertificatePath(path)));
  return [...new Set(cas.flatMap(([, content]) => keyIdsIn("certificate", content.toString())))];
}
