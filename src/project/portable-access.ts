// Rewrites local paths in a node's access settings, so that the stack config file works in a clone on another machine.

import { homedir } from "node:os";
import * as path from "node:path";
import { sshHome } from "../core/account";
import type { AccessDeclaration } from "../nodes/declaration";

const pathKeys = ["configFile", "identityFile", "jumpIdentityFile"] as const;

/** Rewrites a path inside the project so that it is relative to the stacks directory. A path in the home directory gets a `~/` prefix. */
export function portableAccess(access: AccessDeclaration, projectFolder: string): AccessDeclaration {
  if (access.kind !== "ssh") return access;
  const project = path.resolve(projectFolder);
  const result = { ...access };
  for (const key of pathKeys) {
    const file = access[key];
    if (file === undefined) continue;
    // ssh expands `~` in a key path using the account's home directory, not $HOME.
    const home = key === "configFile" ? homedir() : sshHome();
    if (file.startsWith(`${project}/`)) result[key] = path.relative(path.join(project, "stacks"), file);
    else if (file.startsWith(`${home}/`)) result[key] = `~/${path.relative(home, file)}`;
  }
  return result;
}

/** Returns a note for each path that stays absolute. */
export function absolutePathNotes(accesses: readonly AccessDeclaration[], projectFolder: string): readonly string[] {
  const notes = new Set<string>();
  for (const access of accesses.map((given) => portableAccess(given, projectFolder))) {
    for (const key of pathKeys) {
      const file = access.kind === "ssh" ? access[key] : undefined;
      if (file !== undefined && path.isAbsolute(file))
        notes.add(`note: ${key} is ${file}; every machine that runs this project needs that path`);
    }
  }
  return [...notes];
}
