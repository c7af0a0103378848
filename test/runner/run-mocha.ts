// Runs mocha on a list of files. Each run has its own TMPDIR and HOME, so that two checkouts can be tested at the same time.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { readEvents, type TestEvent } from "./events";
import { hasFailure, type TestResult } from "./results";

/** The user's cache. The tests share it, although they have a private HOME. */
export const cacheHome = process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache");

export interface MochaRun {
  /** Paths relative to the repository. */
  readonly files: readonly string[];
  /** Default: this checkout. */
  readonly repository?: string;
  /** Further options for mocha. */
  readonly options?: readonly string[];
  /** Further environment variables. */
  readonly variables?: NodeJS.ProcessEnv;
  /** Default: "inherit". */
  readonly output?: "inherit" | "ignore";
  /** Starts Node.js processes as a user does, without the shortcuts of `quickStart`. Default: false. */
  readonly isBare?: boolean;
  /** Stops the run. */
  readonly signal?: AbortSignal;
}

export interface MochaEnd {
  /** Includes failures outside any test. */
  readonly tests: readonly TestResult[];
  /** The duration of each file that ran to its end, by its path relative to test/. */
  readonly seconds: ReadonlyMap<string, number>;
  /** The number of matrix cases that the seed did not select. */
  readonly unselected: number;
}

export async function runMocha(run: MochaRun): Promise<MochaEnd> {
  const { files, repository = resolve(__dirname, "../.."), options = [], output = "inherit" } = run;
  const folder = mkdtempSync(join(tmpdir(), "qt-"));
  try {
    const own = { TMPDIR: join(folder, "t"), HOME: join(folder, "h"), QUORATE_TEST_EVENTS: join(folder, "events") };
    for (const one of [own.TMPDIR, own.HOME]) mkdirSync(one, { mode: 0o700 });
    const words = [
      // Planning creates many short-lived objects. mocha passes this on to its workers.
      ...(run.isBare ? [] : ["--max-semi-space-size=32"]),
      require.resolve("mocha/bin/mocha.js"),
      "--reporter",
      "./test/runner/reporter.ts",
      ...options,
      ...files,
    ];
    const mocha = spawn(process.execPath, words, {
      cwd: repository,
      // A test that starts a run of its own must not add to the results of this one.
      env: {
        ...process.env,
        QUORATE_TEST_RESULTS: undefined,
        MOCHA_OPTIONS: undefined,
        XDG_CACHE_HOME: cacheHome,
        // cargo builds uutils and sudo-rs, and would not find its toolchain in the private HOME.
        RUSTUP_HOME: process.env.RUSTUP_HOME ?? join(homedir(), ".rustup"),
        ...(run.isBare ? {} : quickStart(folder)),
        ...run.variables,
        ...own,
      },
      stdio: ["ignore", output, output],
      detached: run.signal !== undefined,
    });
    const exit = await endOf(mocha, run.signal);
    return judge(readEvents(own.QUORATE_TEST_EVENTS), run.signal?.aborted ? undefined : exit);
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Returns the variables that save time in each Node.js process. */
function quickStart(folder: string): NodeJS.ProcessEnv {
  const { NODE_OPTIONS = "", NODE_EXTRA_CA_CERTS, npm_config_cafile = NODE_EXTRA_CA_CERTS } = process.env;
  return {
    NODE_OPTIONS: `${NODE_OPTIONS} --require ${JSON.stringify(join(__dirname, "shared-keys.js"))}`,
    QUORATE_TEST_KEYS: folder,
    // Node.js would parse this machine's CA bundle at every start, and only npm needs it.
    NODE_EXTRA_CA_CERTS: undefined,
    npm_config_cafile,
  };
}

/** Unless it was stopped, a run passes only if mocha reports its end, exits with 0 and finds a test or an unselected case. */
function judge(events: readonly TestEvent[], exit: string | number | undefined): MochaEnd {
  const skips = events.filter((event) => event.kind === "skip");
  const withReason = (test: TestResult): TestResult => {
    const skip = skips.findLast(({ file, title }) => file === test.file && test.title.startsWith(title));
    return test.state === "skipped" ? { ...test, details: [skip?.reason ?? "no reason given"] } : test;
  };
  const tests = events.filter((event) => event.kind === "test").map(({ test }) => withReason(test));
  const seconds = new Map(events.filter((event) => event.kind === "duration").map((one) => [one.file, one.seconds]));
  const matrices = new Map(events.filter((event) => event.kind === "unselected").map((one) => [one.matrix, one.cases]));
  const unselected = [...matrices.values()].reduce((sum, cases) => sum + cases, 0);
  const fail = (problem: string) => tests.push({ file: "", title: "", state: "failed", details: [problem] });
  if (exit === undefined) return { tests, seconds, unselected };
  if (!events.some(({ kind }) => kind === "end")) fail(`mocha exited with ${exit} and reported no result`);
  else if (exit !== 0 && !hasFailure(tests)) fail(`no test failed, but mocha exited with ${exit}`);
  else if (tests.length + unselected === 0) fail("no tests found");
  return { tests, seconds, unselected };
}

/** Returns mocha's exit code or signal. Stopping kills its process group, so that no test goes on and fails because of the stop. */
async function endOf(mocha: ChildProcess, signal: AbortSignal | undefined): Promise<number | string> {
  const stop = () => {
    if (mocha.pid !== undefined && mocha.exitCode === null && mocha.signalCode === null)
      process.kill(-mocha.pid, "SIGKILL");
  };
  if (signal?.aborted) stop();
  signal?.addEventListener("abort", stop);
  const [code, killedBy] = await once(mocha, "close");
  signal?.removeEventListener("abort", stop);
  return code ?? killedBy;
}
