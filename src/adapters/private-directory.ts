// Creates directories that only this user can read, for sockets, temporary keys, pinned host keys and files shared between our processes.

import { existsSync, lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { inputError } from "../core/errors";
import { quoteWord } from "../core/quote";
import { registerExitCommand } from "./exit-command";
import { processLiveness, thisProcess } from "./process-identity";

/** A temporary directory with mode 0700. It is removed when the process exits, even if the process is killed. */
export interface PrivateDirectory {
  readonly path: string;
  /** Removes the directory and its contents. */
  remove(): void;
}

// A socket path is limited to 104 bytes on BSD and macOS, and 108 on Linux. In the path of an ssh control socket, the directory is
// followed by the node's index ("/99-"), a 40-digit hash (ssh's %C), and 17 characters that ssh appends while it binds the socket.
const directoryBytesMax = 104 - 1 - 4 - 40 - 17;

/** A file with this suffix, beside a directory, names the process that uses it. */
const ownerSuffix = ".owner";

/** The names of the existing directories in each parent directory. */
const parents = new Map<string, { readonly names: Set<string>; removeAtEnd(names: Iterable<string>): void }>();

/**
 * Creates a private directory for sockets and small files. Falls back to /tmp if the path of the default temporary directory is too
 * long, or contains characters that a shell or ssh would expand.
 */
export function privateDirectory(): PrivateDirectory {
  const usual = join(tmpdir(), "quorate-");
  const isUsable = Buffer.byteLength(usual) + 6 <= directoryBytesMax && /^[A-Za-z0-9/._-]+$/.test(usual);
  return createIn(isUsable ? tmpdir() : "/tmp");
}

/** Returns the directory that scratch directories are created in. */
export function scratchParent(): string {
  return tmpdir();
}

/** Creates a private directory for decrypted data. It is always in TMPDIR, which the operator may have chosen for its size or encryption. */
export function scratchDirectory(): PrivateDirectory {
  try {
    return createIn(tmpdir());
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw inputError(
      code === "ENOSPC" ? `${tmpdir()} is full` : `could not create a directory in ${tmpdir()}: ${code}`,
      {
        hint: "set TMPDIR to a writable directory that can hold copies of the database",
        cause,
      },
    );
  }
}

let ofProcess: string | undefined;

/** Returns a scratch directory that is kept until the process exits, for files that the steps of a plan name. */
export function processScratch(): string {
  if (ofProcess === undefined || !existsSync(ofProcess)) {
    const { path, remove } = scratchDirectory();
    process.once("exit", remove);
    ofProcess = path;
  }
  return ofProcess;
}

function createIn(given: string): PrivateDirectory {
  const parent = resolve(given);
  if (!parents.has(parent)) removeAbandoned(parent);
  const path = mkdtempSync(join(parent, "quorate-"));
  // The exit command does not quote its arguments, so it gets only the generated names.
  const { names, removeAtEnd } = parents.get(parent) ?? {
    names: new Set<string>(),
    removeAtEnd: registerExitCommand(`cd ${quoteWord(parent)} && rm -rf`),
  };
  parents.set(parent, { names, removeAtEnd });
  const own = [path, `${path}${ownerSuffix}`];
  for (const entry of own) names.add(basename(entry));
  removeAtEnd(names);
  writeFileSync(`${path}${ownerSuffix}`, JSON.stringify(thisProcess()), { mode: 0o600, flag: "wx" });
  return {
    path,
    remove: () => {
      for (const entry of own) rmSync(entry, { recursive: true, force: true });
      if (own.filter((entry) => names.delete(basename(entry))).length > 0) removeAtEnd(names);
    },
  };
}

/** Removes the directories of runs whose exit command never ran, as after a power loss or the kill of a whole job. */
function removeAbandoned(parent: string): void {
  const isOwn = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.uid === process.getuid?.();
  for (const name of attempt(() => readdirSync(parent)) ?? []) {
    if (!/^quorate-\w{6}\.owner$/.test(name)) continue;
    const mark = join(parent, name);
    attempt(() => {
      if (!isOwn(mark) || processLiveness(JSON.parse(readFileSync(mark, "utf8"))) !== "ended") return;
      for (const path of [mark.slice(0, -ownerSuffix.length), mark]) if (isOwn(path)) rmSync(path, { recursive: true });
    });
  }
}

/** Another run may remove the same entry, and no command fails for want of this cleanup. */
function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
