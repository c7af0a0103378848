// Finds out why a member keeps exiting. A member is replaced only if there is evidence that its data is the cause.

import { shortenMessage } from "../../../core/shorten-message";
import { dataFaultPattern, isEnvironmentFault } from "../../../nodes/etcd/log";
import type { AssessedMember, StartFailure } from "../../assessment";
import type { EtcdObservation } from "../../observation";
import { isLongRunning } from "./timeouts";

/** This many restarts without a response count as a crash loop. By then, the kubelet and systemd back off for minutes. */
export const restartsMax = 3;

const fatalLine = /"level":"(fatal|panic)"|(^| )[CF] \||(^|\s)panic: |(^| )fatal error: /;
const warningLine = /"level":"(info|warn)"|(^| )[INW] \|/;

/** Says which of a member's files cannot be read. A process that keeps running has read them before they were damaged, and may still vote. */
export function findDamage(etcd: EtcdObservation): string | undefined {
  const { damage, logDamage } = etcd.data;
  if (damage !== undefined) return `its database cannot be opened: ${damage}`;
  return logDamage === undefined || isLongRunning(etcd)
    ? undefined
    : `its write-ahead log cannot be read: ${logDamage}`;
}

/** Assesses a member that has data but keeps exiting. Returns undefined if it may be starting or was stopped. */
export function judgeFailedStart(
  etcd: EtcdObservation,
  evidence: readonly string[],
): Pick<AssessedMember, "state" | "evidence" | "startFailure"> | undefined {
  const { isPaused, isRestarting, restarts = 0, state } = etcd.service;
  // The restart count stays high long after a crash loop is over.
  if (isPaused || isLongRunning(etcd)) return undefined;
  const startFailure = findStartFailure(etcd);
  // monit does not count restarts. So a restarting member also counts as failing if its log shows an error that is not caused by its data.
  const failsAgain = isRestarting === true && startFailure.kind === "environment";
  if (restarts < restartsMax && state !== "failed" && !failsAgain) return undefined;
  return startFailure.kind === "data"
    ? { state: "crash-looping", evidence }
    : { state: "start-failed", evidence, startFailure };
}

/** Returns the cause of the member's last exit. Log lines before the last fatal line are ignored: they belong to earlier starts. */
function findStartFailure({ logTail, service }: EtcdObservation): StartFailure {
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
