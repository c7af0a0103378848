// Detects the placeholder text that a program gets when it converts a Pulumi Output or a promise to a string.

import { isJsonList, isJsonObject } from "./json";
import { childPath } from "./property-diff";

/** Matches `[toString]` and `[toJSON]` in Node.js, and their counterparts in other SDKs, such as `__str__` in Python. */
const placeholder = /Calling \S+ on an \[?Output[<[]T|\[object Promise\]/i;

const problem =
  "contains an Output or a promise that was converted to a string; build the string with pulumi.interpolate or apply";

/** Returns one message for each string or key that contains the placeholder. A message has the path, but never the value. */
export function findUnresolvedText(value: unknown, path = ""): readonly string[] {
  if (typeof value === "string") return placeholder.test(value) ? [`${path}: ${problem}`] : [];
  if (isJsonList(value)) return value.flatMap((inner, index) => findUnresolvedText(inner, `${path}[${index}]`));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    placeholder.test(key) ? [`${path || "inputs"}: a key ${problem}`] : findUnresolvedText(inner, childPath(path, key)),
  );
}
