// Ends a wait once the run has confirmed the obstacle that defeats it. An error from before the run, or from before the run's last
// change on the node, is not enough: its cause may be gone.

import type { Clock } from "../../core/clock";
import { type Finding, fault } from "../../core/finding";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import type { Obstacle } from "../../nodes/obstacle";
import type { Plan } from "../control-plane-plan";
import { defeats } from "../plan/causes/defeated";
import { subjectOf, type WaitStep } from "../step";

/** The cause's text is part of the key. For a port it names the process, and another process is another fault. */
const keyOf = ({ cause }: Obstacle) => `${cause.where} ${cause.cause}`;

export class FailFastChecks {
  /** Node -> its time at the first observation after its last change. */
  private readonly unchangedSince = new Map<string, number>();
  private readonly firstSeenMs = new Map<string, number>();

  constructor(private readonly clock: Clock) {}

  notePlan({ obstacles = [] }: Plan, observations: readonly NodeObservation[]): void {
    for (const seen of observations) {
      const seconds = seen.kind === "observed" ? valueIn(seen.host)?.timeSeconds : undefined;
      if (seconds !== undefined && !this.unchangedSince.has(seen.node)) this.unchangedSince.set(seen.node, seconds);
    }
    for (const key of obstacles.map(keyOf))
      if (!this.firstSeenMs.has(key)) this.firstSeenMs.set(key, this.clock.nowMs());
  }

  noteChange(node: string): void {
    this.unchangedSince.delete(node);
    this.firstSeenMs.clear();
  }

  /** Returns the reason to stop waiting, with the next step. */
  check(step: WaitStep, { obstacles = [] }: Plan): Finding | undefined {
    const { cause } = obstacles.find((obstacle) => defeats(obstacle, step) && this.isConfirmed(obstacle)) ?? {};
    const subject = step.kind === "waitForPod" ? step.pod : subjectOf(step);
    if (cause === undefined) return undefined;
    const text = `node ${step.node}: ${cause.cause}; stopped waiting for ${subject}. Next: ${cause.nextStep}`;
    return fault("wait-failed", step.node, text, { variant: variantFor(cause) });
  }

  private isConfirmed(obstacle: Obstacle): boolean {
    const { cause, startedAtSeconds = 0, confirmAfterSeconds = Number.POSITIVE_INFINITY } = obstacle;
    if (startedAtSeconds >= (this.unchangedSince.get(cause.where) ?? Number.POSITIVE_INFINITY)) return true;
    const nowMs = this.clock.nowMs();
    return nowMs - (this.firstSeenMs.get(keyOf(obstacle)) ?? nowMs) >= confirmAfterSeconds * 1000;
  }
}

/** Checks whether a failed wait already reports this cause. */
export function isReportedBy(failures: readonly Finding[], cause: Finding): boolean {
  return failures.some(({ kind, variant }) => kind === "wait-failed" && variant === variantFor(cause));
}

function variantFor({ where, kind, about, path, variant }: Finding): string {
  return [where, kind, about, path, variant].filter(Boolean).join(" ");
}
