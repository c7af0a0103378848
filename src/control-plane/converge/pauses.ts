// Pauses the repair loop between two rounds, until a node changes or the poll interval has passed. A pause decides nothing: the round
// that follows it observes all nodes again.

import type { Clock } from "../../core/clock";
import type { NodeObservation } from "../../nodes/observation";
import type { NodeAccess } from "../node-access";
import type { SectionName } from "../sections";
import { sectionsNeededBy, type WaitStep } from "../step";
import { stepKey } from "./run-holds";

/** The first pause for a condition that cannot be watched. Each further pause is twice as long, up to the poll interval. */
const firstRetryMs = 100;

/** If pauses keep ending early, the next watch starts after a growing delay, so that a flapping node cannot keep the loop busy. */
const delay = { firstMs: 10, factor: 1.6 } as const;

type Observations = readonly NodeObservation[];

export class Pauses {
  /** The latest reason for pausing, and how many pauses for it have followed each other. */
  private streak = { key: "", count: 0 };

  constructor(
    private readonly nodes: Pick<NodeAccess, "watch">,
    private readonly clock: Clock,
    private readonly pollMs: number,
  ) {}

  /** Starts with short pauses again. Call it after a step has changed a node. */
  reset(): void {
    this.streak = { key: "", count: 0 };
  }

  /** Pauses during a wait step. Watches the step's condition and the votes. */
  async during(step: WaitStep, observations: Observations): Promise<void> {
    const count = this.next(stepKey(step));
    const delayMs = count === 0 ? 0 : Math.min(this.pollMs / 2, delay.firstMs * delay.factor ** count);
    const sectionsOn = (node: string) => (node === step.node ? sectionsNeededBy(step) : []);
    const startedAtMs = this.clock.nowMs();
    await this.pause(observations, sectionsOn, this.pollMs, delayMs);
    if (this.clock.nowMs() - startedAtMs >= this.pollMs) this.reset();
  }

  /** Pauses for a condition that may pass by itself, such as a lock or a member that is just starting. */
  transient(observations: Observations): Promise<void> {
    const timeoutMs = Math.min(this.pollMs, firstRetryMs * 2 ** this.next("transient"));
    return this.pause(observations, () => [], timeoutMs, timeoutMs / 2);
  }

  /**
   * Pauses after a node refused a step. The first refusal is planned again at once, because it usually means that the node has just
   * changed. Every attempt is recorded in the run's history, so later ones keep the full interval.
   */
  afterRefusal(isFirst: boolean): Promise<void> {
    return isFirst && this.nodes.watch !== undefined ? Promise.resolve() : this.clock.sleep(this.pollMs);
  }

  private next(key: string): number {
    const count = this.streak.key === key ? this.streak.count + 1 : 0;
    this.streak = { key, count };
    return count;
  }

  private async pause(
    observations: Observations,
    sectionsOn: (node: string) => readonly SectionName[],
    timeoutMs: number,
    delayMs: number,
  ): Promise<void> {
    const { nodes, clock } = this;
    if (nodes.watch === undefined) return clock.sleep(this.pollMs);
    const watched = observations.flatMap((since) => {
      const sections = sectionsOn(since.node);
      return since.kind === "observed" && (since.etcd !== undefined || sections.length > 0)
        ? [{ since, sections }]
        : [];
    });
    if (watched.length === 0) return clock.sleep(timeoutMs);
    if (delayMs > 0) await clock.sleep(delayMs);
    const stop = new AbortController();
    const limits = { timeoutMs: timeoutMs - delayMs, signal: stop.signal };
    const watches = watched.map((request) => nodes.watch?.(request.since.node, { ...request, ...limits }));
    await Promise.race(watches).finally(() => stop.abort());
    await Promise.all(watches);
  }
}
