// Checks the recoverability of a cluster that has no declaration yet, with the declaration that `init` would write.

import type { DiscoveredControlPlane } from "../control-plane/converge/discover";
import { withLivePods } from "../control-plane/doctor/live-plan";
import { checkRecoveryOnce } from "../control-plane/plan/planner";
import { noHistory } from "../control-plane/plan/propose/etcd";
import { type RecoveryCheck, recoveryNotChecked, recoveryStatus } from "../control-plane/plan/recoverability";
import { countText } from "../core/count";
import { findingLines } from "../core/finding-text";
import { printable } from "../core/printable";

export function checkDiscoveredRecovery({ controlPlane, observations, etcd }: DiscoveredControlPlane): RecoveryCheck {
  if (etcd.kind !== "seen")
    return recoveryNotChecked(etcd.kind === "none" ? "etcd was not found on these nodes" : etcd.reason);
  return checkRecoveryOnce({
    controlPlane: withLivePods(controlPlane, observations),
    observations,
    history: noHistory,
  });
}

/** Returns the lines that `init` and `capture` print. */
export function recoveryLines(check: RecoveryCheck): readonly string[] {
  const summaries = {
    recoverable: "no obstacle found",
    blocked: `${countText(check.obstacles.length, "obstacle")} to fix before an outage`,
    "not-checked": "not checked; run `quorate doctor --preflight` once the cluster is healthy",
  };
  const details = [...check.obstacles, ...check.unchecked, ...(check.notes ?? [])].flatMap((finding) =>
    findingLines(finding),
  );
  return [`recovery: ${summaries[recoveryStatus(check)]}`, ...details.map((line) => `  ${printable(line)}`)];
}

/** Returns the fields that `capture --json` prints. */
export function recoveryFields(check: RecoveryCheck | undefined) {
  return (
    check && {
      recoverability: recoveryStatus(check),
      findings: [...check.obstacles, ...check.unchecked, ...(check.notes ?? [])],
    }
  );
}
