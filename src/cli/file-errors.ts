// Turns file system errors into input errors. The user can fix them, so they are not reported as bugs in quorate.

import * as fs from "node:fs";
import * as path from "node:path";
import { inputError, type RecoveryError } from "../core/errors";
import { localStateDirectory } from "../core/state-directory";

const reasons: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EDQUOT: "disk quota exceeded",
  EEXIST: "file exists",
  EISDIR: "is a directory",
  ENAMETOOLONG: "file name too long",
  ENOENT: "no such file or directory",
  ENOSPC: "no space left on device",
  ENOTDIR: "not a directory",
  EPERM: "operation not permitted",
  EROFS: "read-only file system",
};

const hints: Readonly<Record<string, string>> = {
  EDQUOT: "free up space on its disk",
  ENOENT: "check the path, and that its directory exists",
  ENOSPC: "free up space on its disk",
};

/** Converts a file system error to an input error. Returns undefined for any other error. */
export function toFileInputError(error: unknown): RecoveryError | undefined {
  if (!(error instanceof Error)) return undefined;
  const { code = "", path: file, dest = file, syscall } = error as NodeJS.ErrnoException & { dest?: string };
  // Loaded lazily: every command loads this file, also for --version.
  const { fullDiskError, isDiskFull } = require("../adapters/disk-full") as typeof import("../adapters/disk-full");
  const full = syscall !== undefined && isDiskFull(error) ? (dest ?? fileOnFullDisk()) : undefined;
  if (full !== undefined) return fullDiskError(error, full);
  const reason = Object.hasOwn(reasons, code) ? reasons[code] : undefined;
  // Errors on an open file descriptor do not include the path.
  const place = file ?? (syscall === "write" || syscall === "fsync" ? "the output file" : undefined);
  if (reason === undefined || place === undefined || syscall === undefined || syscall.startsWith("spawn"))
    return undefined;
  const hint = hints[code] ?? "use a file or directory that the current user can read and write";
  return inputError(`could not access ${place} (${syscall}): ${reason}`, { hint });
}

/** Guesses the place of a write that has failed on an open file, from the directories that commands write to. */
function fileOnFullDisk(): string | undefined {
  const { diskOf } = require("../adapters/disk-full") as typeof import("../adapters/disk-full");
  const { scratchParent } = require("../adapters/private-directory") as typeof import("../adapters/private-directory");
  const directories = [localStateDirectory(), scratchParent(), process.cwd()];
  const full = directories.find((directory) => (diskOf(directory)?.freeBytes ?? Infinity) < 1024 * 1024);
  return full && path.join(full, "file");
}

/**
 * Checks that an output file is writable before the work starts. Passing the check does not guarantee that the write succeeds.
 * @throws RecoveryError "input" if it is not writable.
 */
export function checkWritable(file: string | undefined): void {
  if (file === undefined) return;
  try {
    const status = fs.statSync(file, { throwIfNoEntry: false });
    if (status?.isDirectory()) throw Object.assign(new Error("is a directory"), { code: "EISDIR" });
    fs.accessSync(status === undefined ? path.dirname(path.resolve(file)) : file, fs.constants.W_OK);
  } catch (error) {
    throw toFileInputError(Object.assign(error as Error, { path: file, syscall: "write" })) ?? error;
  }
}
