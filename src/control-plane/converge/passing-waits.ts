// Blockers that may pass by themselves, and how long a run observes the nodes again before it gives up on them.

import type { Blocker, BlockerReason } from "../control-plane-plan";

/** A wait for something that may pass by itself: another operator's lock, a timeout, or a section that was not observed. */
export interface PassingWait {
  readonly kind: "waiting-for-node";
  readonly message: string;
  readonly waitedSeconds: number;
}

/** What one observation did not show, and the next one may. */
const unseenReasons: ReadonlySet<BlockerReason> = new Set(["observation-unknown", "etcd-unknown", "etcd-tool-failure"]);

/** How long those are waited for after each change, seconds. */
const unseenWaitSeconds = 30;

/** How long a member gets to be restarted after its cause was fixed. kubespray's unit retries after 10 s, monit after 30 s. */
const restartWaitSeconds = 32;

export class PassingWaits {
  private rounds = 0;

  constructor(private readonly pollMs: number) {}

  /** Gives every wait its whole time again, after a change. */
  reset(): void {
    this.rounds = 0;
  }

  /** Returns the next wait, or undefined when the time is up. `unjoined`: why a member that this run started is not up yet. */
  next(blockers: readonly Blocker[], unjoined: string | undefined, hasChanged: boolean): PassingWait | undefined {
    const waitedSeconds = (this.rounds * this.pollMs) / 1000;
    const unseen = blockers.find(({ reason }) => unseenReasons.has(reason))?.message ?? unjoined;
    const failedStart = blockers.find(({ reason }) => reason === "etcd-start-failed")?.message;
    // Before the first change, one more observation is enough: no repair is left half done.
    const unseenSecondsMax = hasChanged ? unseenWaitSeconds : this.pollMs / 1000;
    const message =
      (waitedSeconds < unseenSecondsMax ? unseen : undefined) ??
      (waitedSeconds < restartWaitSeconds ? failedStart : undefined);
    if (message === undefined) return undefined;
    this.rounds += 1;
    return { kind: "waiting-for-node", message, waitedSeconds };
  }
}
