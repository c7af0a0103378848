// Records a drill's events, steps and service health over time, and computes recovery times.

import type { Blocker } from "../../core/blocker";
import { durationText } from "../../core/duration";
import { blockerSentence } from "../../core/finding-text";
import type { DrillEvent, DrillFigure, DrillHealth, DrillLane, DrillStep } from "../../reports/drill";

/** The current health of a user-visible service. */
export interface DrillServiceStatus {
  readonly name: string;
  readonly health: DrillHealth;
  readonly why: string;
  /** Names of the parameters that determine how long this state lasts. */
  readonly parameters: readonly string[];
}

/** An event at the current time. `parameters` is omitted if no parameter affects its timing. */
export type NewDrillEvent = Omit<DrillEvent, "atSeconds" | "parameters"> & Partial<Pick<DrillEvent, "parameters">>;

export function refusalText(blocker: Blocker): string {
  return `refused (${blocker.reason}): ${blockerSentence(blocker)}`;
}

interface Span {
  readonly fromSeconds: number;
  readonly health: DrillHealth;
  readonly why: string;
}

/** Records and summarizes what happens in a drill. */
export class DrillRecord {
  readonly events: DrillEvent[] = [];
  /** The steps taken, in order. */
  readonly steps: DrillStep[] = [];
  /** The end times of the events that were added through `beginEvent`. */
  private readonly endSeconds = new Map<DrillEvent, number>();
  private readonly spans = new Map<string, Span[]>();
  private readonly lastParameters = new Map<string, readonly string[]>();

  constructor(private readonly nowSeconds: () => number) {}

  addEvent({ parameters = [], ...event }: NewDrillEvent): void {
    this.events.push({ ...event, parameters, atSeconds: this.nowSeconds() });
  }

  /**
   * Reserves the place of an action's event, so that the timeline shows the action before its effects. Returns a function that adds
   * the event when the action has finished.
   */
  beginEvent(): (event: NewDrillEvent) => void {
    const atSeconds = this.nowSeconds();
    const index = this.events.length;
    return ({ parameters = [], ...given }) => {
      const event = { ...given, parameters, atSeconds };
      this.events.splice(index, 0, event);
      this.endSeconds.set(event, this.nowSeconds());
    };
  }

  /** Records the start of a step. Returns a function to call when the step finishes. */
  begin(action: string, command: string | undefined, reason?: string) {
    const atSeconds = this.nowSeconds();
    const index = this.steps.length;
    const named = reason === undefined ? { title: action } : { title: `${action}: ${reason}`, action, reason };
    const step = { atSeconds, ...named, command };
    this.steps.push({ ...step, seconds: undefined, outcome: "running", message: "" });
    return (outcome: DrillStep["outcome"], message: string) => {
      this.steps[index] = { ...step, seconds: this.nowSeconds() - atSeconds, outcome, message };
    };
  }

  /** Records the result of `quorate up`. `parameters` names the parameters that determine its duration. */
  conclude(failures: readonly string[], blockers: readonly Blocker[], parameters: readonly string[] = []): void {
    for (const text of failures) this.addEvent({ kind: "alert", id: "failed", text });
    for (const blocker of blockers) this.addEvent({ kind: "alert", id: blocker.reason, text: refusalText(blocker) });
    if (failures.length + blockers.length === 0)
      this.addEvent({ kind: "progress", id: "settled", text: "quorate up: everything is in sync", parameters });
  }

  /** Records the health of each service, and adds an event for each change. */
  note(services: readonly DrillServiceStatus[]): void {
    for (const { name: service, health, why, parameters } of services) {
      const spans = this.spans.get(service) ?? [];
      this.spans.set(service, spans);
      const last = spans.at(-1);
      if (last?.health !== health) spans.push({ fromSeconds: this.nowSeconds(), health, why });
      // The time of a recovery depends on the parameters of the outage before it.
      const causes = health === "up" ? (this.lastParameters.get(service) ?? []) : parameters;
      this.lastParameters.set(service, parameters);
      if (last === undefined || last.health === health) continue;
      const text = health === "up" ? `${service}: up` : `${service}: ${health}, ${why}`;
      this.addEvent({ kind: "service", service, health, id: `${service}-${health}`, text, parameters: causes });
    }
  }

  /** Returns the time at which the first event with this id ended, or undefined if there is none yet. */
  momentOf(id: string): number | undefined {
    const first = this.events.find((event) => event.id === id);
    return first && (this.endSeconds.get(first) ?? first.atSeconds);
  }

  /** Returns a service's health at the given time, and when that state started. Returns undefined if no health was recorded by then. */
  stateAt(service: string, atSeconds: number): Span | undefined {
    return (this.spans.get(service) ?? []).filter(({ fromSeconds }) => fromSeconds <= atSeconds).at(-1);
  }

  lanes(endSeconds: number): readonly DrillLane[] {
    return [...this.spans].map(([name, spans]) => ({
      name,
      // Drop states that lasted less than a second.
      spans: spans
        .map((span, index) => ({ ...span, toSeconds: spans[index + 1]?.fromSeconds ?? endSeconds }))
        .filter(({ fromSeconds, toSeconds }) => toSeconds > fromSeconds),
    }));
  }

  /**
   * Returns a service's recovery time, compared with its objective. Each outage is measured from the last fault before it until the
   * service is back, and the longest outage counts. With `needsFullHealth`, partial availability also counts as an outage.
   */
  figure(
    service: string,
    needsFullHealth: boolean,
    faultSeconds: readonly number[],
    endSeconds: number,
    objective: number,
  ): DrillFigure {
    const spans = this.lanes(endSeconds).find(({ name }) => name === service)?.spans ?? [];
    const isBad = ({ health }: { readonly health: DrillHealth }) =>
      health === "down" || (needsFullHealth && health === "partial");
    const recoveries = spans.flatMap((span, index) => {
      // Consecutive bad spans (down, then partial) are one outage.
      const before = spans[index - 1];
      if (!isBad(span) || (before !== undefined && isBad(before))) return [];
      const fault = faultSeconds.filter((moment) => moment <= span.fromSeconds).at(-1) ?? faultSeconds[0] ?? 0;
      const back = spans.slice(index).find((later) => !isBad(later));
      return [(back?.fromSeconds ?? Number.POSITIVE_INFINITY) - fault];
    });
    const longest = Math.max(0, ...recoveries);
    const value = Number.isFinite(longest) ? longest : undefined;
    const state = needsFullHealth ? "degraded" : "down";
    const badSeconds = spans
      .filter(isBad)
      .reduce((sum, { fromSeconds, toSeconds }) => sum + toSeconds - fromSeconds, 0);
    const recovered = badSeconds === 0 ? `never ${state}` : `${state} for ${durationText(badSeconds)} in total`;
    const detail = value === undefined ? "did not recover during the drill" : recovered;
    const isMet = value !== undefined && value <= objective;
    return { name: `RTO of ${service}`, service, value, unit: "seconds", objective, isMet, detail };
  }
}
