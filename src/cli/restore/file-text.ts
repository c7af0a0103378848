// Lists the files that a restore would change.

import { posix } from "node:path";
import { countText } from "../../core/count";
import type { FileComparison } from "../../runs/restore/files";

/** Lists every file that would be written, by directory, so that the operator can review what a backup puts on a node. */
export function fileLines({ nodes, warnings }: FileComparison): readonly string[] {
  const section = (heading: string, paths: readonly string[]): readonly string[] => {
    const directories = [...new Set(paths.map((path) => posix.dirname(path)))];
    const namesIn = (directory: string) =>
      paths.filter((path) => posix.dirname(path) === directory).map((path) => posix.basename(path));
    const lines = directories.map((directory) => `  ${directory}: ${namesIn(directory).join(" ")}`);
    return paths.length === 0 ? [] : [heading, ...lines];
  };
  const lines = nodes.flatMap(({ node, missing, replaced, kept, lender }) => [
    ...(lender === undefined ? [] : [`${node}: gets the shared files of ${lender.node}, and certificates of its own`]),
    ...section(`${node}: put back ${countText(missing.length, "missing file")}`, missing),
    ...section(`${node}: archive and replace ${countText(replaced.length, "file")}`, replaced),
    ...section(
      `${node}: keep ${countText(kept.length, "file that differs", "files that differ")} from the backup`,
      kept,
    ),
  ]);
  return [...lines, ...warnings];
}
