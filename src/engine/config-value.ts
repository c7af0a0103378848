// Helpers for values in the stack config file: plain data in which each secret is stored as { secure: ... }.

import { isJsonObject, parsedJson } from "../core/json";
import type { PathPart } from "../core/property-path";

export function isSealed(stored: unknown): stored is { readonly secure: string } {
  return isJsonObject(stored) && Object.keys(stored).length === 1 && typeof stored.secure === "string";
}

export function containsEncryptedValue(stored: unknown): boolean {
  return isSealed(stored) || (typeof stored === "object" && Object.values(stored ?? {}).some(containsEncryptedValue));
}

/** Parses a string that contains a JSON object or list, as the Pulumi program would. Returns any other value unchanged. */
export function structureOf(stored: unknown): unknown {
  const parsed = typeof stored === "string" ? parsedJson(stored) : undefined;
  return typeof parsed === "object" && parsed !== null ? parsed : stored;
}

/** Returns the entry of `holder` at key or index `part`. Returns undefined if it is missing, or if `holder` is not a map or a list. */
export function memberOf(holder: unknown, part: PathPart): unknown {
  if (Array.isArray(holder)) return typeof part === "number" ? holder[part] : undefined;
  return isJsonObject(holder) && !isSealed(holder) && Object.hasOwn(holder, part) ? holder[part] : undefined;
}

/** Returns the reason why the key or index `part` cannot be set in the map or list `holder`, or undefined if it can be set. */
export function findPathConflict(holder: unknown, part: PathPart): string | undefined {
  const isIndex = typeof part === "number";
  if (holder === undefined || Array.isArray(holder)) {
    const count = Array.isArray(holder) ? holder.length : 0;
    if (isIndex)
      return part <= count ? undefined : `index [${part}] is out of range: the next free index is [${count}]`;
    return Array.isArray(holder) ? `cannot use key ${JSON.stringify(part)} on a list` : undefined;
  }
  if (!isJsonObject(holder) || isSealed(holder))
    return "cannot set a nested value: the existing value is not a map or a list";
  return isIndex ? `cannot use index [${part}] on a map` : undefined;
}
