// The recorded state of one resource, and helpers for its dependencies.

import type { PropertyMap } from "./property-value";
import type { DiffCall } from "./provider";
import { parseReference } from "./urn";

/** Timeouts in seconds. Undefined or 0 selects the provider's default. */
export interface Timeouts {
  readonly create?: number;
  readonly update?: number;
  readonly delete?: number;
}

/**
 * The default resource state. Field names and order match the state file as the Pulumi CLI writes it. This engine does not use the
 * fields of type `unknown`, and writes them back unchanged.
 */
export const emptyState = {
  urn: "",
  /** True if a provider manages the resource, false for a component. */
  custom: true,
  /** True if the resource has been replaced and is pending deletion. */
  delete: false,
  /** Empty for a component. */
  id: "",
  type: "",
  inputs: {} as PropertyMap,
  outputs: {} as PropertyMap,
  /** Empty for the stack and for providers. */
  parent: "",
  protect: false,
  dependencies: [] as readonly string[],
  /** Why the resource is not healthy, one sentence each. */
  initErrors: [] as readonly string[],
  /** URN and id of the provider; empty for a component. */
  provider: "",
  propertyDependencies: {} as Readonly<Record<string, readonly string[]>>,
  additionalSecretOutputs: [] as readonly string[],
  aliases: undefined as unknown,
  customTimeouts: undefined as Timeouts | undefined,
  importID: undefined as unknown,
  retainOnDelete: false,
  created: undefined as string | undefined,
  modified: undefined as string | undefined,
  sourcePosition: "",
  stackTrace: [] as readonly unknown[],
  ignoreChanges: [] as readonly string[],
  hideDiff: undefined as unknown,
  replaceOnChanges: [] as readonly string[],
  /** True if the resource must be read before every update and preview. */
  refreshBeforeUpdate: false,
  /**
   * The inputs that the program last declared. Set only if a refresh has replaced `inputs` with different, live values. The Pulumi
   * CLI does not know this field and drops it when it writes the state. If the field is missing, `inputs` is used instead.
   */
  declaredInputs: undefined as PropertyMap | undefined,
  /** Fields of the state file that this engine does not know, written back unchanged. */
  rest: {} as Readonly<Record<string, unknown>>,
};

export type ResourceState = Readonly<typeof emptyState>;

/** Returns the declared inputs. When the provider reads the live resource, it compares the resource with these inputs. */
export function declaredOf({ declaredInputs, inputs }: Pick<ResourceState, "declaredInputs" | "inputs">): PropertyMap {
  return declaredInputs ?? inputs;
}

/** An operation that was in progress when the state was written. */
export interface PendingOperation {
  readonly resource: ResourceState;
  readonly type: "creating" | "updating" | "deleting" | "reading" | "importing";
}

/** Builds the provider's diff request from the recorded state and the desired state. */
export function diffCallOf(old: ResourceState, { urn, inputs, ignoreChanges }: ResourceState): DiffCall {
  return { urn, id: old.id, oldInputs: old.inputs, oldOutputs: old.outputs, newInputs: inputs, ignoreChanges };
}

/** URNs of everything the resource refers to except its parent. */
export function referencesOf(state: ResourceState): ReadonlySet<string> {
  const urns = new Set<string>(state.dependencies);
  for (const list of Object.values(state.propertyDependencies)) for (const urn of list) urns.add(urn);
  if (state.provider !== "") urns.add(parseReference(state.provider).urn);
  return urns;
}

/**
 * Returns the direct dependencies of each resource. `resources` must list dependencies first. A resource that depends on a component
 * also depends on the component's descendants, if they come before it in the list. Source: pkg/resource/graph/dependency_graph.go.
 */
export function dependenciesAmong(
  resources: readonly ResourceState[],
): ReadonlyMap<ResourceState, ReadonlySet<ResourceState>> {
  const result = new Map<ResourceState, ReadonlySet<ResourceState>>();
  resources.forEach((state, index) => {
    const before = resources.slice(0, index);
    const references = referencesOf(state);
    const found = new Set<ResourceState>();
    for (const candidate of before) {
      if (candidate.urn === state.parent) found.add(candidate);
      if (!references.has(candidate.urn)) continue;
      found.add(candidate);
      if (!candidate.custom) for (const child of descendantsOf(candidate, before)) found.add(child);
    }
    result.set(state, found);
  });
  return result;
}

function descendantsOf(component: ResourceState, resources: readonly ResourceState[]): readonly ResourceState[] {
  const family = new Set([component.urn]);
  return resources.filter((state) => {
    if (!family.has(state.parent)) return false;
    family.add(state.urn);
    return true;
  });
}

/** Checks whether one of Quorate's resources has lost `refreshBeforeUpdate`. An older Pulumi CLI drops it whenever it writes the state. */
export function lacksRefreshMark(state: ResourceState): boolean {
  return state.custom && state.type.startsWith("quorate:index:") && !state.refreshBeforeUpdate && !state.delete;
}
