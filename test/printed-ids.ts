// Takes the risk IDs from a refusal, as an operator copies them.

import { expect } from "chai";
import { riskTable } from "../src/core/consent/table";

/** Returns each ID once. `kind` is a pattern for the kinds of risk. */
export function idsIn(output: string, kind = `(?:${Object.keys(riskTable).join("|")})`): string[] {
  return [...new Set(output.match(new RegExp(`\\b${kind}-[0-9a-f]{10}\\b`, "g")))];
}

/** Like `idsIn`, but fails if there is none. */
export function printedIds(output: string, kind?: string): string[] {
  const ids = idsIn(output, kind);
  return ids.length > 0 ? ids : expect.fail(`no risk ID in:\n${output}`);
}

/** Returns `--accept ID` for each printed ID, as words. */
export function acceptWords(output: string, kind?: string): string[] {
  return printedIds(output, kind).flatMap((id) => ["--accept", id]);
}

/** Returns the same as a part of a command line. */
export function acceptFlags(output: string, kind?: string): string {
  return acceptWords(output, kind).join(" ");
}

/** Runs a command again with each ID of these kinds that it prints, until it succeeds or prints no new one. Returns the last result. */
export async function runAccepting<Result extends { readonly exitCode: number | null; readonly output: string }>(
  kinds: readonly string[],
  run: (...accept: string[]) => Promise<Result>,
  given: readonly string[] = [],
): Promise<Result> {
  const result = await run(...given.flatMap((id) => ["--accept", id]));
  const added = idsIn(result.output, `(?:${kinds.join("|")})`).filter((id) => !given.includes(id));
  return result.exitCode === 0 || added.length === 0 ? result : runAccepting(kinds, run, [...given, ...added]);
}
