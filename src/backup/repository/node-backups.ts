// Finds the backups of a backup policy or a backup stack, and reads their files.

import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { type Advice, advice, quorate } from "../../core/advice";
import type { CommandConsents } from "../../core/consent";
import { inputError } from "../../core/errors";
import { parsedJson } from "../../core/json";
import { quoteWord } from "../../core/quote";
import type { EncryptionKeys } from "../../objects/encryption";
import type { ObjectStore } from "../object-store";
import { isBackupId, type PolicyRecord } from "../policy-record";
import { directoryStore } from "../stores/directory";
import { type ArchivedFiles, encryptionKeysIn, readArchive } from "./file-archive";
import {
  backupKey,
  fetchBackupFile,
  findStoredDamage,
  listPolicyBackups,
  type PolicyBackups,
  recordName,
} from "./index";
import { findStackDamage, listStackBackups, readBackupRecord } from "./local-backup-store";
import { openStore } from "./open-store";
import { fetchStackFile, type StackBackup, verifyRecord } from "./stack-backup";

export type NodeBackup =
  | { readonly kind: "policy"; readonly id: string; readonly store: ObjectStore; readonly record: PolicyRecord }
  | StackBackup;

export interface BackupSecrets {
  readonly identities: readonly string[];
  readonly passphrase?: string | undefined;
  readonly consents?: CommandConsents | undefined;
  /** The passphrase may be meant for another backup that the same command opens. */
  readonly isPassphraseOptional?: boolean | undefined;
}

/** Where a control plane's backups are. */
export interface BackupPlaces {
  readonly store?: ObjectStore | undefined;
  /** The directory of a backup stack. */
  readonly directory?: string | undefined;
}

export type DeclaredPlaces = Pick<ControlPlaneDeclaration, "backups" | "backupPolicy">;

export function placesOf(declared: DeclaredPlaces, env: NodeJS.ProcessEnv, signal?: AbortSignal): BackupPlaces {
  const { backups, backupPolicy } = declared;
  return { store: backupPolicy && openStore(backupPolicy.store, env, signal), directory: backups };
}

export interface FoundBackups {
  /** Newest first. */
  readonly backups: readonly NodeBackup[];
  /** The backups whose record is damaged or has an unknown format. */
  readonly unreadable: readonly { readonly id: string; readonly reason: string }[];
  /** The listing of the policy's store alone. */
  readonly stored: PolicyBackups | undefined;
}

/** @throws RecoveryError if a store cannot be read. */
export async function findBackups({ store, directory }: BackupPlaces): Promise<FoundBackups> {
  const stored = store && (await listPolicyBackups(store));
  const backups: NodeBackup[] = store ? (stored?.records ?? []).map((record) => policyBackup(store, record)) : [];
  const unreadable = [...(stored?.unreadable ?? [])];
  for (const backup of directory === undefined ? [] : listStackBackups(directory)) {
    const id = basename(backup.folder);
    if (backup.kind === "recorded") backups.push({ ...backup, kind: "stack", id });
    else if (isBackupId(id)) unreadable.push({ id, reason: backup.reason });
  }
  return {
    backups: backups.sort((a, b) => Date.parse(b.record.takenAt) - Date.parse(a.record.takenAt)),
    unreadable,
    stored,
  };
}

/** Lists a control plane's backups, newest first. @throws Error if a store cannot be read. */
export async function listNodeBackups(
  declared: DeclaredPlaces,
  env: NodeJS.ProcessEnv,
  signal?: AbortSignal,
): Promise<readonly NodeBackup[]> {
  return (await findBackups(placesOf(declared, env, signal))).backups;
}

export function policyBackup(store: ObjectStore, record: PolicyRecord): NodeBackup {
  return { kind: "policy", id: record.id, store, record };
}

/** Opens the directory of a backup in either format. It may have been copied out of its store, under any name. */
export async function backupAt(directory: string): Promise<NodeBackup> {
  const folder = resolve(directory);
  try {
    return { kind: "stack", id: basename(folder), folder, record: readBackupRecord(folder) };
  } catch (error) {
    const id = recordedIdIn(folder);
    const { backups, unreadable } = await findBackups({
      store: id === undefined ? undefined : storeAround(folder, id),
    });
    const backup = backups.find((candidate) => candidate.id === id);
    if (backup !== undefined) return backup;
    const reason = unreadable.find((candidate) => candidate.id === id)?.reason;
    throw inputError(reason === undefined ? (error as Error).message : `${folder} is not a backup: ${reason}`, {
      hint: await hintFor(folder),
    });
  }
}

