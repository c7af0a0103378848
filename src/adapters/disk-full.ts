// Finds and reports a full disk on the operator's machine. It must not be reported as damaged data, a faulty node or a missing permission.

import { existsSync, statfsSync, statSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { isRecoveryError, RecoveryError } from "../core/errors";
import { scratchParent } from "./private-directory";

/** Checks an error of the file system, or an error that it has caused. */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ["ENOSPC", "EDQUOT", "EFBIG"].includes((error as NodeJS.ErrnoException).code ?? "") || isDiskFull(error.cause);
}

/** `path` is the file that was being written. */
export function throwIfFull(cause: unknown, path: string): void {
  if (isDiskFull(cause)) throw isRecoveryError(cause) ? cause : fullDiskError(cause, path);
}

export function fullDiskError(cause: unknown, path: string): RecoveryError {
  // A scratch directory is gone by the time that the error is read.
  const isScratch = /^quorate-\w{6}([./]|$)/.test(relative(scratchParent(), path));
  const directory = isScratch ? scratchParent() : dirname(path);
  return new RecoveryError({
    code: "command-failed",
    message: `${directory} is full: no space left on this machine's disk`,
    hint: `free up space in ${directory}${isScratch ? ", or set TMPDIR to a directory that can hold three copies of the database" : ""}`,
    cause,
    retriable: false,
  });
}

/** Describes the disk of a directory that may not exist yet. Returns undefined for a file system that reports no sizes. */
export function diskOf(directory: string) {
  let existing = resolve(directory);
  while (!existsSync(existing)) existing = dirname(existing);
  const { blocks, bavail, bsize } = statfsSync(existing);
  return blocks === 0 ? undefined : { directory, device: statSync(existing).dev, freeBytes: bavail * bsize };
}
