// Rebuilds the keys of a damaged etcd member from its database, its WAL and a backup. It only reads these files.

import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import type { KeySpace, KeyValue } from "../key-space";
import { unknownLeaseWarnings } from "../leases";
import { FileValues } from "../wal/file-values";
import type { KeyState } from "../wal/key-state";
import { listSegments, readWal, type Wal } from "../wal/log";
import { isFromBackup, type SalvageBackup } from "./backup";
import { type Buckets, isAuthEnabledIn, memberIdsIn, salvagedBuckets } from "./buckets";
import { type Database, readDatabase } from "./database";
import { continuesFrom } from "./exact-replay";
import { type Rebuilt, rebuild } from "./rebuild";
import type { Caveat, DoubtfulKey, SalvageReport } from "./report";

export interface SalvageSources {
  /** The path of snap/db. The file may be missing. */
  readonly databaseFile: string;
  readonly walDirectory: string;
  readonly backup?: SalvageBackup | undefined;
  /** Whether to keep the backup's value of a key that was either deleted or lost. */
  readonly keepsMissing?: boolean | undefined;
}

/** Pass it to `writeSnapshot` as both the keys and the source of the other buckets. Closing it does not close the backup. */
export interface Salvaged extends KeySpace {
  readonly report: SalvageReport;
  /** From the WAL. */
  readonly clusterId: string | undefined;
  otherBuckets(): Buckets;
}

/** @throws RecoveryError "input" if the sources belong to different clusters, or if no key is readable. */
export function salvage(sources: SalvageSources): Salvaged {
  const values = new FileValues();
  try {
    const wal = listSegments(sources.walDirectory).length > 0 ? readWal(sources.walDirectory) : undefined;
    const canContinueFrom = (index: number) => continuesFrom(wal, index);
    const read = (isBehind: boolean) => readDatabase(sources.databaseFile, values, { canContinueFrom, isBehind });
    const database = read(false);
    checkMember(sources, database, wal);
    checkReadable(sources, database, wal);
    return present(
      sources,
      wal,
      rebuild({ database, wal, backup: sources.backup, values }, () => read(true)),
      values,
    );
  } catch (error) {
    values.close();
    throw error;
  }
}

function checkMember({ databaseFile, walDirectory }: SalvageSources, database: Database, wal: Wal | undefined): void {
  const memberIds = memberIdsIn(database.buckets);
  const memberId = wal?.identity?.memberId;
  if (memberId === undefined || memberIds.length === 0 || memberIds.includes(memberId)) return;
  // guard: salvage-other-members-wal
  throw inputError(`${walDirectory} belongs to member ${memberId}, which ${databaseFile} does not list`, {
    hint: "copy both from the same member, or remove the wrong one from the copy",
  });
}

function checkReadable({ databaseFile, backup }: SalvageSources, database: Database, wal: Wal | undefined): void {
  if (database.records.size > 0 || database.holes.length === 0 || (wal?.ranges.length ?? 0) > 0) return;
  throw inputError(
    `nothing can be salvaged: ${databaseFile} has no readable keys, and the WAL has no readable entries`,
    {
      problems: database.problems.slice(0, 3),
      hint: advice`restore ${backup === undefined ? "a" : "the"} backup with ${quorate("restore")}`,
    },
  );
}

function present(sources: SalvageSources, wal: Wal | undefined, rebuilt: Rebuilt, values: FileValues): Salvaged {
  const { database } = rebuilt;
  const states = new Map<string, KeyState>();
  const doubtfulKeys: DoubtfulKey[] = [];
  const counts = { database: 0, wal: 0, backup: 0 };
  for (const [key, { state, doubt }] of rebuilt.keys) {
    const isLeftOut = doubt === "lost" || (doubt === "deleted-or-lost" && sources.keepsMissing !== true);
    const isInSnapshot = state.value !== undefined && !isLeftOut;
    if (doubt !== undefined) doubtfulKeys.push({ key, doubt, isInSnapshot });
    if (!isInSnapshot) continue;
    states.set(key, state);
    if (isFromBackup(state)) counts.backup += 1;
    else counts[state.value === database.records.get(key)?.value ? "database" : "wal"] += 1;
  }
  const revision = numberRevisions(states, rebuilt.revision);
  const buckets = new Map([...(sources.backup?.snapshot.otherBuckets() ?? []), ...database.buckets]);
  const lastIndex = wal?.ranges.at(-1)?.last ?? 0;
  const caveats: Caveat[] = [...rebuilt.caveats];
  if (wal?.damage.some(({ kind }) => kind === "broken-chain")) caveats.push("wal-chain-broken");
  if (rebuilt.hasAuthChanges || isAuthEnabledIn(buckets)) caveats.push("auth");
  const present = states.entries().map(([key, { lease, value }]) => value && { key, lease });
  const [leaseWarning] = unknownLeaseWarnings(present, rebuilt.leases);
  const get = (key: string): KeyValue | undefined => {
    const state = states.get(key);
    if (state?.value === undefined) return undefined;
    const { createRevision, modRevision, version, lease } = state;
    return { key, createRevision, modRevision, version, lease, value: state.value.read() };
  };
  return {
    revision,
    get,
    *entries(prefix = "") {
      for (const key of states.keys()) {
        const entry = key.startsWith(prefix) ? get(key) : undefined;
        if (entry !== undefined) yield entry;
      }
    },
    close: () => values.close(),
    clusterId: wal?.identity?.clusterId,
    otherBuckets: () => salvagedBuckets(buckets, rebuilt.leases, Math.max(lastIndex, database.index ?? 0)),
    report: {
      method: rebuilt.method,
      revision,
      keys: counts,
      database: { problems: database.problems, usesOlderTransaction: database.usesOlderTransaction },
      wal: wal && {
        ranges: wal.ranges,
        damage: wal.damage,
        uncommitted: Math.max(0, lastIndex - Math.max(wal.commitIndex, database.index ?? 0)),
      },
      backupRevision: (sources.backup?.newest ?? sources.backup?.snapshot)?.revision,
      ...(leaseWarning !== undefined && { leaseWarning }),
      lostRevisions: rebuilt.lostRevisions,
      doubtfulKeys: doubtfulKeys.sort((a, b) => (a.key < b.key ? -1 : 1)),
      caveats,
    },
  };
}

/** Gives the keys whose revision is unknown new revisions after `revision`, in the order of their writes. Returns the highest. */
function numberRevisions(states: Map<string, KeyState>, revision: number): number {
  const inexact = [...states].filter(([, state]) => !state.hasExactRevisions).sort(([, a], [, b]) => a.index - b.index);
  for (const [position, [key, state]] of inexact.entries()) {
    const modRevision = revision + position + 1;
    states.set(key, { ...state, modRevision, createRevision: state.createRevision || modRevision });
  }
  return revision + inexact.length;
}
