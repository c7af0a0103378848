// What a preview has read, for the up that follows it. A resource that asks to be read before each update looks by itself when it is updated:
// the read only decides whether it is. Where the preview has decided that already, the repair does not wait for another look.

import type { EngineEvent } from "./events";
import { valuesEqual } from "./property-value";
import type { Provider } from "./provider";
import type { ResourceState } from "./resource-state";

type Outcome = Awaited<ReturnType<Provider["read"]>>;

interface Read {
  readonly old: ResourceState;
  readonly inputs: ResourceState["inputs"];
  readonly outcome: Outcome;
}

export class PreviewReads {
  private readonly made = new Map<string, Read>();
  private readonly toUpdate = new Map<string, Read>();

  /** `earlier`: those of the preview, where this run follows one. */
  constructor(private readonly earlier?: PreviewReads) {}

  /** Reads a resource, unless the preview has done so from the same state and found it to be updated. */
  async read(old: ResourceState, inputs: Read["inputs"], readLive: () => Promise<Outcome>): Promise<Outcome> {
    const known = this.earlier?.toUpdate.get(old.urn);
    this.earlier?.toUpdate.delete(old.urn);
    if (
      known &&
      known.old.modified === old.modified &&
      valuesEqual(known.inputs, inputs) &&
      valuesEqual(known.old.outputs, old.outputs)
    )
      return known.outcome;
    const outcome = await readLive();
    if (old.refreshBeforeUpdate) this.made.set(old.urn, { old, inputs, outcome });
    return outcome;
  }

  take(event: EngineEvent): void {
    if (event.kind !== "step-done" || event.step.op === "refresh") return;
    const { urn, op } = event.step;
    const read = this.made.get(urn);
    this.made.delete(urn);
    if (op !== "update" || read === undefined) return;
    // Where all was as recorded, the update is for a changed declaration, which may have been taken back since.
    const { inputs = read.inputs, unhealthy } = read.outcome;
    if (unhealthy !== undefined || !valuesEqual(inputs, read.inputs)) this.toUpdate.set(urn, read);
  }
}
