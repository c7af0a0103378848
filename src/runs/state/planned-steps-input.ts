// The input by which the plugin binds a saved Pulumi plan to its steps. It is no part of a declaration, but the state may have it.

import type { JsonObject } from "../../core/json";

export const plannedStepsInput = "plannedSteps";

export function withoutPlannedSteps({ [plannedStepsInput]: _steps, ...inputs }: JsonObject): JsonObject {
  return inputs;
}
