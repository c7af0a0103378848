// Messages for invalid input, built from zod's typed issues. They never contain the value, which may be a secret.

import type { z } from "zod";
import { didYouMean } from "./edit-distance";

/**
 * Parse options that replace zod's default messages: `schema.safeParse(value, plainMessages)`. Each message completes a sentence
 * that starts with the value's path. A message set in the schema takes precedence.
 */
export const plainMessages: z.core.ParseContext<z.core.$ZodIssue> = { error: describeIssue };

/** Returns undefined for issues that keep zod's message. */
function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case "invalid_type":
      return describeWrongType(issue.expected, issue.input);
    case "invalid_value":
      return mustBeOneOf(issue.values);
    case "unrecognized_keys":
      return `unknown ${issue.keys.length === 1 ? "key" : "keys"} ${issue.keys.map((key) => describeUnknownKey(key, issue.inst)).join(", ")}`;
    case "too_small":
      return describeLimit(issue, issue.inclusive === true ? "at least" : "more than", issue.minimum);
    case "too_big":
      return describeLimit(issue, issue.inclusive === true ? "at most" : "less than", issue.maximum);
    case "not_multiple_of":
      return `must be a multiple of ${issue.divisor}`;
    case "invalid_format":
      return describeFormat(issue);
    case "invalid_key":
      return `invalid key: ${issue.issues.map(({ message }) => message).join("; ")}`;
    case "invalid_union":
      // A discriminated union lists the values that its discriminator accepts.
      if (Array.isArray(issue.options) && issue.options.length > 0) return mustBeOneOf(issue.options);
      return "does not match any of the allowed forms";
    case "custom":
      return "is invalid";
    default:
      return undefined;
  }
}

function describeUnknownKey(key: string, schema: object | undefined): string {
  const shape = schema !== undefined && "shape" in schema ? schema.shape : undefined;
  const suggestion = didYouMean(key, Object.keys(shape ?? {}));
  return suggestion === undefined ? literal(key) : `${literal(key)} (${suggestion})`;
}

const typeNames: Readonly<Record<string, string>> = {
  string: "a string",
  number: "a number",
  int: "an integer",
  boolean: "a boolean",
  array: "a list",
  tuple: "a list",
  object: "a map",
  record: "a map",
};

function describeWrongType(expected: string, input: unknown): string {
  if (input === undefined) return "is required";
  const wanted = typeNames[expected] ?? expected;
  if (typeof input === "number" && !Number.isFinite(input)) return `must be ${wanted}, not ${input}`;
  if (typeof input === "number" && expected === "int") return `must be ${wanted}`;
  const given = typeOf(input);
  return `must be ${wanted}, not ${typeNames[given] ?? given}`;
}

function typeOf(value: unknown): string {
  if (value === null) return "null";
  return Array.isArray(value) ? "array" : typeof value;
}

function mustBeOneOf(values: readonly unknown[]): string {
  return `must be ${values.map(literal).join(" or ")}`;
}

function literal(value: unknown): string {
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

const units: Readonly<Record<string, string>> = { string: "character", array: "item", set: "item" };

function describeLimit(
  { origin, exact }: { readonly origin: string; readonly exact?: boolean | undefined },
  comparison: string,
  limit: number | bigint,
): string {
  const bound = `${exact === true ? "exactly" : comparison} ${limit}`;
  const unit = units[origin];
  if (unit === undefined) return `must be ${bound}`;
  return `must have ${bound} ${unit}${limit === 1 ? "" : "s"}`;
}

function describeFormat(issue: z.core.$ZodRawIssue<z.core.$ZodIssueInvalidStringFormat>): string {
  switch (issue.format) {
    case "starts_with":
      return `must start with ${literal(issue.prefix)}`;
    case "ends_with":
      return `must end with ${literal(issue.suffix)}`;
    case "includes":
      return `must contain ${literal(issue.includes)}`;
    case "regex":
      return `must match ${issue.pattern}`;
    default:
      return `must be a valid ${issue.format === "url" ? "URL" : issue.format}`;
  }
}
