// Stack locking. Each holder writes one file in the Pulumi CLI's format, so that the two tools respect each other's locks.
// Source: pulumi/pulumi pkg/backend/diy/lock.go.

import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { type ProcessIdentity, processLiveness, thisProcess } from "../adapters/process-identity";
import { userName } from "../core/account";
import { type Advice, advice, quorate } from "../core/advice";
import { replaceFile } from "../core/durable-file";
import { lockedError } from "../core/errors";
import type { FileBackend } from "./file-backend";

/** The holder of a lock, as stored in the lock file. The Pulumi CLI identifies the process only by its pid. */
export interface LockHolder extends ProcessIdentity {
  readonly username: string;
  readonly hostname: string;
  readonly timestamp: string;
}

interface FoundLock {
  readonly path: string;
  /** Undefined if the file is not a valid lock file. */
  readonly holder: LockHolder | undefined;
}

export function lockDirectory(backend: FileBackend, project: string, stack: string): string {
  return join(backend.root, ".pulumi", "locks", "organization", project, stack);
}

function readHolder(path: string): LockHolder | undefined {
  try {
    const fields = JSON.parse(readFileSync(path, "utf8")) as Partial<LockHolder>;
    if (typeof fields.pid !== "number" || typeof fields.hostname !== "string") return undefined;
    const { pid, machine = "", boot = "", namespace = "", started = "" } = fields;
    return {
      ...{ pid, machine, boot, namespace, started },
      username: fields.username ?? "unknown",
      hostname: fields.hostname,
      timestamp: fields.timestamp ?? "an unknown time",
    };
  } catch {
    return undefined;
  }
}

function findLocks(directory: string): readonly FoundLock[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith(".json") && !name.startsWith("."))
    .sort()
    .map((name) => ({ path: join(directory, name), holder: readHolder(join(directory, name)) }));
}

function isAbandoned(holder: LockHolder | undefined): holder is LockHolder {
  return holder !== undefined && holder.hostname === hostname() && processLiveness(holder) === "ended";
}

function describe({ path, holder }: FoundLock): string {
  if (holder === undefined) return `an unreadable lock file ${path}`;
  return `${holder.username}@${holder.hostname} (pid ${holder.pid}) since ${holder.timestamp}`;
}

/** Describes the locked object in the "is locked" error. */
interface LockSubject {
  readonly name: string;
  readonly hint: Advice;
}

export const cancelHint = advice`wait for that run to finish; if you are sure that it is no longer running, remove the lock with ${quorate("cancel")}`;

function stackSubject(stack: string): LockSubject {
  return { name: `stack ${stack}`, hint: cancelHint };
}

function refuse({ name, hint }: LockSubject, locks: readonly FoundLock[]): never {
  throw lockedError(`${name} is locked by ${locks.map(describe).join(" and ")}`, { hint });
}

/**
 * Acquires a stack's lock. First removes any lock whose process has definitely exited, and returns a note for each removed lock.
 * The returned `release` is idempotent.
 *
 * @throws RecoveryError "locked" naming the holder.
 */
export function takeLock(backend: FileBackend, project: string, stack: string, subject = stackSubject(stack)) {
  const directory = lockDirectory(backend, project, stack);
  const notes: string[] = [];
  for (const { path, holder } of findLocks(directory)) {
    // guard: take-over-live-state-lock
    if (!isAbandoned(holder)) continue;
    rmSync(path, { force: true });
    notes.push(
      `took over the lock of ${holder.username}@${holder.hostname} (pid ${holder.pid}), which is no longer running; ` +
        "this run continues the interrupted work",
    );
  }
  const held = findLocks(directory);
  if (held.length > 0) refuse(subject, held);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const own = join(directory, `${randomUUID()}.json`);
  const holder: LockHolder = {
    ...thisProcess(),
    username: userName(),
    hostname: hostname(),
    timestamp: new Date().toISOString(),
  };
  replaceFile(own, JSON.stringify(holder), { backup: false });
  // Another process may have passed the check above at the same time. If so, each sees the other's lock file now, and both back off.
  const others = findLocks(directory).filter(({ path }) => path !== own);
  // guard: state-locked-meanwhile
  if (others.length > 0) {
    rmSync(own, { force: true });
    refuse(subject, others);
  }
  return { notes, release: () => rmSync(own, { force: true }) };
}

/** Returns a description of each active lock holder of a stack. */
export function lockHolders(backend: FileBackend, project: string, stack: string): readonly string[] {
  return findLocks(lockDirectory(backend, project, stack))
    .filter(({ holder }) => !isAbandoned(holder))
    .map(describe);
}

/** Removes all locks of a stack and returns a description of each holder. */
export function removeLocks(backend: FileBackend, project: string, stack: string): readonly string[] {
  return findLocks(lockDirectory(backend, project, stack)).map((lock) => {
    rmSync(lock.path, { force: true });
    return describe(lock);
  });
}
