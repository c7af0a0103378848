// Decides how long a run keeps polling when a blocker may be transient.

import type { Clock } from "../../core/clock";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import type { Blocker, BlockerReason } from "../control-plane-plan";

/** A wait for a transient condition: another operator's lock, a timeout, or a part of the node's state that could not be read. */
export interface TransientWait {
  readonly kind: "waiting-for-node";
  /** Identifies what is awaited. It stays the same when a count or an age in the message changes. */
  readonly key: string;
  readonly message: string;
  readonly waitedSeconds: number;
  /** The next probe has a longer timeout, so this is no repeat of an earlier wait. */
  readonly isRetry?: true;
}

/** Blockers caused by an incomplete observation. The next observation may clear them. */
const unseenReasons: ReadonlySet<BlockerReason> = new Set(["observation-unknown", "etcd-unknown", "etcd-tool-failure"]);

/** After each change, the run waits this many seconds for the blockers in `unseenReasons` to clear. */
const unseenWaitSeconds = 30;

/** How long to wait for a member to restart after its fault is fixed. kubespray's unit retries after 10 s, monit after 30 s. */
const restartWaitSeconds = 32;

export function waitOn({ reason, where, section = "", message }: Blocker): Pick<TransientWait, "key" | "message"> {
  return { key: `${reason} ${where} ${section}`, message };
}

export class TransientWaits {
  private waitedMs = 0;
  /** When the current wait started. */
  private sinceMs: number | undefined;
  private observations: readonly NodeObservation[] = [];
  /** Node -> the restart count of its failing member when the wait began. */
  private readonly restarts = new Map<string, number>();

  constructor(
    private readonly pollMs: number,
    private readonly clock: Clock,
  ) {}

  /** Resets the timeouts after a change. */
  reset(): void {
    this.waitedMs = 0;
    this.restarts.clear();
  }

  /** Stops timing the current wait. A round counts as one poll interval at most, so slow probes on a busy node do not use up the time. */
  end(observations: readonly NodeObservation[]): void {
    this.observations = observations;
    if (this.sinceMs !== undefined) this.waitedMs += Math.min(this.pollMs, this.clock.nowMs() - this.sinceMs);
    this.sinceMs = undefined;
  }

  /** Returns the next wait, or undefined after the timeout. `unjoined` is the error for a started member that has not joined. */
  next(blockers: readonly Blocker[], unjoined: string | undefined, hasChanged: boolean): TransientWait | undefined {
    const waitedSeconds = this.waitedMs / 1000;
    const unread = blockers.find(({ reason }) => unseenReasons.has(reason));
    const joiner = unjoined === undefined ? undefined : { key: "unjoined", message: unjoined };
    const unseen = unread === undefined ? joiner : waitOn(unread);
    const failedStart = blockers.find(
      ({ reason, where }) => reason === "etcd-start-failed" && !this.hasFailedAgain(where),
    );
    // Before the first change, giving up cannot leave a repair half done. So the run then waits for only one poll interval.
    const unseenSecondsMax = hasChanged ? unseenWaitSeconds : this.pollMs / 1000;
    const wait =
      (waitedSeconds < unseenSecondsMax ? unseen : undefined) ??
      (waitedSeconds < restartWaitSeconds ? failedStart && waitOn(failedStart) : undefined);
    if (wait === undefined) return undefined;
    this.sinceMs = this.clock.nowMs();
    return { kind: "waiting-for-node", ...wait, waitedSeconds: Math.floor(waitedSeconds) };
  }

  /** Checks whether a start during the wait has failed too, which shows that the fault is still there. */
  private hasFailedAgain(node: string): boolean {
    const {
      restarts = 0,
      hasProcess,
      detail = "",
    } = valueIn(observedNode(this.observations, node)?.etcd)?.service ?? {};
    const before = this.restarts.get(node) ?? restarts;
    this.restarts.set(node, before);
    return restarts > before && hasProcess === false && detail.includes("(auto-restart)");
  }
}
