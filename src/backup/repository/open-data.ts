// Opens etcd's data from any source: a backup of either format, a time in the journal, a snapshot file, or a copy of snap/db.
// Every command that reads such data starts here.

import { existsSync, linkSync, statSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import type { KeySpace } from "../../etcd-data/key-space";
import { openSnapshot, type Snapshot } from "../../etcd-data/snapshot";
import { writeSnapshot } from "../../etcd-data/write-snapshot";
import { journalEndMs, openPoint } from "../journal/point-in-time";
import type { PointRequest } from "../journal-point";
import { hashDoubtFindings } from "../plan/hash-doubt";
import { type CheckedFile, checkSnapshotFile } from "../snapshot/file";
import { requireUndisputed } from "./disputed";
import { chooseNamed, sharedStoreWarnings } from "./named-backup";
import {
  authenticate,
  type BackupPlaces,
  type BackupSecrets,
  backupAt,
  type FoundBackups,
  fetchPart,
  findBackups,
  isLocked,
  type NodeBackup,
  namedRecord,
  policyBackup,
} from "./node-backups";

/** A path names a file or a backup's directory. */
export type DataRequest = PointRequest | { readonly kind: "path"; readonly path: string };

export interface DataSources {
  readonly secrets: BackupSecrets;
  /** Not called for a path, which therefore needs no project. */
  places(): Promise<BackupPlaces>;
}

export type DataOrigin =
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "backup"; readonly backup: NodeBackup; readonly atMs: number };

export interface OpenedData {
  readonly origin: DataOrigin;
  /** The file's or the backup's database, without the journal. */
  readonly snapshot: Snapshot;
  readonly keys: KeySpace;
  /** What the operator must know before relying on this data. */
  readonly warnings: readonly string[];
  /** Set for a copy of snap/db. */
  readonly hasNoHash?: boolean;
  /** Returns a file that etcd accepts as a snapshot, and that outlives `close`: the given file if it is one, or else `out`. */
  saveSnapshot(out: string): { readonly file: string; readonly sha256: string };
  /** Removes the decrypted data. Safe to call twice. */
  close(): void;
}

/**
 * `use` is "inspect" if none of the data can reach a cluster.
 * @throws RecoveryError if the source is missing, damaged or disputed. It never returns older data instead.
 */
export async function openData(
  request: DataRequest,
  sources: DataSources,
  use: "restore" | "inspect" = "restore",
): Promise<OpenedData> {
  const data = await openRequested(request, sources);
  const backup = data.origin.kind === "backup" ? data.origin.backup : undefined;
  if (backup?.kind !== "policy") return data;
  try {
    if (use === "restore") await requireUndisputed(backup, sources.secrets.consents);
  } catch (error) {
    data.close();
    throw error;
  }
  return { ...data, warnings: [...data.warnings, ...hashDoubtFindings(backup.record).map(({ cause }) => cause)] };
}

async function openRequested(request: DataRequest, sources: DataSources): Promise<OpenedData> {
  const { secrets } = sources;
  if (request.kind === "path") {
    const { path } = request;
    if (!isDirectory(path))
      return openLocal({ kind: "file", path }, [], (into) => checkSnapshotFile(path, into, secrets.identities));
    return openBackup(await backupAt(path), secrets, []);
  }
  const places = await sources.places();
  const found = await findBackups(places);
  const { store } = places;
  const stack = await stackBackupFor(request, places, found);
  const other = found.stored?.records[0];
  if (stack !== undefined && other !== undefined && request.kind === "latest" && isLocked(stack, secrets))
    throw inputError(`the latest backup, ${stack.id}, is from the backup stack and is encrypted with a passphrase`, {
      hint: `pass --passphrase-file <file>, or name the policy's newest backup: ${other.id}`,
    });
  if (stack !== undefined) return openBackup(stack, secrets, warningsFor(stack, found, request));
  if (store === undefined) throw noJournal(found);
  const point = await openPoint(store, request, secrets.identities);
  try {
    const backup = await authenticate(policyBackup(store, point.record), secrets);
    const warnings = [...new Set([...point.warnings, ...warningsFor(backup, found, request)])];
    const saveSnapshot = (file: string) => ({ file, sha256: point.writeSnapshot(file).sha256 });
    return { ...point, origin: { kind: "backup", backup, atMs: point.atMs }, warnings, saveSnapshot };
  } catch (error) {
    point.close();
    throw error;
  }
}

/** Finds a backup for its files alone. "latest" is the newest backup, because the journal has no files. */
export async function findBackup(
  request: Exclude<DataRequest, { kind: "time" }>,
  sources: DataSources,
): Promise<{ readonly backup: NodeBackup; readonly warnings: readonly string[] }> {
  if (request.kind === "path")
    return { backup: await authenticate(await backupAt(request.path), sources.secrets), warnings: [] };
  const places = await sources.places();
  const found = await findBackups(places);
  const backup = named(places, found, request.kind === "backup" ? request.id : "latest");
  return { backup: await authenticate(backup, sources.secrets), warnings: warningsFor(backup, found, request) };
}

