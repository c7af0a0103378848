// Reads the name and the values of one changed setting, whether it is a flag, a key of a file or a field of a Pod.

import type { PropertyChange } from "../../../core/property-diff";
import { parsePath } from "../../../core/property-path";

/** Returns the flag, or else the keys without the list indexes. ETCD_LOG_LEVEL is etcd's --log-level. */
export function keysOf({ flag, path }: PropertyChange): readonly string[] {
  const keys = flag === undefined ? parsePath(path).filter((part) => typeof part === "string") : [flag];
  const last = keys.at(-1) ?? "";
  if (/^ETCD_[A-Z_]+$/.test(last)) return [last.replace("ETCD", "-").replaceAll("_", "-").toLowerCase()];
  return last.startsWith("--") ? [last] : keys;
}

/** Returns a name such as --profiling or authentication.anonymous.enabled. */
export function settingName(change: PropertyChange): string {
  return keysOf(change).join(".");
}

/** Returns the live and the declared value as text, without the flag. A missing value is empty. */
export function valuesOf({ flag, observed, desired }: PropertyChange): readonly [live: string, declared: string] {
  const text = (value: PropertyChange["observed"]): string => {
    if (value === undefined) return "";
    if (typeof value === "object") return JSON.stringify(value);
    return flag === undefined ? String(value) : String(value).replace(/^--?[A-Za-z][^=]*(=|$)/, "") || "true";
  };
  return [text(observed), text(desired)];
}
