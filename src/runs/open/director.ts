// Connects to the director of a declaration. Undeclared settings come from BOSH_* variables and ~/.bosh/config.

import { realpathSync } from "node:fs";
import { homedir } from "node:os";
import { systemClock } from "../../adapters/system-clock";
import { type ConnectOptions, connectDirector } from "../../bosh/director/connect-director";
import { readDirectorSettings, type SettingsSources } from "../../bosh/director/director-settings";
import type { DirectorAccess } from "../../bosh/director-access";
import type { DirectorInput } from "../../bosh/director-declaration";
import type { Clock } from "../../core/clock";
import { replaceFile } from "../../core/durable-file";
import { readUserText } from "../../core/user-file";

/** Opens the director of a declaration. @throws RecoveryError `input` if no director is specified or a file is missing. */
export type OpenDirector = (input: DirectorInput) => DirectorAccess;

/** Returns a function that opens directors with the settings from `sources`. `clock` is used for waits. */
export function openDirectorFrom(
  sources: SettingsSources,
  clock: Clock,
  options: Omit<ConnectOptions, "clock"> = {},
): OpenDirector {
  return (input) => connectDirector(readDirectorSettings(input, sources), { clock, ...options });
}

/** The operator's environment variables and files. */
export const operatorSources: SettingsSources = {
  variables: process.env,
  homeDirectory: homedir(),
  readFile,
  // Follow symbolic links, and replace the file atomically so that a reader never sees a partial file.
  writeFile: (path, text) => replaceFile(realpathSync(path), text, { backup: false }),
};

/** Opens a director with the settings from the operator's environment. */
export const openDirector: OpenDirector = (input) => openDirectorFrom(operatorSources, systemClock())(input);

function readFile(path: string): string | undefined {
  try {
    return readUserText(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
