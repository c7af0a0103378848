// The limits on input files. docs/limits.md lists the same table, and a test compares the two.

import { inputError, type RecoveryError } from "./errors";

export interface Limit {
  /** The name used in messages and docs. */
  readonly name: string;
  readonly max: number;
  readonly unit: string;
}

const mebibyte = 1024 * 1024;

export const limits = {
  fileBytes: { name: "file size", max: 8 * mebibyte, unit: "bytes" },
  manifestBytes: { name: "manifest size", max: mebibyte, unit: "bytes" },
  inventoryBytes: { name: "inventory size", max: 32 * mebibyte, unit: "bytes" },
  worldBytes: { name: "simulated world size", max: 128 * mebibyte, unit: "bytes" },
  yamlTokens: { name: "YAML length", max: 50_000, unit: "tokens" },
  manifestTokens: { name: "manifest length", max: 4000, unit: "tokens" },
  fleetTokens: { name: "fleet length", max: 250_000, unit: "tokens" },
  boshTokens: { name: "BOSH manifest length", max: 250_000, unit: "tokens" },
  inventoryTokens: { name: "inventory length", max: 2_000_000, unit: "tokens" },
  nesting: { name: "nesting", max: 200, unit: "levels" },
  stateNesting: { name: "state nesting", max: 500, unit: "levels" },
  aliases: { name: "alias count", max: 10_000, unit: "aliases" },
  aliasValues: { name: "alias expansion", max: 1_000_000, unit: "values" },
  manifestAliasValues: { name: "manifest alias expansion", max: 5000, unit: "values" },
  hosts: { name: "host count", max: 200_000, unit: "hosts" },
  hostEntries: { name: "host entry", max: 1_000_000, unit: "entries" },
  hostVariables: { name: "host variable", max: 5_000_000, unit: "variables" },
  hostPattern: { name: "host pattern", max: 255, unit: "characters" },
  simulatedSeconds: { name: "simulated time", max: 30 * 86_400, unit: "seconds" },
} as const satisfies Record<string, Limit>;

/** Returns a limit's value with its unit, such as "8 MiB". */
export function limitValue({ max, unit }: Limit): string {
  if (unit === "bytes") return `${max / mebibyte} MiB`;
  if (unit === "seconds") return `${max / 86_400} days`;
  return `${String(max).replace(/\B(?=(\d{3})+$)/g, ",")} ${unit}`;
}

/** Returns the phrase "exceeds the ... limit of ...". The caller puts the name of the file or field in front of it. */
export function exceeds(limit: Limit): string {
  return `exceeds the ${limit.name} limit of ${limitValue(limit)}`;
}

/** Returns the error for an exceeded limit. `subject` is the file, with the line or field if known. */
export function limitError(subject: string, limit: Limit): RecoveryError {
  return inputError(`${subject} ${exceeds(limit)}`, {
    hint: "check that this is the right file, then reduce its size; see docs/limits.md",
  });
}

/** Returns the weight of a string for the YAML alias expansion limit: one value, plus one more for every 32 characters. */
export function valuesInString(text: string): number {
  return 1 + Math.floor(text.length / 32);
}
