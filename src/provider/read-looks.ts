// An engine reads a resource, and then asks for the preview of its update. One look at the nodes serves both. A repair takes its own.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import type { Clock } from "../core/clock";
import { type JsonValue, sortKeys } from "../core/json";
import type { NodeObservation } from "../nodes/observation";

type Observations = readonly NodeObservation[];

/** Between the two the engine reads the other resources, of which one may wait for a dead node. */
const ageMsMax = 15_000;

export class ReadLooks {
  private readonly kept = new Map<string, { readonly atMs: number; readonly observations: Observations }>();

  keep(controlPlane: ControlPlaneDeclaration, clock: Clock, observations: Observations): void {
    this.kept.set(keyOf(controlPlane), { atMs: clock.nowMs(), observations });
  }

  /** What a read has just seen by the very same declaration, once. */
  take(controlPlane: ControlPlaneDeclaration, clock: Clock): Observations | undefined {
    const key = keyOf(controlPlane);
    const found = this.kept.get(key);
    this.kept.delete(key);
    return found !== undefined && clock.nowMs() - found.atMs <= ageMsMax ? found.observations : undefined;
  }

  clear(): void {
    this.kept.clear();
  }
}

function keyOf(controlPlane: ControlPlaneDeclaration): string {
  return JSON.stringify(sortKeys(controlPlane as unknown as JsonValue));
}
