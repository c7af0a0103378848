// Decides how long a run keeps polling when a blocker may be transient.

import type { Blocker, BlockerReason } from "../control-plane-plan";

/** A wait for a transient condition: another operator's lock, a timeout, or a part of the node's state that could not be read. */
export interface TransientWait {
  readonly kind: "waiting-for-node";
  readonly message: string;
  readonly waitedSeconds: number;
}

/** Blockers caused by an incomplete observation. The next observation may clear them. */
const unseenReasons: ReadonlySet<BlockerReason> = new Set(["observation-unknown", "etcd-unknown", "etcd-tool-failure"]);

/** After each change, the run waits this many seconds for the blockers in `unseenReasons` to clear. */
const unseenWaitSeconds = 30;

/** How long to wait for a member to restart after its fault is fixed. kubespray's unit retries after 10 s, monit after 30 s. */
const restartWaitSeconds = 32;

export class TransientWaits {
  private rounds = 0;

  constructor(private readonly pollMs: number) {}

  /** Resets the timeouts after a change. */
  reset(): void {
    this.rounds = 0;
  }

  /** Returns the next wait, or undefined after the timeout. `unjoined` is the error for a started member that has not joined. */
  next(blockers: readonly Blocker[], unjoined: string | undefined, hasChanged: boolean): TransientWait | undefined {
    const waitedSeconds = (this.rounds * this.pollMs) / 1000;
    const unseen = blockers.find(({ reason }) => unseenReasons.has(reason))?.message ?? unjoined;
    const failedStart = blockers.find(({ reason }) => reason === "etcd-start-failed")?.message;
    // Before the first change, giving up cannot leave a repair half done. So the run then waits for only one more observation.
    const unseenSecondsMax = hasChanged ? unseenWaitSeconds : this.pollMs / 1000;
    const message =
      (waitedSeconds < unseenSecondsMax ? unseen : undefined) ??
      (waitedSeconds < restartWaitSeconds ? failedStart : undefined);
    if (message === undefined) return undefined;
    this.rounds += 1;
    return { kind: "waiting-for-node", message, waitedSeconds };
  }
}
