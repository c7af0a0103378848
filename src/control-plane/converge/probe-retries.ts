// Tracks each node's probe timeout during a run. A node that times out is retried with twice the timeout.

import type { Clock } from "../../core/clock";
import { isTimeoutCode } from "../../core/inconclusive-codes";
import { defaultProbeTimeoutSeconds, retryFactorMax } from "../../core/probe-timeout";
import { secondsToStart } from "../../etcd/database-size";
import { isEtcdStep } from "../../etcd/steps";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ChangeStep } from "../step";
import { waitOn } from "./transient-waits";

export interface Retry {
  readonly key: string;
  readonly message: string;
  readonly waitedSeconds: number;
}

export class ProbeRetries {
  /** Node -> the factor by which the declared timeout is multiplied. Once a longer timeout works, the node keeps it. */
  private readonly factors = new Map<string, number>();
  /** Nodes that exceeded the longest timeout. They return to the declared timeout, so that they do not slow down other repairs. */
  private readonly exhausted = new Set<string>();
  /** Node -> the time at which this run started the node's etcd member, in milliseconds. */
  private readonly startedAtMs = new Map<string, number>();
  /** The largest database that the run has seen. A node that times out reports no size. */
  private databaseBytes = 0;

  constructor(
    private readonly declaredSeconds: number,
    private readonly clock: Clock,
  ) {}

  /** Returns the timeout of the node's next probe, in seconds. */
  timeoutFor(node: string): number {
    return this.declaredSeconds * (this.factors.get(node) ?? 1);
  }

  /** Extends the timeout of a step's etcdctl calls by the same factor as the probe timeout. */
  allowTime(step: ChangeStep): ChangeStep {
    const probeTimeoutSeconds = this.declaredSeconds * Math.max(1, ...this.factors.values());
    return isEtcdStep(step) && probeTimeoutSeconds > defaultProbeTimeoutSeconds
      ? { ...step, probeTimeoutSeconds }
      : step;
  }

  noteDatabase(bytes: number): void {
    this.databaseBytes = Math.max(this.databaseBytes, bytes);
  }

  noteMemberStart(node: string): void {
    this.startedAtMs.set(node, this.clock.nowMs());
  }

  /** Doubles the timeout of each node that timed out. Returns undefined if no node has a retry left. */
  escalate(plan: Pick<Plan, "blockers">): Retry | undefined {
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
    return retried.length === 0 ? undefined : { key: "retry", message: retried.join("; "), waitedSeconds: 0 };
  }

  /** Looks for a member that this run started and that does not respond yet. Returns its timeout message and the time since its start. */
  awaitStart(plan: Plan): Retry | undefined {
    for (const blocker of timeoutsOf(plan)) {
      const waitedSeconds = this.startingSeconds(blocker.where);
      if (waitedSeconds !== undefined) return { ...waitOn(blocker), waitedSeconds };
    }
    return undefined;
  }

  private startingSeconds(node: string): number | undefined {
    const startedAtMs = this.startedAtMs.get(node) ?? Number.NEGATIVE_INFINITY;
    const seconds = Math.round((this.clock.nowMs() - startedAtMs) / 1000);
    return seconds <= secondsToStart(this.databaseBytes) ? seconds : undefined;
  }
}

function timeoutsOf({ blockers }: Pick<Plan, "blockers">): readonly Blocker[] {
  return blockers.filter(({ reason }) => isTimeoutCode(reason));
}
