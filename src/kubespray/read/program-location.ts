// Determines which paths of a recovery move with its Pulumi project.

import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve } from "node:path";
import type { ProgramLocation } from "../recovery";

/** `declared` has the other paths as the program wrote them. Returns undefined if the output directory does not move with the project. */
export function locateProgram(
  directory: string,
  output: string,
  declared: readonly (string | undefined)[],
): ProgramLocation | undefined {
  if (isAbsolute(output)) return undefined;
  const outside = [output, ...declared]
    .filter((path): path is string => path !== undefined && !isAbsolute(path))
    .map((path) => resolve(directory, path))
    .filter((path) => relative(directory, path).startsWith(".."));
  const physical = physicalPath(directory);
  // Below a symbolic link, `..` would lead the shell to another directory than the one that was checked.
  const roots = physical === directory ? [directory, ...outside] : [directory];
  return { directory, roots, fromOutput: relative(physicalPath(resolve(directory, output)), physical) || "." };
}

/** Resolves the symbolic links in a path that may not exist yet. */
function physicalPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(physicalPath(dirname(path)), basename(path));
}
