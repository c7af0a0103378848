// Locates the record of a stack's unfinished restore. It exists from the restore's first change until the state has the new cluster.

import { join } from "node:path";
import type { FoundStack } from "../engine/stack";

export function pendingFileOf({ backend, project, name }: FoundStack): string {
  return join(backend.root, ".quorate", "restores", project.name, `${name}.json`);
}
