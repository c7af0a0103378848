// Fail-fast checks, which end the wait for a pod when a permanent cause keeps the pod from running.

import type { Clock } from "../../core/clock";
import type { Finding } from "../../core/finding";
import type { WaitForPodStep } from "../../nodes/steps/wait-for-pod";

/** Returns the permanent cause that keeps a pod from running, with the next step, or undefined if none is found. */
export type FindPermanentCause = (step: WaitForPodStep) => Promise<Finding | undefined>;

/** The minimum time between two checks. Each check needs a probe with diagnostics, which takes about twice as long as a normal probe. */
const checkIntervalMs = 10_000;

export class FailFastChecks {
  private checkedAtMs: number | undefined;
  private found: { readonly pod: string; readonly finding: Finding | undefined } | undefined;

  constructor(
    private readonly find: FindPermanentCause,
    private readonly clock: Clock,
  ) {}

  /** Returns a reason to stop waiting. Two checks in a row must find the same cause, because a port or disk may free up. */
  async check(step: WaitForPodStep): Promise<string | undefined> {
    const nowMs = this.clock.nowMs();
    // Delay the first check, so that a pod that starts quickly costs no extra probe.
    this.checkedAtMs ??= nowMs;
    if (nowMs - this.checkedAtMs < checkIntervalMs) return undefined;
    this.checkedAtMs = nowMs;
    const before = this.found?.pod === step.pod ? this.found.finding : undefined;
    const finding = await this.find(step);
    this.found = { pod: step.pod, finding };
    if (finding === undefined || before === undefined || !isSameFault(finding, before)) return undefined;
    return `${finding.cause}; stopped waiting for ${step.pod}. Next: ${finding.nextStep}`;
  }

  /** Discards the last result. Call it after a change on a node, because the change may have fixed the cause. */
  reset(): void {
    this.checkedAtMs = undefined;
    this.found = undefined;
  }
}

/** Also compares the `cause` text. If a port is in use, that text names the process, and a different process is a different fault. */
function isSameFault(a: Finding, b: Finding): boolean {
  return a.kind === b.kind && a.where === b.where && a.cause === b.cause;
}
