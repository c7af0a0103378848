// Makes a project from `quorate init` usable on this machine: after a clone, a move, an upgrade or a run of npm.

import * as fs from "node:fs";
import * as path from "node:path";
import type { Command } from "commander";
import { isRecoveryError } from "../../core/errors";
import { packageRoot, packageVersion } from "../../core/package-root";
import { type Project, readProject } from "../../engine/project";
import { isInstalled, linkPackages, pluginDirectory } from "../../project/links";
import { dependenciesOf, quorateSpec, readPackage, useLinkedPackage, usesPublicName } from "../../project/npm-files";
import type { CommandContext } from "../context";
import { toFileInputError } from "../file-errors";

/** Checks whether the project expects this package in its own node_modules, as projects from `quorate init` do. */
export function expectsPackage({ plugins, root }: Project): boolean {
  return plugins.some(({ directory }) => directory === path.join(root, pluginDirectory));
}

/**
 * Removes any dependency on the unrelated "quorate" package of the npm registry, and links the running installation into the project.
 * Returns one message for each change.
 */
export function repairProject(root: string): readonly string[] {
  const notes = removeRegistryDependency(root);
  const dependencies = dependenciesOf(readPackage(root));
  const own = path.join(root, "node_modules/quorate");
  const links = linkPackages(root, Object.keys(dependencies));
  if (!links.some(({ file }) => file === own)) return notes;
  const pinned = quorateSpec(root);
  const pinNote = pinned === undefined ? "" : `; \`npm ci\` installs the pinned ${pinned} instead`;
  return [...notes, `linked ${own} to quorate ${packageVersion()} in ${packageRoot}${pinNote}`];
}

function removeRegistryDependency(root: string): readonly string[] {
  const spec = quorateSpec(root);
  if (spec === undefined || !usesPublicName(root, spec)) return [];
  const own = path.join(root, "node_modules/quorate");
  const files = useLinkedPackage(root).map((file) => path.relative(root, file));
  const notes = [
    `removed the dependency quorate@${spec}: npm would fetch an unrelated package of that name from the registry`,
    `commit these files in ${root}: ${files.join(", ")}`,
  ];
  if (!isInstalled(own)) return notes;
  fs.rmSync(own, { recursive: true });
  return [...notes, `deleted ${own}: npm had installed an unrelated package there`];
}

/** Repairs the project that a command is about to use. A failure is only a warning, because the command may work regardless. */
export function repairBeforeUse(context: CommandContext, command: Command): void {
  const project = projectAt(path.resolve(context.cwd, command.opts<{ cwd?: string }>().cwd ?? "."));
  if (project === undefined || !expectsPackage(project)) return;
  try {
    for (const note of repairProject(project.root)) context.stderr.write(`note: ${note}\n`);
  } catch (thrown) {
    const error = toFileInputError(thrown) ?? thrown;
    if (!isRecoveryError(error)) throw error;
    context.stderr.write(`warning: could not link quorate into ${project.root}: ${error.message}\n`);
  }
}

/** Returns undefined for a missing or invalid project. Commands that need a project report that error themselves. */
function projectAt(folder: string): Project | undefined {
  try {
    return readProject(folder);
  } catch (error) {
    if (isRecoveryError(toFileInputError(error) ?? error)) return undefined;
    throw error;
  }
}
