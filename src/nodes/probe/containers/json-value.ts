// Parses JSON from external tools. Integers above 2^53 (nanoseconds, IDs) become strings so that no digits are lost.

import { parse } from "lossless-json";
import { isJsonList, type JsonObject, type JsonValue, objectsAt } from "../../../core/json";

/** Parses JSON, skipping any text before the first brace or bracket, such as a tool's warnings. @throws Error for invalid JSON. */
export function readJson(text: string): JsonValue {
  const start = text.search(/[[{]/);
  if (start < 0) throw new Error("the output is not JSON");
  return parse(text.slice(start), undefined, { parseNumber: readNumber, onDuplicateKey: lastWins }) as JsonValue;
}

/** Returns the objects that an `inspect` command printed. */
export function inspectedObjects(text: string): readonly JsonObject[] {
  try {
    const value: JsonValue = readJson(text);
    return objectsAt({ list: isJsonList(value) ? value : [value] }, "list");
  } catch {
    // If the details cannot be parsed, the containers keep the fields from the list.
    return [];
  }
}

/**
 * Converts nanoseconds since 1970 (a number or a string of digits) or an RFC 3339 time to seconds. Returns undefined for an unset
 * time, which the tools write as 0, year 1 or 1970.
 */
export function secondsOf(value: JsonValue | undefined): number | undefined {
  if (typeof value === "number" || (typeof value === "string" && /^\d{1,19}$/.test(value))) {
    const micros = BigInt(value) / 1000n;
    return micros > 0n ? Number(micros) / 1e6 : undefined;
  }
  const ms = typeof value === "string" ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) || ms <= 0 ? undefined : ms / 1000;
}

function readNumber(digits: string): number | string {
  const number = Number(digits);
  return /^-?\d+$/.test(digits) && !Number.isSafeInteger(number) ? digits : number;
}

function lastWins({ newValue }: { readonly newValue: unknown }): unknown {
  return newValue;
}
