// Validates inputs against a schema. Errors include the property path, but never the value.

import type { z } from "zod";
import type { JsonObject } from "./json";
import { plainMessages } from "./mistake";
import { renderPath } from "./property-diff";
import { findUnresolvedText } from "./unresolved-text";

/** The validated inputs, or one message for each problem, including its path. */
export type CheckedInputs =
  | { readonly kind: "valid"; readonly inputs: JsonObject }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

/** Validates inputs against a schema and applies the schema's defaults. */
export function checkInputs(schema: z.ZodType, inputs: JsonObject): CheckedInputs {
  const parsed = schema.safeParse(inputs, plainMessages);
  if (parsed.success) return { kind: "valid", inputs: parsed.data as JsonObject };
  return { kind: "invalid", problems: parsed.error.issues.map(renderIssue) };
}

/**
 * Rejects a program's inputs if it converted an Output to a string. The schemas do not check this: a state or a node that already
 * contains such text must stay readable, so that `up` can repair it.
 */
export function rejectUnresolvedText(inputs: JsonObject): CheckedInputs | undefined {
  const problems = findUnresolvedText(inputs);
  return problems.length === 0 ? undefined : { kind: "invalid", problems };
}

/** Formats a validation error as `path: message`. */
export function renderIssue(issue: z.core.$ZodIssue): string {
  const path = renderPath(issue.path);
  return path === "" ? issue.message : `${path}: ${issue.message}`;
}
