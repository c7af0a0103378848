// Finds the newest backup when a control plane is observed. File contents are not read, because a snapshot may be several gigabytes
// and was verified when it was taken.

import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isFromFuture, type VerifiedBackup } from "../../backup/plan/backup";
import { findBackupCaMismatches } from "../../backup/plan/ca-fingerprints";
import { plainTextProblem } from "../../backup/plan/plain-text";
import { listStackBackups } from "../../backup/repository/local-backup-store";
import type { StoreDeclaration } from "../../control-plane/backup-policy";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { type Finding, note } from "../../core/finding";
import type { NodeObservation } from "../../nodes/observation";
import type { NewestBackup } from "../../reports/run-record";

export interface ObservedBackups {
  /** Undefined if no backups are declared, or if none was found; in that case a note gives the reason. */
  readonly backup?: NewestBackup;
  readonly notes: readonly Finding[];
}

export type DeclaredBackups = Pick<ControlPlaneDeclaration, "backups" | "backupPolicy">;

/** How long the policy's store may take after the nodes have answered. */
const storeGraceMs = 1000;
/** Ends the requests even if the caller fails before it asks for the result. */
const storeTimeoutMs = 10_000;

function none(cause: string): ObservedBackups {
  return { notes: [{ kind: "backup-missing", severity: "note", where: "backups", cause }] };
}

function newestAt(folder: string, takenAt: string, nowMs: number): NewestBackup {
  const takenAtSeconds = Date.parse(takenAt) / 1000;
  return { folder, takenAtSeconds, ageSeconds: Math.max(0, Math.round(nowMs / 1000 - takenAtSeconds)) };
}

/**
 * Starts to read the policy's store, so that it answers while the nodes are observed. The returned function gives the newest complete
 * backup of the policy and the backup directory. Neither throws, because a backup problem must not block a repair.
 */
export function startObservingBackups(
  { backups, backupPolicy }: DeclaredBackups,
  env: NodeJS.ProcessEnv,
): (observations: readonly NodeObservation[], nowMs: number) => Promise<ObservedBackups> {
  const finishStore = backupPolicy && startObservingStore(backupPolicy.store, env);
  return async (observations, nowMs) => {
    const all = [await observeBackups(backups, observations, nowMs), (await finishStore?.()) ?? { notes: [] }];
    const [backup] = all.flatMap((observed) => observed.backup ?? []).sort((a, b) => a.ageSeconds - b.ageSeconds);
    return { ...(backup && { backup }), notes: [...policyNotes(backupPolicy), ...all.flatMap(({ notes }) => notes)] };
  };
}

function policyNotes(policy: DeclaredBackups["backupPolicy"]): readonly Finding[] {
  const problem = policy && plainTextProblem(policy);
  return problem === undefined
    ? []
    : [note("backup-not-encrypted", "backups", problem.message, { nextStep: problem.nextStep })];
}

function startObservingStore(declaration: StoreDeclaration, env: NodeJS.ProcessEnv): () => Promise<ObservedBackups> {
  const controller = new AbortController();
  const timeout = setTimeout(() => controller.abort(), storeTimeoutMs).unref();
  const observed = observeStore(declaration, env, controller.signal);
  const late = () => none("the age of the newest backup is unknown: the backup store did not answer in time");
  return async () => {
    const result = await Promise.race([
      observed,
      sleep(storeGraceMs, undefined, { signal: controller.signal }).catch(() => undefined),
    ]);
    clearTimeout(timeout);
    controller.abort();
    return result ?? late();
  };
}

/** Returns undefined if it was aborted. */
async function observeStore(
  declaration: StoreDeclaration,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<ObservedBackups | undefined> {
  // Loaded lazily: most control planes have no policy.
  const { openStore } =
    require("../../backup/repository/open-store") as typeof import("../../backup/repository/open-store");
  const { newestUsableBackup } = require("../../backup/repository") as typeof import("../../backup/repository");
  try {
    const store = openStore(declaration, env, signal);
    const record = await newestUsableBackup(store, Date.now());
    if (record === undefined) return none(`no complete backup found in ${store.location}`);
    return { backup: newestAt(`${store.location}/snapshots/${record.id}`, record.takenAt, Date.now()), notes: [] };
  } catch (error) {
    return signal.aborted ? undefined : none(error instanceof Error ? error.message : String(error));
  }
}

/** Returns the newest complete backup in `directory`. Never throws. */
export async function observeBackups(
  directory: string | undefined,
  observations: readonly NodeObservation[],
  nowMs: number,
): Promise<ObservedBackups> {
  if (directory === undefined) return { notes: [] };
  try {
    const recorded = listStackBackups(directory).filter((backup) => backup.kind === "recorded");
    const newest = recorded.find((backup) => !isFromFuture(backup, nowMs) && hasFiles(backup));
    if (newest === undefined) return none(`no complete backup found in ${directory} on this machine`);
    return {
      backup: newestAt(newest.folder, newest.record.takenAt, nowMs),
      notes: findBackupCaMismatches(newest, observations),
    };
  } catch (error) {
    return none(error instanceof Error ? error.message : String(error));
  }
}

/** Checks that every file exists and has at least its recorded size. The size may be larger, because encryption adds a few bytes. */
function hasFiles({ folder, record }: VerifiedBackup): boolean {
  return record.files.every(({ name, bytes }) => {
    const file = statSync(join(folder, name), { throwIfNoEntry: false });
    return file !== undefined && file.size >= bytes;
  });
}
