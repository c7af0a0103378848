// The one setting that scales every time limit of a probe.

import { z } from "zod";
import type { Blocker } from "./blocker";

/** Seconds that a simple check on a node may take. All other limits of a probe are stated for this value. */
export const defaultProbeTimeoutSeconds = 10;

export const probeTimeoutSecondsMin = 5;
export const probeTimeoutSecondsMax = 600;

export const probeTimeoutSchema = z
  .number()
  .int()
  .min(probeTimeoutSecondsMin)
  .max(probeTimeoutSecondsMax)
  .describe(
    "How long a simple check on a node may take, seconds. The limits of ssh logins, etcdctl calls and longer checks scale with it. `up` retries a node that timed out with twice and four times as much. Default: 10.",
  );

/** Scales a limit that is stated for the default timeout. Rounds up to whole seconds. */
export function scaleLimit(seconds: number, timeoutSeconds: number): number {
  return Math.ceil((seconds * timeoutSeconds) / defaultProbeTimeoutSeconds);
}

/** `up` retries a node that timed out with twice the time, up to this multiple of the declared timeout. */
export const retryFactorMax = 4;

/** Returns the next step after a timeout on a node, as text and for programs. */
export function timeoutAdvice(
  node: string,
  timeoutSeconds = defaultProbeTimeoutSeconds,
): Pick<Blocker, "nextStep" | "nextActions"> {
  const fix = { kind: "fix-node", node, problem: "performance" } as const;
  const find = `find out why ${node} is slow (CPU, disk, network)`;
  if (timeoutSeconds >= probeTimeoutSecondsMax) return { nextStep: find, nextActions: [fix] };
  const value = Math.min(timeoutSeconds * retryFactorMax, probeTimeoutSecondsMax);
  return {
    nextStep: `allow more time with \`--probe-timeout ${value}\` or \`quorate:probeTimeoutSeconds: ${value}\`, or ${find}`,
    nextActions: [{ kind: "edit-declaration", edits: [{ path: ["probeTimeoutSeconds"], value }] }, fix],
  };
}

/** Is this the code of a blocker or finding that reports a timeout? */
export function isTimeoutCode(code: string | undefined): boolean {
  return code === "observation-timeout" || code === "etcd-timeout";
}
