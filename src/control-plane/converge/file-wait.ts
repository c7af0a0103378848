// Waits for the verdict on a changed file, even on a node that the run has given up on: the file may have to be taken back.

import type { Clock } from "../../core/clock";
import type { Plan } from "../control-plane-plan";
import type { TransientWait } from "./transient-waits";

/** The wait normally ends by the node's clock. This covers a clock that has stopped, and a reader that keeps restarting. */
const extraSeconds = 300;

export class FileWait {
  /** Node and path -> when the wait started. */
  private readonly sinceMs = new Map<string, number>();

  constructor(
    private readonly timeoutSeconds: number,
    private readonly clock: Clock,
  ) {}

  next({ drifts }: Plan): TransientWait | undefined {
    const drift = drifts.filter((candidate) => candidate.kind === "file-pending").find(({ isAwaited }) => isAwaited);
    if (drift === undefined) return undefined;
    const subject = `${drift.node}: ${drift.path}`;
    const sinceMs = this.sinceMs.get(subject) ?? this.clock.nowMs();
    this.sinceMs.set(subject, sinceMs);
    const waitedSeconds = Math.floor((this.clock.nowMs() - sinceMs) / 1000);
    if (waitedSeconds > 2 * this.timeoutSeconds + extraSeconds) return undefined;
    return {
      kind: "waiting-for-node",
      key: subject,
      message: `${subject} was changed; ${drift.reason}`,
      waitedSeconds,
    };
  }
}
