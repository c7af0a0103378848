// `npm run test:guards [NAME | PATH]...`: disables each guard in turn, in a copy of the repository, and checks that a test that claims
// the guard then fails. A path selects the guards in the files below it, or those that the tests below it claim.

import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { print, runMain, UsageError } from "../runner/main";
import type { TestResult } from "../runner/results";
import { runMocha } from "../runner/run-mocha";
import { withTimeout } from "../runner/time-limit";
import { allFiles, specOf } from "../tiers";
import { type Claim, claimPattern, findClaims } from "./claims";
import { disableGuard } from "./disable";
import { findGuards, type Guard, readGuardedFiles } from "./markers";

const root = resolve(__dirname, "../..");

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

async function main(words: readonly string[], stopped: AbortSignal): Promise<number> {
  const texts = readGuardedFiles();
  const marked = findGuards(texts);
  const names = marked.map(({ name }) => name);
  const unknown = words.find((word) => !word.includes("/") && !names.includes(word));
  if (unknown !== undefined)
    throw new UsageError(`unknown guard '${unknown}'\nusage: npm run test:guards [NAME | PATH]...`);
  const isBelow = (file: string) => words.some((word) => word.includes("/") && file.startsWith(word));
  const testFiles = allFiles().filter((file) => isBelow(specOf(file)));
  const allClaims = await findClaims(testFiles.length > 0 ? testFiles : undefined);
  const claimsOf = ({ name }: Guard) => allClaims.filter(({ guard }) => guard === name);
  const isOnlyTests = words.every((word) => word.startsWith("test/"));
  const guards = marked.filter((guard) => {
    if (words.length === 0) return true;
    return isOnlyTests
      ? testFiles.length > 0 && claimsOf(guard).length > 0
      : words.includes(guard.name) || isBelow(guard.file);
  });
  if (guards.length === 0) throw new UsageError(`no guard matches '${words.join(" ")}'`);

  const copy = { directory: mkdtempSync(join(tmpdir(), "qg-")), stopped };
  try {
    copyRepository(copy.directory);
    const intact = await runClaims(copy, guards.flatMap(claimsOf));
    let survivors = 0;
    for (const guard of guards) {
      const problem = await checkGuard(copy, { guard, text: texts.get(guard.file) ?? "" }, claimsOf(guard), intact);
      if (stopped.aborted) return 1;
      if (problem !== undefined) survivors += 1;
      const line =
        problem === undefined ? `caught    ${guard.name}` : `SURVIVED  ${guard.name} (${guard.file}): ${problem}`;
      print(line);
    }
    print(`${guards.length - survivors} caught, ${survivors} survived`);
    return survivors === 0 ? 0 : 1;
  } finally {
    rmSync(copy.directory, { recursive: true, force: true });
  }
}

runMain(main);
