// Collects Quorate's resources while a program runs without the plugin, and decides whether a partial run has declared enough.

import { withoutRemovedKeys } from "../core/consent/removed";
import { convergenceError } from "../core/errors";
import type { JsonObject } from "../core/json";
import { type PropertyMap, parseWireValue } from "../engine/property-value";
import { emptyState, type ResourceState } from "../engine/resource-state";
import { parseUrn } from "../engine/urn";
import { controlPlaneResource } from "../provider/control-plane";
import { readProgramInputs } from "../provider/program-inputs";
import { staticPodResource } from "../provider/static-pod";
import { openNodes } from "../runs/open/nodes";
import { markKnownSecrets } from "../runs/state/known-secrets";
import { unwrapProperties, wrapSecrets } from "../runs/state/property-value";
import { wireInputsOf } from "./recorded-control-plane";

/** How long a program may run when only its declaration is needed. */
export const declarationTimeoutMs = 120_000;

const controlPlaneType = "quorate:index:ControlPlane";
const types = [controlPlaneResource(openNodes), staticPodResource(openNodes)];

export class DeclaredResources {
  private readonly declared = new Map<string, ResourceState>();
  private readonly problems: string[] = [];
  private readonly stopping = new AbortController();
  private isStalled = false;

  constructor(private readonly recorded: readonly ResourceState[]) {}

  /** Aborted when the program cannot finish, but has declared every control plane. */
  get stopped(): AbortSignal {
    return this.stopping.signal;
  }

  recordedAs(urn: string): ResourceState | undefined {
    return this.recorded.find((state) => state.urn === urn && !state.delete);
  }

  /** Checks a resource's inputs as the plugin would. Ignores resources that declare no nodes. */
  add(urn: string, properties: JsonObject): void {
    const { type, name } = parseUrn(urn);
    const resourceType = types.find((candidate) => type === `quorate:index:${candidate.name}`);
    if (resourceType === undefined) return;
    let wire = markKnownSecrets(properties);
    const plain = unwrapProperties(wire);
    if (plain.unknownPaths.length === 0) {
      const recorded = this.recordedAs(urn);
      const read = readProgramInputs(
        withoutRemovedKeys(plain.value),
        recorded ? unwrapProperties(wireInputsOf(recorded)).value : {},
      );
      // At an ignored path, the CLI passes the refreshed value, such as a stopped service.
      const checked = read.kind === "valid" ? resourceType.check(resourceType.declaredInputs(read.inputs)) : read;
      if (checked.kind === "valid") wire = wrapSecrets(checked.inputs, plain);
      else this.problems.push(...checked.problems.map((problem) => `${resourceType.name} ${name}: ${problem}`));
    }
    const inputs = parseWireValue(wire) as PropertyMap;
    this.declared.set(urn, { ...emptyState, urn, type, inputs, outputs: this.recordedAs(urn)?.outputs ?? {} });
    this.stopIfDone();
  }

  /** Sets the recorded outputs of a resource, which the state has under another URN if the resource was renamed. */
  setOutputs(urn: string, outputs: PropertyMap): void {
    const state = this.declared.get(urn);
    if (state !== undefined) this.declared.set(urn, { ...state, outputs });
  }

  /** Notes a call that will get no response. The program could turn an invented result, or an error, into a wrong declaration. */
  stall(): void {
    this.isStalled = true;
    this.stopIfDone();
  }

  /** Checks whether the program has declared a control plane, and every control plane in the state. */
  hasEveryControlPlane(): boolean {
    const isMissing = ({ type, urn }: ResourceState): boolean => type === controlPlaneType && !this.declared.has(urn);
    return [...this.declared.values()].some(({ type }) => type === controlPlaneType) && !this.recorded.some(isMissing);
  }

  /** @throws RecoveryError if any inputs are invalid. */
  read(): readonly ResourceState[] {
    if (this.problems.length > 0) throw convergenceError("the stack's program failed", this.problems);
    return [...this.declared.values()];
  }

  private stopIfDone(): void {
    if (this.isStalled && this.hasEveryControlPlane()) this.stopping.abort();
  }
}
