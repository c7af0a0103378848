// Finds out why a member keeps exiting. A member is replaced only if there is evidence that its data is the cause.

import { shortenMessage } from "../../../core/shorten-message";
import { dataFaultPattern, isEnvironmentFault } from "../../../nodes/etcd/log";
import type { StartFailure } from "../../assessment";
import type { EtcdObservation } from "../../observation";

const fatalLine = /"level":"(fatal|panic)"|(^| )[CF] \||(^|\s)panic: |(^| )fatal error: /;
const warningLine = /"level":"(info|warn)"|(^| )[INW] \|/;

/** Returns the cause of the member's last exit. Log lines before the last fatal line are ignored: they belong to earlier starts. */
export function findStartFailure({ logTail, service }: EtcdObservation): StartFailure {
  const newestFirst = [...logTail, service.detail].reverse();
  for (const [index, line] of newestFirst.entries()) {
    if (isEnvironmentFault(line)) return failure("environment", line);
    if (!warningLine.test(line) && dataFaultPattern.test(line)) return failure("data", line);
    // Index 0 is the service's detail. It may be a shortened copy of a log line, so keep searching the log itself.
    if (index === 0 || !fatalLine.test(line)) continue;
    // If a second panic happens while Go is handling the first, Go indents the second one. The first panic is the cause.
    if (!/\tpanic: /.test(line)) return failure("unknown", line);
  }
  return failure("unknown", logTail.at(-1) ?? service.detail);
}

function failure(kind: StartFailure["kind"], line: string): StartFailure {
  const withoutFrame = line.replace(/^\S+ (?:stdout|stderr) [FP] /, "");
  return { kind, message: shortenMessage(withoutFrame).slice(0, 300) };
}
