// Handles the Pulumi program's resource registrations. They are planned sequentially and applied in parallel.
// A failed resource does not stop the others, but its dependents are skipped.

import { inputError, isRecoveryError } from "../core/errors";
import { withNextStep } from "../core/finding-text";
import { mapValues } from "../core/json";
import { applyStep, type StepResult } from "./apply-step";
import { cliOnlyError, isCliOnly } from "./errors";
import { message } from "./events";
import type { Goal } from "./goal";
import { type PlannedStep, planStep, ReportedError } from "./plan-step";
import { asSecret, containsUnknowns, type PropertyMap, type PropertyValue, valuesEqual } from "./property-value";
import { noDiff } from "./provider";
import { rereadWithDeclaredInputs } from "./refresh";
import { RegisteredResources } from "./registered-resources";
import { withDependenciesFirst } from "./resource-order";
import { emptyState, type ResourceState, referencesOf } from "./resource-state";
import { oldStateOf, type RunContext } from "./run-context";
import {
  isComponentOrProvider,
  isProviderType,
  packageOf,
  parseUrn,
  providerTypeOf,
  renderReference,
  stackType,
} from "./urn";

export class Registrations {
  private readonly registered: RegisteredResources;
  private readonly states = new Map<string, ResourceState>();
  private readonly failed = new Set<string>();
  /** New resources that are not created because they are not targeted. */
  private readonly skippedCreates = new Set<string>();
  private readonly defaultProviders = new Map<string, Promise<string>>();
  private readonly running = new Set<Promise<unknown>>();
  private readonly stopping = new AbortController();
  private planning: Promise<unknown> = Promise.resolve();
  private stackOutputs: PropertyMap | undefined;

  /** If `continueOnError` is false, no new step starts after a failure. */
  constructor(
    private readonly context: RunContext,
    private readonly continueOnError: boolean,
  ) {
    this.registered = new RegisteredResources(context);
  }

  /** Aborted once no new step may start. The signal's `reason` is the error that stopped the run. */
  get stopped(): AbortSignal {
    return this.stopping.signal;
  }

  /** Checks whether a resource failed or the run was stopped. */
  hasFailed(): boolean {
    return this.failed.size > 0 || this.stopped.aborted;
  }

  /** URNs of all resources that the program has registered. */
  registeredUrns(): ReadonlySet<string> {
    return this.registered.urns();
  }

  /** Prevents new steps from starting. Running steps finish. */
  stop(reason: unknown): void {
    this.stopping.abort(reason);
  }

  /** Waits for all running steps to finish. */
  async settle(): Promise<void> {
    while (this.running.size > 0) await Promise.allSettled([...this.running]);
  }

  /** Delays planning until `ready` resolves. Stops the run if it resolves to false or rejects. */
  startAfter(ready: Promise<boolean>): void {
    this.planning = ready.then(
      (isReady) => {
        if (!isReady) this.stop(inputError("the preceding refresh failed"));
      },
      (error: unknown) => this.stop(error),
    );
  }

  /** Registers a resource. Returns the result for the program once the step has been applied or previewed, or at once for the stack. */
  async register(goal: Goal) {
    const { custom, type } = goal.state;
    const provider = custom && !isProviderType(type) ? await this.resolveProvider(goal) : "";
    const work = this.registerWith(goal, provider);
    this.running.add(work);
    const forget = () => this.running.delete(work);
    work.then(forget, forget);
    if (type !== stackType) return work;
    // The SDK loads the program only after the stack itself is registered. The program's resources are still planned after it.
    return { urn: this.registered.urnOf(goal), id: "", outputs: {}, succeeded: true };
  }

  /** Records the outputs of a component. Stack outputs are deferred until the run finishes. */
  registerOutputs(urn: string, outputs: PropertyMap): void {
    if (parseUrn(urn).type === stackType) {
      this.stackOutputs = outputs;
      return;
    }
    const state = this.states.get(urn);
    if (state === undefined && (this.failed.has(urn) || this.skippedCreates.has(urn))) return;
    if (state === undefined) throw inputError(`received outputs for unregistered resource ${urn}`);
    this.recordOutputs(state, outputs);
  }