function recordedIdIn(folder: string): string | undefined {
  try {
    const { id } = parsedJson(readFileSync(join(folder, recordName), "utf8")) as { readonly id?: unknown };
    return typeof id === "string" && isBackupId(id) ? id : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the store that a backup's directory is in, or else a store with only that backup. */
function storeAround(folder: string, id: string): ObjectStore {
  if (basename(folder) === id && basename(dirname(folder)) === "snapshots")
    return directoryStore(resolve(folder, "../.."));
  const files = directoryStore(folder);
  const inBackup = backupKey(id, "");
  return {
    ...files,
    get: async (key) => (key.startsWith(inBackup) ? files.get(key.slice(inBackup.length)) : undefined),
    list: async (prefix) =>
      (await files.list(""))
        .map(({ key, bytes }) => ({ key: inBackup + key, bytes }))
        .filter(({ key }) => key.startsWith(prefix)),
  };
}

async function hintFor(folder: string): Promise<Advice> {
  if (["member/snap", "snap/db"].some((path) => existsSync(join(folder, path))))
    return advice`this is etcd's data directory; write a snapshot with ${quorate("salvage", folder, "--output", "salvaged.db")}, and pass that file`;
  const found = await findBackups({ store: directoryStore(folder), directory: folder }).catch(() => undefined);
  const newest = found?.backups[0];
  if (newest === undefined)
    return "specify the directory that contains backup.json, such as /srv/backups/snapshots/20261121T101500Z";
  const path = newest.kind === "stack" ? newest.folder : join(folder, "snapshots", newest.id);
  return `specify the directory of one backup in this store; the newest is ${quoteWord(path)}`;
}

/** Returns the backup with a record that the passphrase vouches for, if one is given. @throws RecoveryError if it does not. */
export async function authenticate(backup: NodeBackup, secrets: BackupSecrets): Promise<NodeBackup> {
  const { passphrase, isPassphraseOptional = false } = secrets;
  if (isPassphraseOptional && (backup.kind === "policy" || !backup.record.isEncrypted)) return backup;
  if (backup.kind === "stack") return { ...backup, record: await verifyRecord(backup, passphrase, secrets.consents) };
  // guard: passphrase-for-policy-backup
  if (passphrase !== undefined)
    throw inputError(`a passphrase was given, but backup ${backup.id} belongs to a backup policy`, {
      hint: "check whether the backup was replaced; if it was not, use --identity instead of --passphrase-file",
    });
  return backup;
}

/** Returns the record with the backup's ID, which a backup stack's record lacks. */
export function namedRecord({ id, record }: NodeBackup) {
  return { ...record, id };
}

/** Checks whether a backup is encrypted and no key or passphrase was given. */
export function isLocked(backup: NodeBackup, { identities, passphrase }: BackupSecrets): boolean {
  return backup.kind === "stack"
    ? backup.record.isEncrypted && passphrase === undefined
    : backup.record.recipients.length > 0 && identities.length === 0;
}

/** Reads every file as it is stored, and returns one sentence for each that is missing or damaged. Needs no key. */
export async function findDamage(backup: NodeBackup): Promise<readonly string[]> {
  if (backup.kind === "policy") return findStoredDamage(backup.store, backup.record);
  const damage = await findStackDamage(backup.folder, backup.record);
  return damage === undefined ? [] : [damage];
}

/** Returns the nodes whose files a backup has. */
export function archivedNodes({ record }: NodeBackup): readonly string[] {
  return record.files.filter(({ role }) => role !== "snapshot").map(({ node }) => node);
}

/** Writes a node's tar archive, or the snapshot if `node` is undefined, to `intoPath`: decrypted, uncompressed and verified. */
export function fetchPart(
  backup: NodeBackup,
  node: string | undefined,
  { identities, passphrase }: BackupSecrets,
  intoPath: string,
): Promise<void> {
  const wanted = <File extends { role: string; node: string }>(files: readonly File[]): File => {
    const file = files.find((one) => (one.role === "snapshot" ? undefined : one.node) === node);
    if (file !== undefined) return file;
    throw inputError(`backup ${backup.id} has no ${node === undefined ? "snapshot" : `files of ${node}`}`, {
      hint: "use another backup",
    });
  };
  return backup.kind === "stack"
    ? fetchStackFile(backup, wanted(backup.record.files), passphrase, intoPath)
    : fetchBackupFile(backup.store, backup.record, wanted(backup.record.files), identities, intoPath);
}

/** Returns the files of each node, by node name. @throws RecoveryError if the backup is damaged, or the secrets do not open it. */
export async function readNodeFiles(
  backup: NodeBackup,
  secrets: BackupSecrets,
): Promise<ReadonlyMap<string, ArchivedFiles>> {
  const directory = scratchDirectory();
  try {
    const nodes = new Map<string, ArchivedFiles>();
    for (const { name, node } of backup.record.files.filter(({ role }) => role !== "snapshot")) {
      const path = join(directory.path, name.replace(/\.gz(\.age|\.enc)?$/, ""));
      await fetchPart(backup, node, secrets, path);
      nodes.set(node, await readArchive(path));
    }
    return nodes;
  } finally {
    directory.remove();
  }
}

/** Returns the encryption keys of all API servers in a backup. */
export async function readEncryptionKeys(backup: NodeBackup, secrets: BackupSecrets): Promise<EncryptionKeys> {
  return [...(await readNodeFiles(backup, secrets)).values()].flatMap(encryptionKeysIn);
}
