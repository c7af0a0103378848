// `npm run test:guards`: disables each guard in turn, in a copy of the repository, and checks that a test that claims the guard then fails.

import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { reachedFrom } from "../imports";
import { recentCommits, recentlyChangedLines } from "../runner/git";
import { print, runMain, UsageError } from "../runner/main";
import { ResultStore } from "../runner/result-store";
import type { TestResult } from "../runner/results";
import { runMocha } from "../runner/run-mocha";
import { parseLimitMs, withTimeout } from "../runner/time-limit";
import { allFiles, isAlwaysRun, specOf } from "../tiers";
import { claimingPlaces, isTouched, placeOfGuard } from "./changed";
import { type Claim, claimPattern, findClaims, runsInCi } from "./claims";
import { disableGuard } from "./disable";
import { findGuards, type Guard, readGuardedFiles } from "./markers";

const root = resolve(__dirname, "../..");

const usage = `usage: npm run test:guards -- [NAME | PATH]... [OPTION...]

  PATH              the guards in the files below it, or those that the tests below it claim
  --changed         the guards whose code or test the last ${recentCommits} commits have changed, newest first
  --within MINUTES  stop after this time, and name the guards that were left out`;

function copyRepository(copy: string): void {
  const listed = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], { cwd: root });
  for (const file of [...listed.toString().split("\0").slice(0, -1), "dist"]) {
    if (existsSync(join(root, file))) cpSync(join(root, file), join(copy, file), { recursive: true });
  }
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
}

/** Without its guard, code may loop and never let mocha's own timeout fire. */
const runLimitMs = 10 * 60_000;

interface Copy {
  readonly directory: string;
  readonly stopped: AbortSignal;
}

async function runClaims(copy: Copy, claims: readonly Claim[], ...options: string[]): Promise<readonly TestResult[]> {
  if (claims.length === 0) return [];
  const { tests } = await runMocha({
    repository: copy.directory,
    signal: withTimeout(copy.stopped, runLimitMs * (1 + claims.length / 100)),
    files: [...new Set(claims.map(({ file }) => specOf(file)))],
    options: ["--grep", claimPattern(claims.map(({ guard }) => guard)), ...options],
    // A golden file that differs does not count: it would be updated along with the defect.
    variables: { QUORATE_TEST_GOLDEN: "update" },
    output: "ignore",
  });
  return tests;
}

const isClaim = (test: TestResult, claim: Claim): boolean => test.file === claim.file && test.title === claim.title;

/** Returns why a guard is not proven, or undefined if a test notices that it is disabled. */
async function checkGuard(
  copy: Copy,
  { guard, text }: { readonly guard: Guard; readonly text: string },
  claims: readonly Claim[],
  intact: readonly TestResult[],
): Promise<string | undefined> {
  if (claims.length === 0) return "no test claims it";
  for (const claim of claims) {
    const test = intact.find((one) => isClaim(one, claim)) ?? intact.find(({ state }) => state === "failed");
    if (test?.state !== "passed") return `"${claim.title}" does not pass with the guard: ${test?.details[0]}`;
  }
  writeFileSync(join(copy.directory, guard.file), disableGuard(guard, text));
  const tests = await runClaims(copy, claims, "--bail");
  writeFileSync(join(copy.directory, guard.file), text);
  const failure = tests.find(({ state }) => state === "failed");
  if (failure === undefined)
    return tests.length < claims.length ? "its tests hang without it" : "its tests pass without it";
  const isProof = claims.some((claim) => isClaim(failure, claim)) && !/syntax ?error/i.test(failure.details.join());
  return isProof ? undefined : `its tests cannot run without it: ${failure.details[0]}`;
}

/** Returns the guards that recent commits have changed, newest first. Those that need real hosts come last, because they take minutes. */
function changedGuards(texts: ReadonlyMap<string, string>, claims: readonly Claim[]): readonly Guard[] {
  const parsed = new Map<string, ReturnType<typeof claimingPlaces>>();
  const placesIn = (file: string, guard: string) =>
    parsed.getOrInsertComputed(file, () => claimingPlaces(file, readFileSync(join(root, file), "utf8")))(guard);
  const changes = recentlyChangedLines(root);
  const guards = findGuards(texts).map((guard) => {
    const files = [...new Set(claims.filter((claim) => claim.guard === guard.name).map(({ file }) => file))];
    const tests = files.flatMap((file) => [...reachedFrom(specOf(file))]).flatMap((file) => placesIn(file, guard.name));
    const places = [placeOfGuard(guard, texts.get(guard.file) ?? ""), ...tests];
    return { guard, isSlow: !files.every(isAlwaysRun), age: changes.findIndex((lines) => isTouched(places, lines)) };
  });
  return guards
    .filter(({ age }) => age >= 0)
    .sort((a, b) => Number(a.isSlow) - Number(b.isSlow) || a.age - b.age)
    .map(({ guard }) => guard);
}