  /** Records the stack outputs. After a failure, keeps any old output that the program did not set again. */
  finishStackOutputs(hasFailed: boolean): void {
    const outputs = this.stackOutputs;
    const state = [...this.states.values()].find(({ type }) => type === stackType);
    if (outputs === undefined || state === undefined) return;
    const old = oldStateOf(this.context, state.urn);
    this.recordOutputs(state, hasFailed ? { ...(old?.outputs ?? {}), ...outputs } : outputs);
  }

  private recordOutputs(state: ResourceState, given: PropertyMap): void {
    const { additionalSecretOutputs: secret } = state;
    const old = oldStateOf(this.context, state.urn);
    const known = this.context.preview ? given : withoutUnknowns(given, old?.outputs ?? {});
    const outputs = mapValues(known, (value, name) => (secret.includes(name) ? asSecret(value) : value));
    const amended: ResourceState = { ...state, outputs };
    this.states.set(state.urn, amended);
    if (!valuesEqual(state.outputs, outputs)) this.context.snapshot.amend(state, amended);
    this.context.emit({ kind: "outputs", urn: state.urn, old, new: amended });
  }

  private async registerWith(goal: Goal, provider: string) {
    const { urn, step } = await this.plan(goal, provider);
    if (step === undefined) return { urn, id: "", outputs: {}, succeeded: false };
    const failed = this.failedDependency(step.new);
    const { state, succeeded } = failed === undefined ? await this.apply(step) : this.skip(step, failed);
    return { urn, id: state.id, outputs: goal.state.custom ? state.outputs : {}, succeeded };
  }

  private async apply(planned: PlannedStep): Promise<StepResult> {
    const result = await this.context.limit(async () => {
      this.stopped.throwIfAborted();
      try {
        return await applyStep(this.context, planned);
      } catch (error) {
        // The state is invalid or could not be written, so no further step may start.
        this.context.emit(message("error", planned.urn, error instanceof Error ? error.message : String(error)));
        this.stop(error);
        throw error;
      }
    });
    if (result.succeeded) {
      this.states.set(planned.urn, result.state);
      return result;
    }
    this.failed.add(planned.urn);
    if (!this.continueOnError) this.stop(inputError("an operation failed"));
    return result;
  }

  private skip(planned: PlannedStep, needed: string): StepResult {
    this.failed.add(planned.urn);
    this.context.emit(message("warning", planned.urn, `not started: its dependency ${parseUrn(needed).name} failed`));
    return { succeeded: false, state: { ...planned.new, id: planned.old?.id ?? "", outputs: {} } };
  }

  /**
   * Plans one registration at a time, so that providers receive checks and diffs in registration order. The result has no step if
   * the resource could not be planned.
   */
  private plan(goal: Goal, provider: string): Promise<{ readonly urn: string; readonly step?: PlannedStep }> {
    const planned = this.planning.then(async () => {
      this.stopped.throwIfAborted();
      const state = this.admit(goal, provider);
      const { urn } = state;
      // A provider needs no target. Neither does a component, unless it depends on a resource that this run does not create.
      const isImplied = isComponentOrProvider(state) && (state.custom || this.skippedDependency(state) === undefined);
      if (!isImplied && !this.context.isTarget(urn)) return { urn, ...this.planUntargeted(urn) };
      // This step will be skipped. No provider may see its inputs, which lack the outputs of the failed resource.
      if (this.failedDependency(state) !== undefined)
        return { urn, step: { op: "same", urn, old: undefined, new: state, diff: noDiff } as const };
      try {
        this.requireDependencies(state);
        this.refuseCycle(state);
        const step = await planStep(this.context, state);
        const isReadAgain = await rereadWithDeclaredInputs(this.context, step);
        return { urn, step: isReadAgain ? await planStep(this.context, state) : step };
      } catch (error) {
        this.failPlanning(state, error);
        return { urn };
      }
    });
    this.planning = planned.catch(() => undefined);
    return planned;
  }

  /** Leaves an untargeted resource unchanged. If it is new, it is not created. */
  private planUntargeted(urn: string): { readonly step?: PlannedStep } {
    const old = oldStateOf(this.context, urn);
    if (old !== undefined) return { step: { op: "same", urn, old, new: { ...old, urn }, diff: noDiff } };
    this.skippedCreates.add(urn);
    return {};
  }

