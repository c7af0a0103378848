// Keeps a RecoveryInventory's recorded inputs independent of the project's location. A read gets only the state, not the program's
// inputs, so an absolute path would lead it to the original of a copied project.

import { existsSync } from "node:fs";
import { isAbsolute, relative, resolve } from "node:path";
import { type JsonObject, textAt } from "../../core/json";

/** Makes `programFolder` relative to the plugin's working directory. Both engines start the plugin in the program's directory. */
export function withRelativeProgram(inputs: JsonObject, workingDirectory: string): JsonObject {
  const folder = textAt(inputs, "programFolder");
  if (folder === undefined || !isAbsolute(folder)) return inputs;
  return { ...inputs, programFolder: relative(workingDirectory, folder) || "." };
}

/**
 * Replaces the absolute `programFolder` that earlier releases recorded. It is kept if the inventory is not here, because the program
 * then named another directory on purpose.
 */
export function relocateOldInputs(inputs: JsonObject, workingDirectory: string): JsonObject {
  const folder = textAt(inputs, "programFolder") ?? ".";
  if (!isAbsolute(folder) || folder === workingDirectory) return inputs;
  const isHere = existsSync(resolve(workingDirectory, textAt(inputs, "inventory") ?? ""));
  return isHere ? { ...inputs, programFolder: "." } : inputs;
}

/** Returns the outputs that say where the recovery is. */
export function locationOutputs(recorded: JsonObject, programFolder: string, folder: string): JsonObject {
  const firstProgramFolder = recorded.firstProgramFolder ?? recorded.programFolder ?? programFolder;
  return { programFolder, firstProgramFolder, folder };
}
