// Opens the state of etcd at a point in time: a backup, plus the journal's writes up to that time.

import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { advice } from "../../core/advice";
import { inputError, isRecoveryError, type RecoveryError } from "../../core/errors";
import { oneLine } from "../../core/printable";
import { type KeyChanges, withChanges } from "../../etcd-data/changes";
import type { KeySpace } from "../../etcd-data/key-space";
import { leasesIn, unknownLeaseWarnings, withLeases } from "../../etcd-data/leases";
import { openSnapshot, type Snapshot } from "../../etcd-data/snapshot";
import { writeSnapshot } from "../../etcd-data/write-snapshot";
import { encryptionPrefixOf } from "../../objects/encryption";
import type { PointRequest } from "../journal-point";
import type { ObjectStore } from "../object-store";
import type { PolicyRecord } from "../policy-record";
import { fetchBackupFile, listPolicyBackups, type PolicyBackups } from "../repository";
import { chooseNamed, listHint, sharedStoreWarnings } from "../repository/named-backup";
import { damagedLastSegment, type JournalIndex, type JournalRun, reachOf, readJournalIndex } from "./reach";
import { foldJournal, type JournalSource, revisionAt } from "./replay";

export type { PointRequest };

export interface OpenedPoint {
  /** The backup that the state is built on. It also has the nodes' files. */
  readonly record: PolicyRecord;
  /** That backup's snapshot, without the journal. */
  readonly snapshot: Snapshot;
  readonly keys: KeySpace;
  readonly atMs: number;
  /** What the operator must know before relying on this state, such as newer data that could not be used. */
  readonly warnings: readonly string[];
  /** Writes a file that `etcdutl snapshot restore` accepts. */
  writeSnapshot(out: string): { readonly sha256: string; readonly revision: number };
  /** Removes the decrypted data. Safe to call twice. */
  close(): void;
}

const iso = (atMs: number): string => new Date(atMs).toISOString();
const takenAtMs = ({ takenAt }: PolicyRecord): number => Date.parse(takenAt);

/** @throws RecoveryError if the store does not have exactly this state. It never returns an older one instead. */
export async function openPoint(
  store: ObjectStore,
  request: PointRequest,
  identities: readonly string[],
): Promise<OpenedPoint> {
  const backups = await listPolicyBackups(store);
  const point = await openListed(store, backups, request, identities);
  return { ...point, warnings: [...point.warnings, ...sharedStoreWarnings(point.record, backups.records)] };
}

async function openListed(
  store: ObjectStore,
  backups: PolicyBackups,
  request: PointRequest,
  identities: readonly string[],
): Promise<OpenedPoint> {
  const { records } = backups;
  if (request.kind === "backup") return openBackup(store, namedBackup(store, backups, request.id), identities);
  // A time is the only way to reach the journal of a shared store, so it gets a warning and is not refused.
  const newest = (request.kind === "time" ? records[0] : undefined) ?? namedBackup(store, backups, "latest");
  const index = await readJournalIndex(store, records);
  if (request.kind === "latest") {
    const run = index.runs.findLast(({ bases }) => bases.length > 0);
    // Revisions cannot be compared across a restore, so the time decides unless the backup belongs to the same chain.
    const isJournalNewer =
      run !== undefined &&
      (run.bases.includes(newest) ? run.last.revision >= newest.revision : run.last.observedAtMs >= takenAtMs(newest));
    const point = isJournalNewer
      ? await openRun({ store, run, identities }, run.last.revision, run.last.observedAtMs)
      : await openBackup(store, newest, identities);
    return { ...point, warnings: [...point.warnings, ...unusedData(index, backups, run, point)] };
  }
  const { atMs } = request;
  const run = index.runs.findLast(({ ranges }) =>
    ranges.some((range) => range.fromMs <= atMs && atMs <= range.untilMs),
  );
  if (run !== undefined) {
    const source = { store, run, identities };
    return openRun(source, await revisionAt(source, atMs), atMs);
  }
  const exact = records.find((record) => Math.floor(takenAtMs(record) / 1000) === Math.floor(atMs / 1000));
  if (exact === undefined) throw outOfReachError(index, records, atMs);
  return openBackup(store, exact, identities);
}

/** `id` may be "latest". @throws RecoveryError if there is no such backup, or if "latest" could be another cluster's. */
export function namedBackup(store: ObjectStore, backups: PolicyBackups, id: string): PolicyRecord {
  return chooseNamed(store.location, backups, id);
}

/** Returns the last time that a backup and its journal reach, or 0. */
export async function journalEndMs(store: ObjectStore, records: readonly PolicyRecord[]): Promise<number> {
  const { runs } = await readJournalIndex(store, records);
  return runs.findLast(({ bases }) => bases.length > 0)?.last.observedAtMs ?? 0;
}

