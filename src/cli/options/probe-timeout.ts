// The --probe-timeout option of the commands that observe nodes.

import { InvalidArgumentError, Option } from "commander";
import {
  defaultProbeTimeoutSeconds,
  probeTimeoutSchema,
  probeTimeoutSecondsMax,
  probeTimeoutSecondsMin,
} from "../../core/probe-timeout";

export interface ProbeTimeoutOptions {
  /** Seconds. */
  readonly probeTimeout?: number | undefined;
}

export function probeTimeoutOption(): Option {
  return new Option(
    "--probe-timeout <seconds>",
    `timeout for a simple check on a node; the other timeouts scale with it (default: quorate:probeTimeoutSeconds, or ${defaultProbeTimeoutSeconds})`,
  ).argParser(parseSeconds);
}

function parseSeconds(text: string): number {
  const parsed = probeTimeoutSchema.safeParse(Number(text));
  if (parsed.success) return parsed.data;
  throw new InvalidArgumentError(
    `must be an integer from ${probeTimeoutSecondsMin} to ${probeTimeoutSecondsMax} (seconds)`,
  );
}
