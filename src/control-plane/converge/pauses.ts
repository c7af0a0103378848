// Pauses the repair loop between two rounds, until a node changes or the poll interval has passed. A pause decides nothing: the round
// that follows it observes all nodes again.

import type { Clock } from "../../core/clock";
import type { NodeObservation } from "../../nodes/observation";
import type { NodeAccess, WatchRequest } from "../node-access";
import { sectionsNeededBy, stepKey, type WaitStep } from "../step";

/** The first pause for a condition that cannot be watched. Each further pause is twice as long, up to the poll interval. */
const firstRetryMs = 50;

/** If pauses keep ending early, the next watch starts after a growing delay, so that a flapping node cannot keep the loop busy. */
const delay = { firstMs: 10, factor: 1.6 } as const;

/** The awaited node is polled at a twentieth of the time waited so far, within these bounds. The others are polled at the longest interval. */
const interval = { shortestMs: 25, longestMs: 250, share: 1 / 20 } as const;

type Observations = readonly NodeObservation[];

/** What to watch on one node, and how often. */
type Focus = (node: string) => Pick<WatchRequest, "sections" | "intervalMs">;

export class Pauses {
  /** The latest reason for pausing, when its first pause started, and how many of its pauses have followed each other. */
  private streak = { key: "", sinceMs: 0, count: 0 };

  constructor(
    private readonly nodes: Pick<NodeAccess, "watch">,
    private readonly clock: Clock,
    private readonly pollMs: number,
  ) {}

  /** Starts with short pauses again. Call it after a step has changed a node. */
  reset(): void {
    this.streak.key = "";
  }

  /** Pauses during a wait step. Watches the step's condition and the votes. */
  async during(step: WaitStep, observations: Observations): Promise<void> {
    const count = this.next(stepKey(step));
    const startedAtMs = this.clock.nowMs();
    const waitedMs = startedAtMs - this.streak.sinceMs;
    const intervalMs = Math.min(interval.longestMs, Math.max(interval.shortestMs, waitedMs * interval.share));
    const focus: Focus = (node) =>
      node === step.node
        ? { sections: sectionsNeededBy(step), intervalMs }
        : { sections: [], intervalMs: interval.longestMs };
    const delayMs = count === 0 ? 0 : Math.min(this.pollMs / 2, delay.firstMs * delay.factor ** count);
    await this.pause(observations, focus, this.pollMs, delayMs);
    if (this.clock.nowMs() - startedAtMs > this.pollMs * 0.9) this.streak.count = 0;
  }

  /**
   * Pauses after the start of a member until it responds, or for half the poll interval. An earlier round would only show that it is
   * starting, and would slow the start down.
   */
  async afterMemberStart(node: string, observations: Observations): Promise<void> {
    if (this.nodes.watch === undefined) return;
    const own = observations.filter((observation) => observation.node === node);
    await this.pause(own, () => ({ sections: [], intervalMs: interval.shortestMs / 2 }), this.pollMs / 2, 0);
  }

  /** Pauses for a condition that may pass by itself, such as a lock or a member that is just starting. */
  transient(observations: Observations): Promise<void> {
    const timeoutMs = Math.min(this.pollMs, firstRetryMs * 2 ** this.next("transient"));
    const focus: Focus = () => ({ sections: [], intervalMs: Math.max(interval.shortestMs, timeoutMs / 8) });
    return this.pause(observations, focus, timeoutMs, timeoutMs / 4);
  }

  /**
   * Pauses after a node refused a step. The first refusal is planned again at once, because it usually means that the node has just
   * changed. Every attempt is recorded in the run's history, so later ones keep the full interval.
   */
  afterRefusal(isFirst: boolean): Promise<void> {
    return isFirst && this.nodes.watch !== undefined ? Promise.resolve() : this.clock.sleep(this.pollMs);
  }

  /** Counts a pause, and returns how many pauses for the same reason came right before it. */
  private next(key: string): number {
    if (this.streak.key !== key) this.streak = { key, sinceMs: this.clock.nowMs(), count: 0 };
    return this.streak.count++;
  }

  private async pause(observations: Observations, focus: Focus, timeoutMs: number, delayMs: number): Promise<void> {
    const { nodes, clock } = this;
    if (nodes.watch === undefined) return clock.sleep(this.pollMs);
    const watched = observations
      .flatMap((since) => (since.kind === "observed" ? [{ since, ...focus(since.node) }] : []))
      .filter(({ since, sections }) => since.etcd !== undefined || sections.length > 0);
    if (watched.length === 0) return clock.sleep(timeoutMs);
    if (delayMs > 0) await clock.sleep(delayMs);
    const stop = new AbortController();
    const limits = { timeoutMs: timeoutMs - delayMs, signal: stop.signal };
    const watches = watched.map((request) => nodes.watch?.(request.since.node, { ...request, ...limits }));
    await Promise.race(watches).finally(() => stop.abort());
    await Promise.all(watches);
  }
}