/** Describes what the store holds after the latest state that can be opened. */
function unusedData(
  journal: JournalIndex,
  { unreadable }: PolicyBackups,
  used: JournalRun | undefined,
  { atMs, record }: OpenedPoint,
): readonly string[] {
  const end = journal.runs.at(-1);
  const warnings = unreadable
    .filter(({ id }) => id > record.id)
    .map(({ id, reason }) => `the newer backup ${id} is unreadable: ${reason}`);
  if (end !== undefined && end !== used && end.last.observedAtMs > atMs)
    warnings.push(
      `the journal has a gap after ${iso(atMs)} and no backup since, so its writes up to ${iso(end.last.observedAtMs)} cannot be used`,
    );
  const damaged = damagedLastSegment(journal);
  if (damaged !== undefined) warnings.push(`${damaged} is damaged, so writes after ${iso(atMs)} may be missing`);
  return warnings;
}

function outOfReachError(index: JournalIndex, records: readonly PolicyRecord[], atMs: number): RecoveryError {
  const { ranges, gaps } = reachOf(index);
  const times = [...records.map(takenAtMs), ...ranges.flatMap(({ fromMs, untilMs }) => [fromMs, untilMs])];
  const sorted = times.toSorted((a, b) => a - b);
  const nearest = [sorted.findLast((time) => time < atMs), sorted.find((time) => time > atMs)]
    .filter((time) => time !== undefined)
    .map(iso);
  const gap = gaps.find(({ fromMs, untilMs }) => fromMs < atMs && atMs < untilMs);
  const reason = ranges.length === 0 ? "there is no journal for that time" : "the journal does not reach that time";
  const zone = sorted.every((time) => time > atMs)
    ? "a time without a zone is in this machine's zone, and one without a date can mean yesterday; "
    : "";
  return inputError(`the state at ${iso(atMs)} is not in the store: ${gap?.explanation ?? reason}`, {
    hint: advice`${zone}the nearest ${nearest.length === 1 ? "time is" : "times are"} ${nearest.join(" and ")}; ${listHint}`,
  });
}

/** Starts from the newest backup that is not past the revision. If that one is damaged, an older one leads to the same state. */
async function openRun(source: JournalSource, revision: number, atMs: number): Promise<OpenedPoint> {
  const { store, run, identities } = source;
  const earlier = run.bases.filter((base) => base.revision <= revision);
  // The first backup can be a moment ahead of the journal, which records a write only when it arrives.
  const bases = earlier.length > 0 ? earlier : run.bases.slice(-1);
  const skipped: string[] = [];
  let firstError: unknown;
  for (const record of bases) {
    let base: FetchedBackup;
    try {
      base = await fetchBackup(store, record, identities);
    } catch (error) {
      if (!isRecoveryError(error) || error.code !== "input") throw error;
      firstError ??= error;
      skipped.push(`backup ${record.id} was skipped, and the journal covers its writes: ${error.message}`);
      continue;
    }
    try {
      const leases = new Map(leasesIn(base.snapshot.otherBuckets()));
      const changes = await foldJournal(source, base.snapshot, revision, ({ event, leaseSeconds }) => {
        if (event.kind === "put" && leaseSeconds !== undefined) leases.set(event.entry.lease, leaseSeconds);
      });
      const keys = withChanges(base.snapshot, changes, Math.max(revision, base.snapshot.revision));
      const warnings = [
        ...skipped,
        ...newerEncryption(record, changes),
        ...unknownLeaseWarnings(changes.values(), leases),
      ];
      const otherBuckets = () => withLeases(base.snapshot.otherBuckets(), leases);
      return {
        record,
        ...base,
        keys,
        atMs,
        warnings,
        writeSnapshot: (out) => writeSnapshot(out, keys, { otherBuckets }),
      };
    } catch (error) {
      base.close();
      throw error;
    }
  }
  throw firstError;
}

function newerEncryption(record: PolicyRecord, changes: KeyChanges): readonly string[] {
  const prefixes = new Set([...changes.values()].map((entry) => entry && encryptionPrefixOf(entry.value)));
  return [...prefixes]
    .filter((prefix) => prefix !== undefined)
    .filter((prefix) => !record.encryption.some((use) => use.prefix === prefix))
    .map(
      (prefix) =>
        `values written after backup ${record.id} are encrypted with ${oneLine(prefix)}; that key may only be in the files of a later backup`,
    );
}

export interface FetchedBackup {
  readonly snapshot: Snapshot;
  close(): void;
}

/** Downloads and decrypts a backup's snapshot into a private directory, which `close` removes. */
export async function fetchBackup(
  store: ObjectStore,
  record: PolicyRecord,
  identities: readonly string[],
): Promise<FetchedBackup> {
  const file = record.files.find(({ role }) => role === "snapshot");
  if (file === undefined) throw inputError(`backup ${record.id} has no snapshot`, { hint: listHint });
  const directory = scratchDirectory();
  try {
    const path = join(directory.path, "snapshot.db");
    await fetchBackupFile(store, record, file, identities, path);
    const snapshot = openSnapshot(path);
    const close = () => {
      snapshot.close();
      directory.remove();
    };
    return { snapshot, close };
  } catch (error) {
    directory.remove();
    throw error;
  }
}

async function openBackup(
  store: ObjectStore,
  record: PolicyRecord,
  identities: readonly string[],
): Promise<OpenedPoint> {
  const base = await fetchBackup(store, record, identities);
  const keys = base.snapshot;
  return {
    record,
    ...base,
    keys,
    atMs: takenAtMs(record),
    warnings: [],
    writeSnapshot: (out) => writeSnapshot(out, keys, keys),
  };
}
