// Creates directories that only this user can read, for sockets, temporary keys, pinned host keys and files shared between our processes.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { inputError } from "../core/errors";
import { quoteWord } from "../core/quote";
import { registerExitCommand } from "./exit-command";

/** A temporary directory with mode 0700. It is removed when the process exits, even if the process is killed. */
export interface PrivateDirectory {
  readonly path: string;
  /** Removes the directory and its contents. */
  remove(): void;
}

// A socket path is limited to 104 bytes on BSD and macOS, and 108 on Linux. In the path of an ssh control socket, the directory is
// followed by the node's index ("/99-"), a 40-digit hash (ssh's %C), and 17 characters that ssh appends while it binds the socket.
const directoryBytesMax = 104 - 1 - 4 - 40 - 17;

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

/** Creates a private directory for decrypted data. It is always in TMPDIR, which the operator may have chosen for its size or encryption. */
export function scratchDirectory(): PrivateDirectory {
  try {
    return createIn(tmpdir());
  } catch (cause) {
    throw inputError(`could not create a directory in ${tmpdir()}: ${(cause as NodeJS.ErrnoException).code}`, {
      hint: "set TMPDIR to a writable directory that can hold copies of the database",
      cause,
    });
  }
}

function createIn(given: string): PrivateDirectory {
  const parent = resolve(given);
  const path = mkdtempSync(join(parent, "quorate-"));
  // The exit command does not quote its arguments, so it gets only the generated names.
  const { names, removeAtEnd } = parents.get(parent) ?? {
    names: new Set<string>(),
    removeAtEnd: registerExitCommand(`cd ${quoteWord(parent)} && rm -rf`),
  };
  parents.set(parent, { names, removeAtEnd });
  removeAtEnd(names.add(basename(path)));
  return {
    path,
    remove: () => {
      rmSync(path, { recursive: true, force: true });
      if (names.delete(basename(path))) removeAtEnd(names);
    },
  };
}
