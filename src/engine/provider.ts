// The interface between the engine and a provider, which is a plugin process (plugin/provider.ts) or built in
// (command-provider.ts). Field names follow the engine's terms rather than the protocol's.

import type { PropertyMap } from "./property-value";

/** A request to validate a resource's inputs and fill in defaults. */
export interface CheckCall {
  readonly urn: string;
  /** Inputs in state; undefined for a new resource. */
  readonly oldInputs: PropertyMap | undefined;
  readonly newInputs: PropertyMap;
  /** 32 random bytes that the provider may use to generate names. */
  readonly randomSeed: Uint8Array;
}

/** One validation error in the inputs. */
export interface CheckFailure {
  /** Empty if `reason` already names the property. */
  readonly property: string;
  readonly reason: string;
}

export interface ProviderCheckResult {
  readonly inputs: PropertyMap;
  readonly failures: readonly CheckFailure[];
}

/** A request to compare the recorded state with the desired state. */
export interface DiffCall {
  readonly urn: string;
  readonly id: string;
  readonly oldInputs: PropertyMap;
  readonly oldOutputs: PropertyMap;
  readonly newInputs: PropertyMap;
  readonly ignoreChanges: readonly string[];
}

/** What happens to one property. */
export type DiffKind = "add" | "add-replace" | "delete" | "delete-replace" | "update" | "update-replace";

/** One line of a detailed diff. */
export interface PropertyDiff {
  readonly kind: DiffKind;
  /** True when the difference is between inputs, false between an output and an input. */
  readonly inputDiff: boolean;
}

export interface ProviderDiffResult {
  readonly changes: "none" | "some" | "unknown";
  readonly changedKeys: readonly string[];
  readonly replaceKeys: readonly string[];
  readonly deleteBeforeReplace: boolean;
  /** By property path; undefined when the provider gave none. */
  readonly detailedDiff: ReadonlyMap<string, PropertyDiff> | undefined;
}

/** A request to create a resource. */
export interface CreateCall {
  readonly urn: string;
  readonly inputs: PropertyMap;
  readonly timeoutSeconds: number;
  readonly preview: boolean;
}

/** A request to read a resource's live state. */
export interface ReadCall {
  readonly urn: string;
  readonly id: string;
  readonly inputs: PropertyMap;
  readonly outputs: PropertyMap;
}

/** A request to update a resource. */
export interface UpdateCall extends DiffCall {
  readonly timeoutSeconds: number;
  readonly preview: boolean;
}

/** A request to delete a resource. */
export interface DeleteCall extends ReadCall {
  readonly timeoutSeconds: number;
}

/** The result of create, read and update. */
export interface ProviderOutcome {
  /** Empty if a read finds that the resource no longer exists, and for a create during a preview. */
  readonly id: string;
  readonly outputs: PropertyMap;
  /** The live inputs, returned by read. If undefined, the recorded inputs are kept. */
  readonly inputs?: PropertyMap | undefined;
  readonly refreshBeforeUpdate?: boolean;
  /** Why the resource is unhealthy or the change is incomplete. Undefined on success. */
  readonly unhealthy?: readonly string[] | undefined;
}

export type ConfigureCall = Omit<ReadCall, "outputs">;

/** Manages resources. A failed call throws an Error with a user-facing message. */
export interface Provider {
  /** True for quorate's own plugin. Any other plugin must be started and called exactly as the Pulumi CLI would do it. */
  readonly isOurs?: boolean;
  /** Prepares the plugin for another run with this environment. Returns false if it has exited or is too old to support this. */
  startNextRun?(env: NodeJS.ProcessEnv): Promise<boolean>;
  checkConfig(call: CheckCall): Promise<ProviderCheckResult>;
  diffConfig(call: DiffCall): Promise<ProviderDiffResult>;
  configure(call: ConfigureCall): Promise<void>;
  check(call: CheckCall): Promise<ProviderCheckResult>;
  diff(call: DiffCall): Promise<ProviderDiffResult>;
  create(call: CreateCall): Promise<ProviderOutcome>;
  read(call: ReadCall): Promise<ProviderOutcome>;
  update(call: UpdateCall): Promise<ProviderOutcome>;
  delete(call: DeleteCall): Promise<void>;
  /** Asks running calls to finish early. */
  cancel(): Promise<void>;
  /** Shuts the provider down. No calls are allowed afterwards. */
  close(): Promise<void>;
}

/** The diff result for an unchanged resource. */
export const noDiff: ProviderDiffResult = {
  changes: "none",
  changedKeys: [],
  replaceKeys: [],
  deleteBeforeReplace: false,
  detailedDiff: undefined,
};
