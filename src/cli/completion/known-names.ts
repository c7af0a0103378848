// Lists stack names and run IDs for shell completion. Never creates files, prompts or prints.

import { existsSync, readdirSync } from "node:fs";
import { isRecoveryError } from "../../core/errors";
import { findBackend, listStacks } from "../../engine/file-backend";
import { type Project, readProject } from "../../engine/project";
import { selectedStack } from "../../engine/stack";
import { runIds } from "../../stack/run-history";
import type { CommandContext } from "../context";

/** Returns stack names, or the run IDs of `stack` (default: the selected stack). Empty outside a project. */
export function knownNames(
  { cwd, env }: Pick<CommandContext, "cwd" | "env">,
  kind: "stack" | "run",
  stack?: string,
): readonly string[] {
  try {
    const project = readProject(cwd);
    const backend = findBackend(project, cwd, env);
    if (kind === "stack" && backend.isRemote === true) return configuredStacks(project);
    if (kind === "stack") return listStacks(backend, project.name).filter((name) => /^[\w.-]+$/.test(name));
    const name = selectedStack(project, { stack, env });
    return name === undefined ? [] : runIds({ backend, project, name });
  } catch (error) {
    if (isRecoveryError(error)) return [];
    throw error;
  }
}

/** Returns the stacks that have a config file. Completion must not wait for a remote backend. */
function configuredStacks({ stackConfigDirectory }: Project): readonly string[] {
  const files = existsSync(stackConfigDirectory) ? readdirSync(stackConfigDirectory) : [];
  return files.flatMap((file) => /^Pulumi\.([\w.-]+)\.yaml$/.exec(file)?.[1] ?? []).sort();
}
