// Validates the inputs in an engine's request.

import type { CheckedInputs } from "../core/check-inputs";
import { inputError } from "../core/errors";
import type { JsonObject } from "../core/json";
import type { PlainProperties } from "../runs/state/property-value";
import { hasOnlyRefreshedValues } from "./ignore-changes";
import { readProgramInputs } from "./program-inputs";
import type { ResourceType } from "./resource";
import { withDefaults } from "./schema-defaults";

/** Unknown values cannot be checked. The update checks again, when every value is known. */
export function checkKnown(type: ResourceType, news: PlainProperties, refreshed: JsonObject): CheckedInputs {
  const read = readProgramInputs(news.value, refreshed);
  if (read.kind === "invalid") return read;
  if (news.unknownPaths.length === 0) {
    const checked = type.check(read.inputs);
    if (checked.kind === "valid" || !hasOnlyRefreshedValues(type, read.inputs, refreshed)) return checked;
  }
  return { kind: "valid", inputs: withDefaults(type.schema, read.inputs) as JsonObject };
}

/**
 * Validates the inputs of a `get` or an import. The inputs are required, because the ID is only a name and cannot locate the resource.
 * @throws RecoveryError `input` if the inputs are invalid.
 */
export function declarationOf(type: ResourceType, inputs: JsonObject): JsonObject {
  const read = readProgramInputs(inputs, {});
  const checked = read.kind === "valid" ? type.check(read.inputs) : read;
  if (checked.kind === "valid") return checked.inputs;
  throw inputError(`cannot read a ${type.name} by its ID alone: its declaration is needed to locate it`, {
    problems: checked.problems,
    hint: `pass the resource's arguments to ${type.name}.get; existing infrastructure needs no import, because up adopts it`,
  });
}
