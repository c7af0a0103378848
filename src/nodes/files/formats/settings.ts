// The result of parsing a configuration file.

import type { JsonObject } from "../../../core/json";

export type ParsedSettings =
  | { readonly kind: "settings"; readonly value: JsonObject }
  /** The reason never quotes the file, which may contain credentials. */
  | { readonly kind: "invalid"; readonly reason: string };

export function invalid(reason: string): ParsedSettings {
  return { kind: "invalid", reason };
}

/** The syntax is valid, but the file has only comments, a list or a single value. */
export const noSettings: ParsedSettings = invalid("it contains no settings");

/**
 * `doubts` lists syntax that only some programs or versions accept. It counts as a setting, so that such a file never equals one that
 * all of them accept.
 */
export function settings(value: JsonObject, doubts: readonly string[] = []): ParsedSettings {
  return { kind: "settings", value: doubts.length === 0 ? value : { ...value, "(syntax)": doubts } };
}
