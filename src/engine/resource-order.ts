// Orders the resources of a state. In a run with --target, an untargeted resource keeps its recorded dependencies and provider. The
// program may register these later or not at all, so the order of registration is not always a valid order for the state.

import { type ResourceState, referencesOf } from "./resource-state";

/**
 * Returns `roots` and everything in `resources` that they depend on, with dependencies first. A valid order is not changed.
 * Missing and circular dependencies are left for `checkIntegrity` to report.
 */
export function withDependenciesFirst(
  roots: readonly ResourceState[],
  resources: readonly ResourceState[] = roots,
): readonly ResourceState[] {
  // A replaced resource shares its URN with its replacement. The first of them satisfies a reference.
  const byUrn = new Map([...resources].reverse().map((state) => [state.urn, state]));
  const visited = new Set<ResourceState>();
  const ordered: ResourceState[] = [];
  const visit = (state: ResourceState | undefined): void => {
    if (state === undefined || visited.has(state)) return;
    visited.add(state);
    for (const urn of [state.parent, ...referencesOf(state)]) visit(byUrn.get(urn));
    ordered.push(state);
  };
  for (const state of roots) visit(state);
  return ordered;
}
