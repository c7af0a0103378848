// What the availability rules share: their result, and the lookup of a component's instances.

import type { FoundationObservation, FoundationRule } from "../../foundation";
import { type Component, componentsNamed } from "../../foundation-components";

/** The result of checking one rule, before the declaration's `mandatory` list is applied. */
export interface RuleResult {
  readonly rule: FoundationRule;
  readonly message: string;
  readonly advice: string;
  readonly isNotice?: boolean;
  /** The rule could not be checked: it has neither passed nor failed. */
  readonly isUnchecked?: boolean;
  /** Other rules that could not be checked for the same reason. */
  readonly alsoAffects?: readonly FoundationRule[];
}

export function unchecked(rule: FoundationRule, reason: string, advice: string): RuleResult {
  return { rule, message: `not checked, because ${reason}`, advice, isUnchecked: true };
}

/** Returns the zone of each instance of a component, and the names of their groups as text. */
export function placementOf({ instances, layout }: FoundationObservation, component: Component) {
  const groups = [...new Set(instances.map(({ group }) => group))].filter((group) => {
    const components = layout?.groups.find(({ name }) => name === group)?.components;
    return (components ?? componentsNamed("groups", [group])).includes(component);
  });
  const zones = instances.filter(({ group }) => groups.includes(group)).map(({ zone }) => zone ?? "unknown");
  return { zones, groups: groups.join(", ") };
}
