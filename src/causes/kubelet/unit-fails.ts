// Reports a failing systemd unit with its last error. This is the fallback when no more specific cause matches.

import { isRoutineLine, lastError } from "../../core/last-error";
import { quoteWord } from "../../core/quote";
import { shortenMessage } from "../../core/shorten-message";
import { componentOfService } from "../../nodes/declaration";
import type { UnitLine } from "../../nodes/diagnostics";
import { valueIn } from "../../nodes/observation";
import { isAboutOthers } from "../../nodes/previous-crash";
import type { Cause, DecidingError } from "../cause";
import { hasDiskFault } from "../host/disk-faults";
import type { NodeFacts } from "../node-facts";
import { criDisabled } from "../runtime/cri-disabled";

/** systemd prints these lines for every exit. They do not say why the program exited. Source: systemd src/core/service.c, job.c. */
const exitNotice =
  /Failed with result|[Mm]ain process exited|^Failed to start |entered failed state|\.service failed\.$|repeated too quickly/;

export const unitFails: Cause = {
  code: "unit-fails",
  explanation: {
    meaning: "A service that the node needs exits right after it starts.",
    cause: "Quorate does not recognise the service's error. The finding quotes it.",
    act: "Read the error and the lines before it with `journalctl -u NAME`.",
  },
  find: (node) =>
    findUnitErrors(node).map(({ about, program, error }) => ({
      about,
      cause: `${program} keeps failing with an unrecognised error: ${shortenMessage(error)
        .replace(/^time="[^"]*" /, "")
        .slice(0, 300)}`,
      evidence: `journalctl -u ${quoteWord(program)}: ${error.slice(0, 600)}`,
      nextStep: `Quorate has no advice for this error; read the full log with \`journalctl -u ${quoteWord(program)} -n 200\``,
    })),
};

/** Returns the deciding error of each unit that keeps failing. */
export function findUnitErrors(node: NodeFacts): readonly DecidingError[] {
  return (node.clues.units ?? []).flatMap(({ name, state, restarts, lines }) => {
    const about = componentOfService(name);
    // A unit in a crash loop is active for a moment after each start.
    const isLooping = /^active/.test(state) && restarts > 0 && !node.isWell(about) && lines.some(isExitNotice);
    const isDown = !/^active|^logged/.test(state) && (restarts > 0 || /^(activating|failed)/.test(state));
    // etcd reports to systemd that it is ready only once it has a leader.
    const isWaiting = name === "etcd" && restarts === 0 && valueIn(node.seen.etcd)?.service.hasProcess === true;
    if (isWaiting || !(isDown || (isLooping && name !== "etcd"))) return [];
    const errors = new Set(node.unitErrors(name));
    const error = decidingLine(lines.filter(({ text }) => errors.has(text)));
    if (error === undefined || hasDiskFault(node, error) || isWaitingForRuntime(node, error)) return [];
    return [{ about, program: name, effect: `${name} cannot start`, error }];
  });
}

function isExitNotice({ text, isFromSystemd }: UnitLine): boolean {
  return isFromSystemd === true && exitNotice.test(text);
}

/** Returns the program's last error before its last exit. If the program did not get to run, returns systemd's reason. */
function decidingLine(lines: readonly UnitLine[]): string | undefined {
  const exit = lines.findLastIndex(isExitNotice);
  const causes = lines.filter((line) => !isExitNotice(line) && !isRoutineLine(line.text));
  const beforeExit = causes.filter((line) => lines.indexOf(line) < exit);
  // Only the newest copy of a repeated line is kept, and that copy may be from the current run.
  const candidates = beforeExit.length > 0 ? beforeExit : causes;
  const own = candidates.filter(({ isFromSystemd }) => isFromSystemd !== true).map(({ text }) => text);
  // A kubelet logs failed API requests for as long as it runs. It exits for one only if it says so.
  const telling = own.filter((text) => !isAboutOthers(text) || /"command failed"|^F\d{4} |fatal/.test(text));
  return lastError(telling) ?? lastError(own) ?? candidates.at(-1)?.text;
}

/** Checks whether the kubelet exits because of a runtime fault that is reported on its own. */
function isWaitingForRuntime(node: NodeFacts, line: string): boolean {
  if (!/validate (service connection|CRI)|unknown service runtime|container runtime|\.sock\b/.test(line)) return false;
  const isKubeletError = node.unitErrors("kubelet").includes(line);
  return isKubeletError && (!node.isWell("runtime") || criDisabled.find(node, []).length > 0);
}
