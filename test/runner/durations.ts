// The recorded duration of each test file, in seconds on two cores with a warm cache. `--save-durations` updates them.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TierName, tierOf } from "../tiers";
import type { FileResult } from "./result-store";

const path = join(__dirname, "../durations.json");
const recorded: Readonly<Record<string, number>> = JSON.parse(readFileSync(path, "utf8"));

const guesses: Partial<Record<TierName, number>> = { fast: 1, integration: 10 };

/** Returns the recorded duration of a file, or a guess for a new one. */
export function secondsOf(file: string): number {
  return recorded[file] ?? guesses[tierOf(file)] ?? 300;
}

/** Records the files that ran whole and passed, and drops those that no longer exist. */
export function saveDurations(results: readonly FileResult[]): void {
  const has = ({ tests }: FileResult, state: string) => tests.some((test) => test.state === state);
  const measured = results
    .filter((result) => result.core === undefined && has(result, "passed") && !has(result, "failed"))
    .map(({ file, seconds }) => [file, Math.ceil(seconds)]);
  const entries = Object.entries({ ...recorded, ...Object.fromEntries(measured) })
    .filter(([file]) => existsSync(join(__dirname, "..", file)))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(path, `${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`);
}
