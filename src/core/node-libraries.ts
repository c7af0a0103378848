// Lets the offline bundle's Node.js start in a process that does not inherit our environment.

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

/** Returns the variables that `process.execPath` needs to start. bin/bundle.js puts libatomic next to it, because many hosts lack it. */
export function nodeLibraries(): Readonly<Record<string, string>> {
  const directory = dirname(process.execPath);
  return existsSync(join(directory, "libatomic.so.1")) ? { LD_LIBRARY_PATH: directory } : {};
}
