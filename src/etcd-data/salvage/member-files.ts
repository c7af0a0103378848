// Finds a member's database and WAL in the directory that the user gave, and keeps the command from touching them.

import { accessSync, constants, existsSync, lstatSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, sep } from "node:path";
import { inputError } from "../../core/errors";
import { withFileErrors } from "../file-errors";
import { listSegments } from "../wal/log";

export interface MemberFiles {
  readonly databaseFile: string;
  readonly walDirectory: string;
}

/** `directory` is etcd's data directory or its `member` subdirectory. */
export function findMemberFiles(directory: string, walDirectory: string | undefined): MemberFiles {
  const hint = "pass a copy of etcd's data directory, such as /var/lib/etcd; it contains member/snap/db and member/wal";
  const stats = statSync(directory, { throwIfNoEntry: false });
  if (stats?.isDirectory() !== true)
    throw inputError(`${directory} ${stats === undefined ? "does not exist" : "is not a directory"}`, { hint });
  // Without this check, a directory that only root can read would look like one whose files are lost.
  const checkAccess = (path: string) => {
    if (existsSync(path)) withFileErrors("read", path, () => accessSync(path, constants.R_OK | constants.X_OK));
  };
  const member = existsSync(join(directory, "member")) ? join(directory, "member") : directory;
  for (const path of [directory, member, join(member, "snap")]) checkAccess(path);
  // In Quorate's archives, the log from a separate WAL directory is next to `member`.
  const found =
    [join(member, "wal"), join(directory, "wal")].find((path) => listSegments(path).length > 0) ?? join(member, "wal");
  const files = { databaseFile: join(member, "snap", "db"), walDirectory: walDirectory ?? found };
  const hasWal = listSegments(files.walDirectory).length > 0;
  if (!hasWal && walDirectory !== undefined)
    throw inputError(`${walDirectory} contains no WAL files`, {
      hint: "pass the directory with the *.wal files to --wal-dir",
    });
  if (!hasWal && !existsSync(files.databaseFile))
    throw inputError(`${directory} contains neither an etcd database nor WAL files`, { hint });
  return files;
}

/** @throws RecoveryError if `out` exists, cannot be created, or is inside one of the directories that are read. */
export function checkOutput(out: string, directories: readonly string[]): void {
  // guard: salvage-over-existing-file
  if (lstatSync(out, { throwIfNoEntry: false }) !== undefined)
    throw inputError(`${out} already exists`, {
      hint: "pass a new file name to --output; salvage never overwrites a file",
    });
  const target = withFileErrors("write", out, () => {
    accessSync(dirname(out), constants.W_OK);
    return join(realpathSync(dirname(out)), basename(out));
  });
  const parent = directories.find(
    (directory) => existsSync(directory) && target.startsWith(realpathSync(directory) + sep),
  );
  // guard: salvage-into-data-directory
  if (parent !== undefined)
    throw inputError(`${out} is inside ${parent}`, { hint: "pass a path outside the data directory to --output" });
}

/** Returns a function that throws if the files have changed since this call. */
export function watchForChanges({ databaseFile, walDirectory }: MemberFiles): () => void {
  const fingerprint = (): string => {
    const paths = [databaseFile, ...listSegments(walDirectory).map((name) => join(walDirectory, name))];
    const stats = paths.map((path) => statSync(path, { throwIfNoEntry: false }));
    return stats.map((file) => `${file?.ino} ${file?.size} ${file?.mtimeMs}`).join();
  };
  const before = fingerprint();
  return () => {
    if (fingerprint() === before) return;
    // guard: salvage-changing-files
    throw inputError("the member's files changed while they were being read", {
      hint: "stop etcd or wait for the copy to finish, then run the command again",
    });
  };
}
