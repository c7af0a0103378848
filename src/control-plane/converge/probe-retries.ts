// How much time each node's probe gets during one run. A node that timed out is observed again with twice the time.

import type { Clock } from "../../core/clock";
import { defaultProbeTimeoutSeconds, isTimeoutCode, retryFactorMax } from "../../core/probe-timeout";
import { isEtcdStep } from "../../etcd/steps";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ChangeStep } from "../step";

/** A member that opens a large database answers nothing for up to this long after its start. */
const startSecondsMax = 300;

export interface Retry {
  readonly message: string;
  readonly waitedSeconds: number;
}

export class ProbeRetries {
  /** Node -> multiple of the declared timeout. A node keeps the time with which it answered. */
  private readonly factors = new Map<string, number>();
  /** Nodes that timed out with the longest timeout. They get the declared one again, so that they do not slow down other repairs. */
  private readonly exhausted = new Set<string>();
  /** Node -> when this run started its member, in milliseconds of the clock. */
  private readonly startedAtMs = new Map<string, number>();

  constructor(
    private readonly declaredSeconds: number,
    private readonly clock: Clock,
  ) {}

  /** Returns the timeout of the node's next probe, in seconds. */
  timeoutFor(node: string): number {
    return this.declaredSeconds * (this.factors.get(node) ?? 1);
  }

  /** Gives a step's etcdctl calls as much more time as the probes have. */
  allowTime(step: ChangeStep): ChangeStep {
    const probeTimeoutSeconds = this.declaredSeconds * Math.max(1, ...this.factors.values());
    return isEtcdStep(step) && probeTimeoutSeconds > defaultProbeTimeoutSeconds
      ? { ...step, probeTimeoutSeconds }
      : step;
  }

  noteMemberStart(node: string): void {
    this.startedAtMs.set(node, this.clock.nowMs());
  }

  /** Gives the nodes that timed out more time. Returns the retry, or undefined when none of them has one left. */
  escalate(plan: Plan): Retry | undefined {
    const slow = new Set(timeoutsOf(plan).map(({ where }) => where));
    for (const node of this.exhausted) if (!slow.has(node)) this.exhausted.delete(node);
    const retried: string[] = [];
    for (const node of slow) {
      if (this.exhausted.has(node)) continue;
      const factor = this.factors.get(node) ?? 1;
      if (factor < retryFactorMax) {
        this.factors.set(node, factor * 2);
        retried.push(`${node} timed out; retrying with a probe timeout of ${this.timeoutFor(node)} s`);
      } else if (this.startingSeconds(node) === undefined) {
        this.exhausted.add(node);
        this.factors.delete(node);
      }
    }
    return retried.length === 0 ? undefined : { message: retried.join("; "), waitedSeconds: 0 };
  }

  /** Returns the wait for a member that this run started and that does not answer yet; undefined when there is none. */
  awaitStart(plan: Plan): Retry | undefined {
    for (const { where, message } of timeoutsOf(plan)) {
      const waitedSeconds = this.startingSeconds(where);
      if (waitedSeconds !== undefined) return { message, waitedSeconds };
    }
    return undefined;
  }

  private startingSeconds(node: string): number | undefined {
    const startedAtMs = this.startedAtMs.get(node) ?? Number.NEGATIVE_INFINITY;
    const seconds = Math.round((this.clock.nowMs() - startedAtMs) / 1000);
    return seconds <= startSecondsMax ? seconds : undefined;
  }
}

function timeoutsOf({ blockers }: Plan): readonly Blocker[] {
  return blockers.filter(({ reason }) => isTimeoutCode(reason));
}
