// Finds the tests that claim to make a guard fire. Their titles end with `[guard: NAME]` or `[guard: NAME, OTHER]`.

import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { core } from "../core-list";
import { runMocha } from "../runner/run-mocha";
import { allFiles, isAlwaysRun, specOf } from "../tiers";

const root = resolve(__dirname, "../..");

export interface Claim {
  readonly guard: string;
  /** Relative to test/. */
  readonly file: string;
  readonly title: string;
}

/** Whether CI runs the claiming test on every commit. */
export function runsInCi({ file, title }: Claim): boolean {
  return isAlwaysRun(file) || core.some((entry) => entry.file === file && (entry.only?.test(title) ?? true));
}

/** Returns a pattern for the titles of the tests that claim one of these guards. */
export function claimPattern(guards: readonly string[]): string {
  return String.raw`\[guard: ([a-z0-9-]+, )*(${guards.join("|")})[,\]]`;
}

/** Loads the test files, relative to test/, without running their tests. */
export async function findClaims(among = allFiles()): Promise<readonly Claim[]> {
  const files = among.map(specOf).filter((file) => readFileSync(join(root, file), "utf8").includes("[guard: "));
  const { tests } = await runMocha({ files, options: ["--dry-run"], output: "ignore" });
  const failure = tests.find(({ state }) => state === "failed");
  if (failure !== undefined) throw new Error(`could not load the tests: ${failure.details.join("\n")}`);
  return tests.flatMap(({ file, title }) => {
    const guards = /\[guard: ([^\]]+)\]/.exec(title)?.[1]?.split(", ") ?? [];
    return guards.map((guard) => ({ guard, file, title }));
  });
}
