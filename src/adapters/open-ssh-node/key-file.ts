// Passes a declared private key to ssh, which reads keys only from files.

import { closeSync, existsSync, openSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { normalizePrivateKey } from "../../nodes/ssh-key";

export interface KeyFile {
  readonly path: string;
  close(): void;
}

/**
 * Writes the key to `file`, which must be in a private directory. On Linux, the file is deleted before the key is written, and ssh opens
 * it through /proc. The kernel then frees it with this process, even if the shell that removes private directories is killed too.
 */
export function openKeyFile(file: string, privateKey: string): KeyFile {
  const descriptor = openSync(file, "wx", 0o600);
  const descriptors = ownDescriptors();
  if (descriptors !== undefined) rmSync(file);
  writeFileSync(descriptor, normalizePrivateKey(privateKey));
  return {
    path: descriptors === undefined ? file : `${descriptors}/${descriptor}`,
    close: () => {
      closeSync(descriptor);
      rmSync(file, { force: true });
    },
  };
}

/** Returns the directory in which a child process finds our open files. It belongs to root if Node.js has file capabilities. */
function ownDescriptors(): string | undefined {
  const directory = "/proc/self/fd";
  return existsSync(directory) && statSync(directory).uid === process.getuid?.() ? realpathSync(directory) : undefined;
}