  /** Refuses a resource if an untargeted dependency still depends on it in the state. No order of the state would be valid. */
  private refuseCycle(state: ResourceState): void {
    const needed = withDependenciesFirst([state], [state, ...this.context.snapshot.current().resources]);
    const dependent = needed.find((other) => referencesOf(other).has(state.urn));
    if (dependent === undefined) return;
    const { name } = parseUrn(dependent.urn);
    throw inputError(`circular dependency: ${name} is not targeted, and still depends on this resource in the state`, {
      hint: `add --target ${name}`,
    });
  }

  private failedDependency(state: ResourceState): string | undefined {
    return [...referencesOf(state), state.parent].find((urn) => this.failed.has(urn));
  }

  private skippedDependency(state: ResourceState): string | undefined {
    return [...referencesOf(state), state.parent].find((urn) => this.skippedCreates.has(urn));
  }

  private requireDependencies(state: ResourceState): void {
    const needed = this.skippedDependency(state);
    if (needed === undefined) return;
    const { name } = parseUrn(needed);
    throw inputError(`this resource depends on ${name}, which does not exist yet and is not targeted`, {
      hint: `add --target ${name}`,
    });
  }

  /** Marks a resource that could not be planned as failed. An unsupported feature stops the whole run. */
  private failPlanning(state: ResourceState, error: unknown): void {
    if (isCliOnly(error)) {
      this.stop(error);
      return;
    }
    const { urn, parent } = state;
    const old = oldStateOf(this.context, urn);
    this.failed.add(urn);
    if (!(error instanceof ReportedError)) this.report(urn, error);
    const op = old === undefined ? "create" : "update";
    const draft = { ...(old ?? state), parent };
    this.context.emit({ kind: "step-failed", step: { op, urn, old, new: draft, diff: noDiff }, durationMs: 0 });
    const isFatal = isRecoveryError(error) && error.code === "unsupported";
    if (isFatal || !this.continueOnError) this.stop(inputError("an operation failed"));
  }

  private admit(goal: Goal, provider: string): ResourceState {
    try {
      return this.registered.add(goal, provider);
    } catch (error) {
      this.report(this.registered.urnOf(goal), error);
      this.stop(error);
      throw error;
    }
  }

  private report(urn: string, error: unknown): void {
    const text = error instanceof Error ? error.message : String(error);
    this.context.emit(message("error", urn, withNextStep(text, isRecoveryError(error) ? error.hint : undefined)));
  }

  private resolveProvider({ state: { type, parent }, provider, providers, version }: Goal): Promise<string> {
    const packageName = packageOf(type);
    if (packageName === "pulumi") {
      throw cliOnlyError(`the embedded engine does not support ${type}`);
    }
    const explicit = provider || providers[packageName] || this.registered.providerOf(parent, packageName);
    if (explicit) return Promise.resolve(explicit);
    const key = `${packageName} ${version}`;
    const registering = this.defaultProviders.get(key) ?? this.registerDefaultProvider(packageName, version);
    this.defaultProviders.set(key, registering);
    return registering;
  }

  private async registerDefaultProvider(packageName: string, version: string): Promise<string> {
    const { config } = this.context;
    const inputs: Record<string, PropertyValue> = version === "" ? {} : { __internal: {}, version };
    for (const [key, value] of Object.entries(config.values)) {
      if (!key.startsWith(`${packageName}:`)) continue;
      inputs[key.slice(packageName.length + 1)] = config.secretKeys.includes(key) ? asSecret(value) : value;
    }
    const name = version === "" ? "default" : `default_${version.replace(/[.+-]/g, "_")}`;
    const state: ResourceState = { ...emptyState, type: providerTypeOf(packageName), inputs };
    const result = await this.register({ name, state, version: "", provider: "", providers: {} });
    if (!result.succeeded) throw inputError(`could not configure provider ${packageName}`);
    return renderReference(result);
  }
}

/** Replaces unknown outputs with their previous values. Outside a preview, an output is unknown only if a step failed. */
function withoutUnknowns(outputs: PropertyMap, old: PropertyMap): PropertyMap {
  const known = Object.entries(outputs).map(([name, value]) => [name, containsUnknowns(value) ? old[name] : value]);
  return Object.fromEntries(known.filter(([, value]) => value !== undefined));
}
