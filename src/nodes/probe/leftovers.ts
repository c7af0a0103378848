// Parses the leftovers that the probe script found on a node. These are empty directories that a DirectoryOrCreate hostPath created,
// staged (temporary) files from an interrupted step, and the declaration's references to files that are gone.

import { decodeText, recordsOf, valuesOf } from "../../core/probe-output";
import { type NodeLeftover, type ObservedNode, seen, unknown } from "../observation";
import { parseRestoreRecord } from "../restore-record";

/**
 * Parses the leftovers, sorted by path. `declaredText` is the node's entire declaration as text. A directory that the declaration
 * mentions is not a leftover.
 * @throws Error if a line of the output is incomplete.
 */
export function parseNodeLeftovers(stdout: string, declaredText: string): NodeLeftover[] {
  return recordsOf(stdout)
    .flatMap(([kind, value]): NodeLeftover[] => {
      if (kind !== "empty-directory" && kind !== "staged-file" && kind !== "missing-input") return [];
      const path = decodeText(value);
      if (path === "") throw new Error("the probe reported an empty path");
      return kind === "empty-directory" && declaredText.includes(path) ? [] : [{ kind, path }];
    })
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Parses the record of a restore from the same output. */
export function parseRecordedRestore(stdout: string): ObservedNode["restore"] {
  const [[path, json = ""] = []] = valuesOf(recordsOf(stdout), "restore");
  if (path === undefined) return undefined;
  const record = parseRestoreRecord(decodeText(json));
  const problem = `${decodeText(path)}, the record of a restore, is damaged or from a newer release, and is ignored`;
  return record === undefined ? unknown(problem) : seen(record);
}
