// Lists the settings of the kubelet and the runtimes that need no test by the owner. A mistake in one either stops its reader, which
// `up` sees and takes back, or leaves image pulls and ordinary pods working.

import type { PropertyChange } from "../../../core/property-diff";
import { parsePath } from "../../../core/property-path";

/** Paths from the top of a file. Each covers the keys below it. */
const keys = [
  // The kubelet
  "logging",
  "containerLogMaxFiles",
  "containerLogMaxSize",
  "enableProfilingHandler",
  "eventBurst",
  "eventRecordQPS",
  // containerd, Docker and CRI-O
  "debug",
  "oom_score",
  "log-level",
  "crio.runtime.log_filter",
  "crio.runtime.log_level",
  // systemd
  "Unit.Description",
  "Unit.Documentation",
  "Service.LogRateLimitBurst",
  "Service.LogRateLimitIntervalSec",
  "Service.RestartSec",
].map((key) => key.split("."));

/** Flags in a command line or a variable. A variable that is added or removed is not covered: it may override another file's flags. */
const flags = ["--v", "--vmodule", "--log-level", "--logging-format", "--log-flush-frequency"];

/**
 * A kubelet rejects the pods that exceed a lower limit, and exits with a negative one. A limit that is added or removed may replace a
 * higher one.
 */
const podLimits = ["maxPods", "--max-pods"];

export function isPodLimit({ path }: Pick<PropertyChange, "path">): boolean {
  return podLimits.includes(String(parsePath(path).at(-1)));
}

export function isHarmlessChange({ path, observed, desired }: PropertyChange): boolean {
  // kubespray puts this variable on the command line, so it can hold any flag.
  if (path === "KUBE_LOG_LEVEL") return [observed, desired].every((value) => /^--v=\d+$/.test(String(value)));
  const parts = parsePath(path);
  if (isPodLimit({ path })) return Number(desired) < 0 || Number(desired) >= Number(observed);
  return flags.includes(String(parts.at(-1))) || keys.some((key) => key.every((name, at) => parts[at] === name));
}
