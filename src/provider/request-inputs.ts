// Reads and validates the properties in an engine's request, and marks the secrets in the response.

import type { Struct } from "google-protobuf/google/protobuf/struct_pb";
import type { CheckedInputs } from "../core/check-inputs";
import { withoutRemovedKeys } from "../core/consent/removed";
import { inputError } from "../core/errors";
import type { JsonObject } from "../core/json";
import { printable } from "../core/printable";
import { markKnownSecrets } from "../runs/state/known-secrets";
import type { LiveSecrets } from "../runs/state/live-secrets";
import { withoutPlannedSteps } from "../runs/state/planned-steps-input";
import { maskSecrets, type PlainProperties, unwrapProperties, wrapSecrets } from "../runs/state/property-value";
import { objectOf } from "../wire/struct";
import { hasOnlyRefreshedValues } from "./ignore-changes";
import { withoutProblems } from "./problems";
import { readProgramInputs } from "./program-inputs";
import type { ResourceState, ResourceType } from "./resource";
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

export function propertiesOf(struct: Struct | undefined): JsonObject {
  return markKnownSecrets(struct === undefined ? {} : objectOf(struct));
}

export function plainOf(struct: Struct | undefined): PlainProperties {
  return withCurrentKeys(unwrapProperties(withoutPlannedSteps(propertiesOf(struct))));
}

/** Returns the outputs in the state, without the result of an earlier read. */
export function recordedOf(struct: Struct | undefined): PlainProperties {
  return withCurrentKeys(unwrapProperties(withoutProblems(propertiesOf(struct))));
}

function withCurrentKeys(plain: PlainProperties): PlainProperties {
  return { ...plain, value: withoutRemovedKeys(plain.value) };
}

export function withSecrets(state: ResourceState, known: PlainProperties, live: LiveSecrets): ResourceState {
  return {
    ...state,
    inputs: wrapSecrets(state.inputs, known),
    outputs: wrapSecrets(state.outputs, known),
    // Mask the reasons too, because the engine stores them in its state. A reason may quote a container's last log lines, and these
    // may include secrets from its command line.
    reasons: state.reasons.map((reason) => printable(live.mask(maskSecrets(reason, known)))),
  };
}
