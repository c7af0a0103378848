// Opens the director of a declaration. What is not declared comes from BOSH_* variables and ~/.bosh/config.

import { realpathSync } from "node:fs";
import { homedir } from "node:os";
import { systemClock } from "../adapters/system-clock";
import { type ConnectOptions, connectDirector } from "../bosh/director/connect-director";
import { readDirectorSettings, type SettingsSources } from "../bosh/director/director-settings";
import type { DirectorAccess } from "../bosh/director-access";
import type { DirectorInput } from "../bosh/director-declaration";
import type { Clock } from "../core/clock";
import { replaceFile } from "../core/durable-file";
import { readUserText } from "../core/user-file";

/** Opens the director of a declaration. @throws RecoveryError `input` when none is named or a file is missing. */
export type OpenDirector = (input: DirectorInput) => DirectorAccess;

/** Opens directors with what `sources` say and `clock` to wait by. */
export function openDirectorFrom(
  sources: SettingsSources,
  clock: Clock,
  options: Omit<ConnectOptions, "clock"> = {},
): OpenDirector {
  return (input) => connectDirector(readDirectorSettings(input, sources), { clock, ...options });
}

/** The operator's own environment. */
export const operatorSources: SettingsSources = {
  variables: process.env,
  homeDirectory: homedir(),
  readFile,
  // A symbolic link is followed, and nobody ever reads half of the file.
  writeFile: (path, text) => replaceFile(realpathSync(path), text, { backup: false }),
};

/** Opens directors as the operator's own environment names them. */
export const openDirector: OpenDirector = (input) => openDirectorFrom(operatorSources, systemClock())(input);

function readFile(path: string): string | undefined {
  try {
    return readUserText(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