async function select(texts: ReadonlyMap<string, string>, words: readonly string[], isChangedOnly: boolean) {
  if (isChangedOnly) {
    if (words.length > 0) throw new UsageError(`--changed takes no name or path\n${usage}`);
    const claims = (await findClaims()).filter(runsInCi);
    return { claims, guards: changedGuards(texts, claims) };
  }
  const marked = findGuards(texts);
  const unknown = words.find((word) => !word.includes("/") && !marked.some(({ name }) => name === word));
  if (unknown !== undefined) throw new UsageError(`unknown guard '${unknown}'\n${usage}`);
  const isBelow = (file: string) => words.some((word) => word.includes("/") && file.startsWith(word));
  const testFiles = allFiles().filter((file) => isBelow(specOf(file)));
  const claims = await findClaims(testFiles.length > 0 ? testFiles : undefined);
  const isOnlyTests = words.every((word) => word.startsWith("test/"));
  const guards = marked.filter((guard) => {
    if (words.length === 0) return true;
    return isOnlyTests
      ? testFiles.length > 0 && claims.some((claim) => claim.guard === guard.name)
      : words.includes(guard.name) || isBelow(guard.file);
  });
  if (guards.length === 0) throw new UsageError(`no guard matches '${words.join(" ")}'`);
  return { claims, guards };
}

/** The tests of a few guards share their first run. More would use up a time limit before any guard is checked. */
const guardsPerRun = 5;

/** Yields the guards that were checked before the stop, each with the reason if it is not proven. */
async function* checkGuards(
  texts: ReadonlyMap<string, string>,
  { guards, claims }: Awaited<ReturnType<typeof select>>,
  stopped: AbortSignal,
) {
  const claimsOf = ({ name }: Guard) => claims.filter(({ guard }) => guard === name);
  using directory = mkdtempDisposableSync(join(tmpdir(), "qg-"));
  const copy = { directory: directory.path, stopped };
  copyRepository(copy.directory);
  for (let start = 0; start < guards.length; start += guardsPerRun) {
    const some = guards.slice(start, start + guardsPerRun);
    const intact = await runClaims(copy, some.flatMap(claimsOf));
    for (const guard of some) {
      const problem = await checkGuard(copy, { guard, text: texts.get(guard.file) ?? "" }, claimsOf(guard), intact);
      if (stopped.aborted) return;
      yield { guard, problem };
    }
  }
}

async function main(args: readonly string[], stopped: AbortSignal): Promise<number> {
  const options = { changed: { type: "boolean" }, within: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  const limitMs = parseLimitMs(values.within);
  const signal = limitMs === undefined ? stopped : withTimeout(stopped, limitMs);
  const startMs = Date.now();
  const texts = readGuardedFiles();
  const selected = await select(texts, positionals, values.changed === true);
  print("", `== guards: ${selected.guards.length} selected`);

  const file = "guards/run.ts";
  const tests: TestResult[] = [];
  for await (const { guard, problem } of checkGuards(texts, selected, signal)) {
    const isCaught = problem === undefined;
    print(isCaught ? `caught    ${guard.name}` : `SURVIVED  ${guard.name} (${guard.file}): ${problem}`);
    tests.push({ file, title: guard.name, state: isCaught ? "passed" : "failed", details: isCaught ? [] : [problem] });
  }
  const leftOut = selected.guards.slice(tests.length).map(({ name }) => name);
  const survivors = tests.filter(({ state }) => state === "failed").length;
  if (leftOut.length > 0) print(`left out; to check them, run: npm run test:guards ${leftOut.join(" ")}`);
  print(`${tests.length - survivors} caught, ${survivors} survived, ${leftOut.length} left out`);

  const kept = process.env.QUORATE_TEST_RESULTS;
  if (kept !== undefined) {
    tests.push(...leftOut.map((title) => ({ file, title, state: "skipped" as const, details: ["no time was left"] })));
    const seconds = (Date.now() - startMs) / 1000;
    new ResultStore(kept).save({ file, core: "the guards, each disabled in turn", seconds, tests, unselected: 0 });
  }
  return survivors === 0 ? 0 : 1;
}

runMain(main);