/** Returns the directories or URLs of the places, for messages. */
export function locationOf({ store, directory }: BackupPlaces): string {
  return [...new Set([store?.location, directory])].filter((location) => location !== undefined).join(" or ");
}

/** @throws RecoveryError if the path does not exist. */
export function isDirectory(path: string): boolean {
  if (existsSync(path)) return statSync(path).isDirectory();
  throw inputError(`${path} does not exist`, {
    hint: advice`pass a snapshot file, the directory of a backup, "latest", a time such as 14:02, or an ID from ${quorate("backup", "list")}`,
  });
}

function named(places: BackupPlaces, { backups, unreadable }: FoundBackups, id: string): NodeBackup {
  const records = backups.map((backup) => ({ ...namedRecord(backup), backup }));
  return chooseNamed(locationOf(places), { records, unreadable }, id).backup;
}

/** Returns the backup stack's backup if that is the requested state, and undefined if the policy's store has to answer. */
async function stackBackupFor(
  request: PointRequest,
  places: BackupPlaces,
  found: FoundBackups,
): Promise<NodeBackup | undefined> {
  const secondOf = ({ record }: NodeBackup) => Math.floor(Date.parse(record.takenAt) / 1000);
  const backup =
    request.kind === "time"
      ? found.backups.find((candidate) => secondOf(candidate) === Math.floor(request.atMs / 1000))
      : named(places, found, request.kind === "backup" ? request.id : "latest");
  const records = found.stored?.records ?? [];
  if (request.kind === "time" && backup === undefined && records.length === 0 && found.backups.length > 0)
    throw noJournal(found);
  if (backup?.kind !== "stack") return undefined;
  if (request.kind !== "latest" || places.store === undefined) return backup;
  return (await journalEndMs(places.store, records)) > Date.parse(backup.record.takenAt) ? undefined : backup;
}

function noJournal({ backups }: FoundBackups) {
  const ids = backups.slice(0, 5).map(({ id }) => id);
  return inputError("no backup was taken at that time, and a backup stack keeps no journal", {
    hint: `name a backup by its ID instead of a time${ids.length === 0 ? "" : `; the newest are ${ids.join(", ")}`}`,
  });
}

function warningsFor(backup: NodeBackup, { backups, unreadable }: FoundBackups, request: DataRequest): string[] {
  const { id, record } = backup;
  const records = backups.map(namedRecord);
  // The first releases recorded no identity, so that alone is no sign of a shared directory.
  const compared = records.filter(({ version, identity }) => version === 2 || identity !== undefined);
  const warnings = [...sharedStoreWarnings(namedRecord(backup), compared)];
  if (request.kind !== "latest") return warnings;
  for (const newer of unreadable.filter((other) => other.id > id))
    warnings.push(`the newer backup ${newer.id} is unreadable: ${newer.reason}`);
  // Those releases also backed up a member that had lost its data.
  const fuller = records.find(({ revision }) => revision > record.revision);
  if (record.identity === undefined && fuller !== undefined)
    warnings.push(
      `backup ${id} has revision ${record.revision}, but backup ${fuller.id} has ${fuller.revision}; if etcd had lost its data in between, use ${fuller.id}`,
    );
  return warnings;
}

async function openBackup(found: NodeBackup, secrets: BackupSecrets, warnings: readonly string[]): Promise<OpenedData> {
  const backup = await authenticate(found, secrets);
  return openLocal({ kind: "backup", backup, atMs: Date.parse(backup.record.takenAt) }, warnings, async (path) => {
    await fetchPart(backup, undefined, secrets, path);
    return { path, sha256: undefined, warnings: [] };
  });
}

/** `fetch` may write to the path that it gets. */
async function openLocal(
  origin: DataOrigin,
  warnings: readonly string[],
  fetch: (into: string) => Promise<CheckedFile>,
): Promise<OpenedData> {
  const directory = scratchDirectory();
  try {
    const copy = join(directory.path, "snapshot.db");
    const { path, sha256, warnings: ofFile } = await fetch(copy);
    const snapshot = openSnapshot(path);
    const saveSnapshot = (out: string) => {
      if (sha256 !== undefined && !path.startsWith(copy)) return { file: path, sha256 };
      if (sha256 !== undefined && isLinked(path, out)) return { file: out, sha256 };
      return { file: out, sha256: writeSnapshot(out, snapshot, snapshot).sha256 };
    };
    const close = (): void => {
      snapshot.close();
      directory.remove();
    };
    const hasNoHash = origin.kind === "file" && sha256 === undefined;
    return { origin, snapshot, hasNoHash, keys: snapshot, warnings: [...warnings, ...ofFile], saveSnapshot, close };
  } catch (error) {
    directory.remove();
    throw error;
  }
}

function isLinked(file: string, link: string): boolean {
  try {
    linkSync(file, link);
    return true;
  } catch {
    return false;
  }
}
