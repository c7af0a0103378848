// Reads fleet.yaml.

import { type FileText, type Parser, parseBounded } from "../core/bounded-parser";
import { readUserText } from "../core/user-file";
import { type Cluster, parseFleet } from "./declaration";

export const fleetParser: Parser<{ readonly files: readonly [FileText] }, readonly Cluster[]> = {
  name: "fleet",
  cost: 8,
  parse: ({ files: [{ path, text }] }) => parseFleet(path, text),
};

/** Returns the declared clusters. @throws RecoveryError "input" if the file is invalid. */
export function readFleet(path: string): readonly Cluster[] {
  return parseBounded(fleetParser, { files: [{ path, text: readUserText(path) }] });
}
