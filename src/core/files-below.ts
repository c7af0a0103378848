// Lists the files in a directory tree that a user maintains.

import { readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";

/**
 * Returns sorted, relative names, and none for a missing directory. Links are followed, unless they lead back to a directory above
 * them. Node's recursive listing would walk such a loop, and its versions differ in which links they follow.
 */
export function filesBelow(directory: string, above: readonly string[] = []): readonly string[] {
  if (kindOf(directory) !== "directory") return [];
  const real = realpathSync(directory);
  if (above.includes(real)) return [];
  return readdirSync(directory)
    .flatMap((name) => {
      const path = join(directory, name);
      return kindOf(path) === "file" ? name : filesBelow(path, [...above, real]).map((inner) => join(name, inner));
    })
    .sort();
}

function kindOf(path: string): "file" | "directory" | undefined {
  try {
    const status = statSync(path);
    return status.isFile() ? "file" : status.isDirectory() ? "directory" : undefined;
  } catch (error) {
    if (["ENOENT", "ELOOP"].includes(String((error as NodeJS.ErrnoException).code))) return undefined;
    throw error;
  }
}
