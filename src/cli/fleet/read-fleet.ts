// Reads fleet.yaml. Parsing a large file takes seconds, so a quick check first rejects a file that has too many YAML aliases.

import { limits } from "../../core/limits";
import { scanYaml } from "../../core/read/yaml-scanner";
import { readUserText } from "../../core/user-file";
import { type Cluster, parseFleet } from "../../fleet/declaration";

const longTextCharacters = 100_000;

/** Returns the declared clusters. @throws RecoveryError "input" if the file is invalid. */
export function readFleet(file: string): readonly Cluster[] {
  return parseFleet(file, readUserText(file), (text) =>
    text.length < longTextCharacters ? undefined : scanYaml(text, limits.aliases).excess,
  );
}
