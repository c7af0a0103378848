// Parses the snapshots section of the probe output. It lists the snapshots on the node, each with the result of the verification
// that ran when it was saved.

import { knownFields } from "../../core/known-fields";
import type { EtcdAnswer, EtcdSnapshots } from "../observation";
import { readJsonLine, snapshotStatus } from "./json-reader";
import { readCall, type ToolOutput } from "./tool-output";

/**
 * Parses two lines for each verified file: `snapshot <path> <bytes> <mtime> <sha256>`, then the JSON of `snapshot status`. The last line
 * is `free <bytes>`. If that line is missing, the whole section is discarded, including the snapshots that it lists.
 */
export function parseSnapshots(output: ToolOutput | undefined): EtcdAnswer<EtcdSnapshots> {
  if (output?.timedOut === true)
    return { kind: "failed", failure: "tool-hung", message: "listing the snapshots timed out" };
  return readCall(output, "the stored snapshots and the free disk space", (stdout) => {
    const free = /^free ([0-9]{1,15})$/m.exec(stdout)?.[1];
    if (free === undefined) return undefined;
    const lines = stdout.split("\n");
    const files = lines.flatMap((line, index) => {
      const head = /^snapshot (\/.+) ([0-9]{1,15}) ([0-9]{1,12}) ([0-9a-f]{64})$/.exec(line.trim());
      if (head?.[1] === undefined) return [];
      const status = readJsonLine(lines[index + 1] ?? "", snapshotStatus);
      return [
        {
          path: head[1],
          bytes: Number(head[2]),
          takenAtSeconds: Number(head[3]),
          sha256: head[4] ?? "",
          isVerified: status !== undefined,
          ...status,
        },
      ];
    });
    const unsafe = /^unsafe (.+)$/m.exec(stdout)?.[1];
    return {
      ...knownFields({ unsafe }),
      freeBytes: Number(free),
      files: files.sort((a, b) => b.takenAtSeconds - a.takenAtSeconds),
    };
  });
}
