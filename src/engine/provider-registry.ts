// Tracks the providers of a run: which are loaded, which are configured, and which provider resources represent them in the
// state. Source: pulumi/pulumi pkg/resource/deploy/providers/registry.go.

import { invariantError } from "../core/errors";
import { type PropertyMap, valuesEqual } from "./property-value";
import type { CheckCall, ConfigureCall, DiffCall, Provider, ProviderCheckResult, ProviderDiffResult } from "./provider";
import type { ResourceState } from "./resource-state";
import { packageOf, parseReference, parseUrn, renderReference } from "./urn";

/** The provider input that is reserved for the engine. */
const internalKey = "__internal";

function withoutInternal({ [internalKey]: _own, ...inputs }: PropertyMap): PropertyMap {
  return inputs;
}

export class ProviderRegistry {
  private readonly byReference = new Map<string, Promise<Provider>>();
  private readonly unconfigured = new Map<string, Provider>();
  private readonly configured = new Map<string, Promise<Provider>>();
  private started: Promise<Provider>[] = [];

  /** `load` starts the provider of a package. */
  constructor(private readonly load: (packageName: string) => Promise<Provider>) {}

  /** Returns the provider for a provider reference. */
  find(reference: string): Promise<Provider> {
    const provider = this.byReference.get(reference);
    if (provider === undefined) throw invariantError(`provider ${reference} was not registered`);
    return provider;
  }

  /** Starts and configures a provider from its recorded state, unless it is already configured. */
  async ensure(reference: string, resources: readonly ResourceState[]): Promise<void> {
    if (reference === "" || this.byReference.has(reference)) return;
    const { urn, id } = parseReference(reference);
    const state = resources.find((candidate) => candidate.urn === urn && candidate.id === id);
    if (state === undefined) throw invariantError(`state has no provider ${reference}`);
    await this.configure(state);
  }

  /**
   * Checks a provider's configuration. This normally starts a new plugin process. The exception is quorate's own plugin: it ignores its
   * configuration, so a process that is already running is reused.
   */
  async check(call: CheckCall): Promise<ProviderCheckResult> {
    const running = await this.configured.get(call.urn);
    const provider = running?.isOurs === true ? running : await this.start(call.urn);
    const answer = await provider.checkConfig({
      ...call,
      oldInputs: withoutInternal(call.oldInputs ?? {}),
      newInputs: withoutInternal(call.newInputs),
    });
    this.unconfigured.set(call.urn, provider);
    const own = Object.entries(call.newInputs).filter(([name]) => name === "version" || name === internalKey);
    return { ...answer, inputs: { ...answer.inputs, ...Object.fromEntries(own) } };
  }

  /** Compares a provider's configuration with the recorded one. */
  async diff(call: DiffCall): Promise<ProviderDiffResult> {
    const provider = this.unconfigured.get(call.urn) ?? (await this.find(renderReference(call)));
    const newInputs = withoutInternal(call.newInputs);
    const answer = await provider.diffConfig({ ...call, oldInputs: withoutInternal(call.oldInputs), newInputs });
    if (answer.changes !== "unknown") return answer;
    return { ...answer, changes: valuesEqual(call.oldOutputs, newInputs) ? "none" : "some" };
  }

  /** Ensures that an unchanged provider is configured. */
  async keep(state: ConfigureCall): Promise<void> {
    if (!this.byReference.has(renderReference(state))) await this.configure(state);
  }

  /** Configures a new or changed provider. Reuses the process that checked the configuration, if there is one. */
  async configure({ urn, id, inputs }: ConfigureCall): Promise<void> {
    const checked = this.unconfigured.get(urn);
    this.unconfigured.delete(urn);
    const ready = (async () => {
      const provider = checked ?? (await this.start(urn));
      await provider.configure({ urn, id, inputs: withoutInternal(inputs) });
      return provider;
    })();
    this.byReference.set(renderReference({ urn, id }), ready);
    this.configured.set(urn, ready);
    await ready;
  }

  /** Offers each provider to `take`. A provider for which it returns true is no longer cancelled or closed by this registry. */
  async handOver(take: (provider: Provider) => boolean): Promise<void> {
    const isTaken = await Promise.all(this.started.map((starting) => starting.then(take, () => false)));
    this.started = this.started.filter((_, index) => !isTaken[index]);
  }

  /** Asks every provider to cancel its running calls. */
  async cancelAll(): Promise<void> {
    await this.forEachStarted((provider) => provider.cancel());
  }

  async closeAll(): Promise<void> {
    await this.forEachStarted((provider) => provider.close());
  }

  /** Runs `action` on every provider, skipping providers that failed to start. */
  private async forEachStarted(action: (provider: Provider) => Promise<void>): Promise<void> {
    await Promise.all(this.started.map((starting) => starting.then(action, () => undefined)));
  }

  private start(urn: string): Promise<Provider> {
    const starting = this.load(packageOf(parseUrn(urn).type));
    this.started.push(starting);
    return starting;
  }
}
