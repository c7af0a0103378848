// Detects an unknown flag in a server's manifest.

import { editDistance } from "../../core/edit-distance";
import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { matchServerErrors } from "../log-search";
import type { NodeFacts } from "../node-facts";

export const flagUnknown: Cause = {
  code: "flag-unknown",
  blocksStart: { shownBy: "state" },
  explanation: {
    meaning: "A program exits immediately, because its manifest passes an unknown flag.",
    cause: "The flag is misspelled, or was removed in this version. Kubernetes upgrades remove flags.",
    act: "Fix or remove the flag. See the program's `--help` and the version's changelog for the supported flags.",
  },
  find: (node, peers) =>
    matchServerErrors(
      node,
      /(?:unknown (?:shorthand )?flag|flag provided but not defined):? (?:'[^']*' in )?(--?[\w-]+)/,
    ).map(({ server, match, line }) => {
      const flag = (match[1] ?? "").replace(/^-+/, "--");
      const suggestion = flagsOf([node, ...peers]).find((known) => isMisspelt(flag, known));
      return {
        about: server.name,
        cause: `${server.name} cannot start: unknown flag ${flag}${suggestion === undefined ? "" : ` (did you mean ${suggestion}?)`}`,
        blames: blamesIn(line),
        evidence: line,
        nextStep: `fix or remove ${flag} in ${server.fileName}`,
      };
    }),
};

/** Returns every flag that the servers on these nodes use, plus the flags that are most often added by hand. */
function flagsOf(nodes: readonly NodeFacts[]): readonly string[] {
  const words = nodes.flatMap(({ servers }) => servers.flatMap((server) => server.args));
  const given = words.flatMap((word) => /^--[\w-]+/.exec(word)?.[0] ?? []);
  return [
    ...new Set([...given, "--bind-address", "--secure-port", "--feature-gates", "--leader-elect", "--profiling"]),
  ];
}

/** Checks whether `flag` is a typo for `known`. The lengths must be close: --insecure-port is not a typo for --secure-port. */
function isMisspelt(flag: string, known: string): boolean {
  return flag !== known && editDistance(flag, known) <= 2 && Math.abs(flag.length - known.length) <= 1;
}
