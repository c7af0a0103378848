// One resource as it is recorded in state, and questions about it.

import type { PropertyMap } from "./property-value";
import type { DiffCall } from "./provider";
import { parseReference } from "./urn";

/** Deadlines in seconds; undefined or 0 means the provider's own. */
export interface Timeouts {
  readonly create?: number;
  readonly update?: number;
  readonly delete?: number;
}

/**
 * A resource of which nothing is known. Its fields have the names of the state file and the order in which the Pulumi CLI writes them;
 * of unknown type is what this engine only writes back.
 */
export const emptyState = {
  urn: "",
  /** True when a provider manages it, false for a component. */
  custom: true,
  /** True when a replacement exists already and this one has still to be deleted. */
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
  /** True when the resource wants to be read before every update and preview. */
  refreshBeforeUpdate: false,
  /**
   * What was last declared, where the inputs are those of the live resource and differ from it. The Pulumi CLI has no such field: it is
   * gone once that has written the state, and then the inputs count.
   */
  declaredInputs: undefined as PropertyMap | undefined,
  /** Fields of the state file that this engine does not know, written back unchanged. */
  rest: {} as Readonly<Record<string, unknown>>,
};

export type ResourceState = Readonly<typeof emptyState>;

/** What a resource is measured by when it is read. */
export function declaredOf({ declaredInputs, inputs }: Pick<ResourceState, "declaredInputs" | "inputs">): PropertyMap {
  return declaredInputs ?? inputs;
}

/** An operation that had begun when the state was written. */
export interface PendingOperation {
  readonly resource: ResourceState;
  readonly type: "creating" | "updating" | "deleting" | "reading" | "importing";
}

/** What a provider is told of a recorded resource and of what is wanted in its place. */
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
 * What each resource depends on directly, in a list where dependencies come first. A dependency on a component counts
 * as one on all its children that come before the dependent. Source: pkg/resource/graph/dependency_graph.go.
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
