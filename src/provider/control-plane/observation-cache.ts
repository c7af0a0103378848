// Caches the node observations of a Pulumi read (refresh), so that the following preview can reuse them. A repair never uses them:
// it only learns what to expect, so that its first round is not wasted.

import { isWithoutQuorum, type Plan } from "../../control-plane/control-plane-plan";
import type { ConvergeOptions } from "../../control-plane/converge/options";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { isWait } from "../../control-plane/step";
import type { Clock } from "../../core/clock";
import { type JsonValue, sortKeys } from "../../core/json";
import type { NodeObservation } from "../../nodes/observation";

type Observations = readonly NodeObservation[];
type Expectations = Pick<ConvergeOptions, "expectsNoQuorum" | "expectsChangeTo">;

/**
 * The maximum age of an entry. Pulumi reads the other resources before the preview starts, and those reads may wait for an unresponsive
 * node. An entry must stay valid during that time.
 */
const ageMsMax = 15_000;

export class ObservationCache {
  private readonly kept = new Map<string, { readonly atMs: number; readonly observations: Observations }>();

  private readonly expected = new Map<string, Expectations>();

  notePlan(controlPlane: ControlPlaneDeclaration, plan: Plan, observations: Observations): void {
    const [first] = plan.steps;
    this.expected.set(declarationKey(controlPlane), {
      expectsNoQuorum: isWithoutQuorum(plan),
      expectsChangeTo: first === undefined || isWait(first) ? undefined : observations,
    });
  }

  takeExpectations(controlPlane: ControlPlaneDeclaration): Expectations | undefined {
    const key = declarationKey(controlPlane);
    const expected = this.expected.get(key);
    this.expected.delete(key);
    return expected;
  }

  keep(controlPlane: ControlPlaneDeclaration, clock: Clock, observations: Observations): void {
    this.kept.set(declarationKey(controlPlane), { atMs: clock.nowMs(), observations });
  }

  /** Returns and removes the recent observations for an identical declaration, if any. */
  take(controlPlane: ControlPlaneDeclaration, clock: Clock): Observations | undefined {
    const key = declarationKey(controlPlane);
    const found = this.kept.get(key);
    this.kept.delete(key);
    return found !== undefined && clock.nowMs() - found.atMs <= ageMsMax ? found.observations : undefined;
  }

  clear(): void {
    this.kept.clear();
  }
}

/** Returns a string that is equal for equal declarations. Consents do not affect an observation. */
export function declarationKey({ accept: _accept, ...controlPlane }: ControlPlaneDeclaration): string {
  return JSON.stringify(sortKeys(controlPlane as unknown as JsonValue));
}
