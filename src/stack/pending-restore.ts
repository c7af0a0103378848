// Locates the record of a stack's unfinished restore. It exists from the restore's first change until the state has the new cluster.

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { FoundStack } from "../engine/stack";

export function pendingFileOf({ backend, project, name }: FoundStack): string {
  return join(backend.root, ".quorate", "restores", project.name, `${name}.json`);
}

/** Returns a line for the operator if the stack has an unfinished restore, and otherwise an empty string. */
export function pendingRestoreNote(stack: FoundStack): string {
  const note = "note: a `quorate restore` of this stack has not finished; to resume it, run it again\n";
  return existsSync(pendingFileOf(stack)) ? note : "";
}
