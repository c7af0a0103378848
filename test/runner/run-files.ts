// Runs test files or an entry of the core, and returns a result for each file that finished.

import type { CoreEntry } from "../core-list";
import { fixedSeed } from "../matrix";
import { specOf, tierOf, tiers } from "../tiers";
import { secondsOf } from "./durations";
import { print } from "./main";
import type { FileResult } from "./result-store";
import { hasFailure, type TestResult } from "./results";
import { type MochaRun, runMocha } from "./run-mocha";

type Settings = Pick<MochaRun, "variables" | "signal" | "options">;

/** Runs files of one tier, given relative to test/. */
export async function runFiles(files: readonly string[], settings: Settings): Promise<readonly FileResult[]> {
  const { name, needs, jobs } = tiers.find((tier) => tier.name === tierOf(files[0] ?? "")) ?? tiers[0];
  // These tiers are about the operator's own machine.
  const isBare = name === "host" || name === "clis";
  const isParallel = files.length > 1;
  print("", `== ${name}: ${isParallel ? `${files.length} files` : files[0]}; needs ${needs}`);
  const options = [...(isParallel ? ["--parallel", "--jobs", String(jobs)] : []), ...(settings.options ?? [])];
  const { tests, seconds, unselected } = await runMocha({ ...settings, options, isBare, files: files.map(specOf) });
  const testsOf = (file: string) => tests.filter((test) => test.file === file);
  const finished = files.filter((file) => seconds.has(file) && testsOf(file).length > 0);
  const unfinished = files.filter((file) => !finished.includes(file));
  const isStopped = settings.signal?.aborted === true;
  // A crash or a file that cannot be loaded counts against each file that did not finish, or else against the first.
  const strays = tests.filter((test) => !files.includes(test.file));
  const blamed = unfinished.length > 0 && !isStopped ? unfinished : files.slice(0, 1);
  const results = files.map((file, index): FileResult => {
    const own = [...testsOf(file), ...(blamed.includes(file) ? strays.map((test) => ({ ...test, file })) : [])];
    if (own.length === 0 && isParallel && !isStopped)
      own.push({ file, title: "", state: "failed", details: ["no tests found"] });
    return { file, seconds: seconds.get(file) ?? 0, tests: own, unselected: index === 0 ? unselected : 0 };
  });
  // A stopped run keeps its failures, so that neither a time limit nor Ctrl-C hides one.
  return results.filter((result) => !isStopped || finished.includes(result.file) || hasFailure(result.tests));
}

/** The file may hang, or it may have had to build something first. So it does not fail, but the summary names it. */
export function stoppedAtLimit(file: string, seconds: number): FileResult {
  const reason = `stopped by the time limit after ${seconds} s; expected ${secondsOf(file)} s`;
  return { file, seconds, tests: [{ file, title: "", state: "skipped", details: [reason] }], unselected: 0 };
}

/** The core is the same on every commit. By default, its lab needs no Kubernetes build. */
export function coreSettings({ only }: CoreEntry): Required<Pick<MochaRun, "variables" | "options">> {
  return {
    options: only === undefined ? [] : ["--grep", only.source],
    variables: {
      QUORATE_TEST_SEED: fixedSeed,
      QUORATE_TEST_ALL: "1",
      QUORATE_TEST_KUBERNETES: process.env.QUORATE_TEST_KUBERNETES ?? "1.33",
    },
  };
}

/** Runs an entry of the core. If it is required, a skipped test fails. */
export async function runCoreEntry(
  entry: CoreEntry,
  isRequired: boolean,
  settings: Settings,
): Promise<readonly FileResult[]> {
  const { options, variables } = coreSettings(entry);
  const results = await runFiles([entry.file], {
    ...settings,
    options,
    variables: { ...settings.variables, ...variables },
  });
  const judge = (test: TestResult): TestResult =>
    isRequired && test.state === "skipped"
      ? { ...test, state: "failed", details: [`CI must run this core test, but it was skipped: ${test.details[0]}`] }
      : test;
  return results.map((result) => ({ ...result, core: entry.name, tests: result.tests.map(judge) }));
}
