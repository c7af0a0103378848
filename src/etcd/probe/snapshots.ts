// The snapshots section: what is kept on the node, as it was verified when it was put there.

import type { EtcdAnswer, EtcdSnapshots } from "../observation";
import { readJsonLine, snapshotStatus } from "./json-reader";
import { readCall, type ToolOutput } from "./tool-output";

/**
 * `snapshot <path> <bytes> <mtime> <sha256>`, then the JSON of `snapshot status`, for each file that was verified when it was put
 * there; at the end `free <bytes>`. A section that does not come to its end tells nothing, not even of what it names.
 */
export function parseSnapshots(output: ToolOutput | undefined): EtcdAnswer<EtcdSnapshots> {
  if (output?.timedOut === true) return { kind: "failed", failure: "tool-hung", message: "listing them timed out" };
  return readCall(output, "the kept snapshots and the free space beside them", (stdout) => {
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
    return { freeBytes: Number(free), files: files.sort((a, b) => b.takenAtSeconds - a.takenAtSeconds) };
  });
}
