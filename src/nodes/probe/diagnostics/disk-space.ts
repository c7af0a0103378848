// Parses the diagnostics for disk space, OOM kills and connection tracking.

import { decodeText, recordsOf, valuesOf } from "../../../core/probe-output";
import type { NodeDiagnostics } from "../../diagnostics";
import { journalLines } from "./units";

export function parseDiskSpace(stdout: string): NonNullable<NodeDiagnostics["room"]> {
  const records = recordsOf(stdout);
  const numberOf = (text: string | undefined) => Number(text) || 0;
  const [conntrack] = valuesOf(records, "conntrack");
  const largest = decodeText(valuesOf(records, "largest")[0]?.[0] ?? "");
  const largestFiles = [...largest.matchAll(/^(\d+)\t(\/.*)$/gm)].map(([, kilobytes, path = ""]) => ({
    path,
    kilobytes: Number(kilobytes),
  }));
  return {
    ...(largestFiles.length > 0 && { largestFiles }),
    places: valuesOf(records, "place").map(([path, mount, mode, kilobytes, left, inodes, inodesLeft]) => ({
      path: decodeText(path),
      mount: decodeText(mount),
      isReadOnly: mode === "ro",
      kilobytes: numberOf(kilobytes),
      kilobytesFree: numberOf(left),
      inodes: numberOf(inodes),
      inodesFree: numberOf(inodesLeft),
    })),
    killed: journalLines(decodeText(valuesOf(records, "killed")[0]?.[0] ?? "")),
    ...(conntrack && { conntrack: { entries: numberOf(conntrack[0]), entriesMax: numberOf(conntrack[1]) } }),
  };
}
