// The setting that scales all timeouts of a probe, which is the script that reads a node's state.

import { z } from "zod";
import { advice, configKey, inProject } from "./advice";
import type { Blocker } from "./blocker";

/** The timeout for a simple check on a node, in seconds. All other probe timeouts are defined relative to this value. */
export const defaultProbeTimeoutSeconds = 10;

export const probeTimeoutSecondsMin = 5;
export const probeTimeoutSecondsMax = 600;

export const probeTimeoutSchema = z
  .number()
  .int()
  .min(probeTimeoutSecondsMin)
  .max(probeTimeoutSecondsMax)
  .describe(
    "The timeout for a simple check on a node, in seconds. The timeouts for ssh logins, etcdctl calls and longer checks scale with it. If a node times out, `up` retries with twice and then four times this value. Default: 10.",
  );

/** Scales a timeout that is defined for the default probe timeout. Rounds up to whole seconds. */
export function scaleLimit(seconds: number, timeoutSeconds: number): number {
  return Math.ceil((seconds * timeoutSeconds) / defaultProbeTimeoutSeconds);
}

/** `up` doubles the timeout each time it retries a node, up to this multiple of the declared timeout. */
export const retryFactorMax = 4;

/** Returns the next step after a node timed out, as text and as data. */
export function timeoutAdvice(
  node: string,
  timeoutSeconds = defaultProbeTimeoutSeconds,
): Pick<Blocker, "nextStep" | "nextActions"> {
  const fix = { kind: "fix-node", node, problem: "performance" } as const;
  const find = `find out why ${node} is slow (CPU, disk, network)`;
  if (timeoutSeconds >= probeTimeoutSecondsMax) return { nextStep: find, nextActions: [fix] };
  const value = Math.min(timeoutSeconds * retryFactorMax, probeTimeoutSecondsMax);
  const factor = Math.round((value / timeoutSeconds) * 10) / 10;
  const setting = inProject(advice` or ${configKey("probeTimeoutSeconds", String(value))}`);
  return {
    nextStep: advice`allow ${factor} times as long with \`--probe-timeout ${value}\`${setting}, or ${find}`,
    nextActions: [{ kind: "edit-declaration", edits: [{ path: ["probeTimeoutSeconds"], value }] }, fix],
  };
}
