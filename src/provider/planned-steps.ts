// Binds a saved plan (`pulumi preview --save-plan`) to the repair steps. Pulumi only compares the checked inputs with the plan, and drift
// changes none of them. So Check adds an input that names the steps, and Pulumi refuses the update if that input has changed.

import { createHash } from "node:crypto";
import { type PlannedStep, stepKey } from "../core/planned-step";
import type { PropertyChange } from "../core/property-diff";

const stepsNamed = 4;

/**
 * Returns the value of that input. It also covers the paths that differ, because a second edit of a
 * manifest adds no step. It covers no values: a digest in the state could confirm a guessed secret.
 */
export function describeSteps(steps: readonly PlannedStep[], changes: readonly PropertyChange[]): string {
  const facts = [steps.map(stepKey).sort(), changes.map(({ path }) => path).sort()];
  const digest = createHash("sha256").update(JSON.stringify(facts)).digest("hex").slice(0, 12);
  const names = steps.map(({ where, kind }) => `${where} ${kind}`).sort();
  const more = names.length > stepsNamed ? [`${names.length - stepsNamed} more`] : [];
  return `${[...names.slice(0, stepsNamed), ...more].join(", ")} (${digest})`;
}
