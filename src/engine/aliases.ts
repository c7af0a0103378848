// The resource option `aliases`: finds the earlier URNs of a resource, and moves its state to its new URN.
// Source: pulumi/pulumi pkg/resource/deploy/step_generator.go (generateAliases).

import type { Alias } from "@pulumi/pulumi/proto/alias_pb";
import { mapValues } from "../core/json";
import type { ResourceState } from "./resource-state";
import { parseReference, parseUrn, renderReference, renderUrn } from "./urn";

interface Aliased {
  readonly urn: string;
  readonly parent: string;
  readonly aliases: readonly Alias[];
  /** The result of `earlierUrns` for the parent. */
  readonly ofParent: readonly string[];
}

/** Returns the URNs that the resource may have in the state, from its own aliases and its parent's aliases. */
export function earlierUrns(
  stack: string,
  project: string,
  { urn, parent, aliases, ofParent }: Aliased,
): readonly string[] {
  const current = parseUrn(urn);
  const own = aliases.map((alias) => {
    const spec = alias.getSpec();
    if (spec === undefined) return alias.getUrn();
    const under = spec.getNoparent() ? "" : spec.getParenturn() || parent;
    const [type, name] = [spec.getType() || current.type, spec.getName() || current.name];
    return renderUrn(spec.getStack() || stack, spec.getProject() || project, under, type, name);
  });
  const inherited = ofParent.flatMap((oldParent) =>
    [urn, ...own].map(parseUrn).map(({ type, name }) => {
      // A child is usually named after its parent.
      const prefix = parseUrn(parent).name;
      const oldName = name.startsWith(prefix) ? `${parseUrn(oldParent).name}${name.slice(prefix.length)}` : name;
      return renderUrn(stack, project, oldParent, type, oldName);
    }),
  );
  return [...new Set([...own, ...inherited])].filter((earlier) => earlier !== urn);
}

/** Replaces every old URN in a state. `renames` maps old URNs to new ones. */
export function withNewUrns(state: ResourceState, renames: ReadonlyMap<string, string>): ResourceState {
  const renamed = (urn: string): string => renames.get(urn) ?? urn;
  const provider = state.provider === "" ? undefined : parseReference(state.provider);
  return {
    ...state,
    urn: renamed(state.urn),
    type: parseUrn(renamed(state.urn)).type,
    parent: renamed(state.parent),
    provider: provider === undefined ? "" : renderReference({ ...provider, urn: renamed(provider.urn) }),
    dependencies: state.dependencies.map(renamed),
    propertyDependencies: mapValues(state.propertyDependencies, (urns) => urns.map(renamed)),
  };
}
