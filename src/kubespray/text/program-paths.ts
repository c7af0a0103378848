// Renders paths relative to the Pulumi program, so that a recovery directory stays valid when its project is copied or moved.

import { isAbsolute, join, relative, sep } from "node:path";
import { quoteWord } from "../../core/quote";
import type { ProgramLocation } from "../recovery";

/** Returns a path relative to the program, or undefined if the path does not move with the project. */
export function fromProgram(program: ProgramLocation | undefined, path: string): string | undefined {
  if (!isAbsolute(path)) return undefined;
  if (!program?.roots.some((root) => join(path, sep).startsWith(join(root, sep)))) return undefined;
  return relative(program.directory, path) || ".";
}

/** Returns `prefix` and `path` as one word for recover.sh, which sets `$program`. */
export function pathWord(program: ProgramLocation | undefined, path: string, prefix = ""): string {
  const inner = fromProgram(program, path);
  return inner === undefined ? quoteWord(prefix + path) : `"${prefix}$program"/${quoteWord(inner)}`;
}

/** Shortens the project's paths in a sentence. */
export function withRelativePaths(program: ProgramLocation | undefined, text: string): string {
  if (program === undefined) return text;
  return program.roots.reduce((shortened, root) => {
    const escaped = root.replace(/[^\w/]/g, "\\$&");
    const whole = new RegExp(`(?<![\\w./"-])${escaped}(?![\\w-])`, "g");
    return shortened.replace(whole, () => relative(program.directory, root) || ".");
  }, text);
}
