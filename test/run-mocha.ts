// One run of mocha over some files, with folders of its own for what is temporary and for HOME, so that two checkouts can be
// tested at the same time; and what came of it.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { RunTotals, TestFailure } from "./reporter";

const root = resolve(__dirname, "..");

/** What is to be run. */
export interface MochaRun {
  /** For the words about the run as a whole. */
  readonly name: string;
  /** As they are named on the command line in the repository's folder. */
  readonly files: readonly string[];
  /** How many of them run at the same time. */
  readonly jobs: number;
  /** Every case of every matrix. */
  readonly isWhole: boolean;
  /** May there be no test in it, since all of its cases are drawn elsewhere today? Default: no. */
  readonly mayBeEmpty?: boolean;
  /** Default: it is shown ("inherit"). */
  readonly output?: "inherit" | "ignore";
}

/** The run was ended by a signal that this program got. */
export class Stopped extends Error {}

/** How it ended. */
export interface MochaEnd {
  readonly totals: RunTotals;
  /** Failures among them that mocha has not told, since they are not those of a test. */
  readonly untold: readonly TestFailure[];
}

/** Runs the files. @throws Stopped */
export async function runMocha({
  name,
  files,
  jobs,
  isWhole,
  mayBeEmpty = false,
  output = "inherit",
}: MochaRun): Promise<MochaEnd> {
  const folder = mkdtempSync(join(tmpdir(), "qt-"));
  const [result, late] = [join(folder, "result"), join(folder, "late")];
  try {
    const words = [
      ...["--reporter", "./test/reporter.ts"],
      ...(jobs > 1 ? ["--parallel", "--jobs", String(jobs)] : []),
      ...files,
    ];
    const mocha = spawn(process.execPath, [require.resolve("mocha/bin/mocha.js"), ...words], {
      cwd: root,
      env: {
        ...environmentOf(folder, isWhole),
        QUORATE_TEST_RESULT: result,
        QUORATE_TEST_LATE: late,
      },
      stdio: ["ignore", output, output],
    });
    const end = await endOf(mocha);
    const told: RunTotals | undefined = existsSync(result) ? JSON.parse(readFileSync(result, "utf8")) : undefined;
    const lateWords: readonly string[] = existsSync(late)
      ? readFileSync(late, "utf8")
          .trimEnd()
          .split("\n")
          .map((line) => JSON.parse(line))
      : [];
    return judge({ name, mayBeEmpty }, end, told, lateWords);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Only what tests have told, a program that ended as it has to, and at least one test are a run that passed. */
function judge(
  { name, mayBeEmpty }: Required<Pick<MochaRun, "name" | "mayBeEmpty">>,
  end: string | number,
  told: RunTotals | undefined,
  lateWords: readonly string[],
): MochaEnd {
  const { passed, failed, skipped, failures } = told ?? { passed: 0, failed: 0, skipped: 0, failures: [] };
  const more = [...lateWords];
  if (told === undefined) more.push(`mocha ended with ${end} and told no result`);
  else if (end !== 0 && failed === 0) more.push(`no test has failed, but mocha ended with ${end}`);
  else if (passed + failed + skipped === 0 && !mayBeEmpty) more.push("there was no test in it");
  const untold = more.map((words): TestFailure => {
    const [first, ...rest] = words.split("\n");
    return { line: `FAILED ${name}: ${first}`, words: rest };
  });
  const totals = { passed, failed: failed + untold.length, skipped, failures: [...failures, ...untold] };
  return { totals, untold };
}

/** The environment of a run: nothing of this user's but what was built and what is on PATH. */
function environmentOf(folder: string, isWhole: boolean): NodeJS.ProcessEnv {
  const { XDG_CACHE_HOME, HOME = homedir() } = process.env;
  // A test that starts a run of its own must not add to the totals of this one.
  const { QUORATE_TEST_TOTALS: _totals, ...inherited } = process.env;
  const [temporary, home] = [join(folder, "t"), join(folder, "h")];
  for (const one of [temporary, home]) mkdirSync(one, { mode: 0o700 });
  return {
    ...inherited,
    TMPDIR: temporary,
    HOME: home,
    XDG_CACHE_HOME: XDG_CACHE_HOME ?? join(HOME, ".cache"),
    QUORATE_TEST_LEFT_OUT: join(folder, "left-out"),
    ...(isWhole ? { QUORATE_TEST_ALL: "1" } : {}),
  };
}

const stopSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** The exit code or signal of a run. One that is stopped takes what it has started along, and its folder is removed all the same. */
async function endOf(mocha: ChildProcess): Promise<number | string> {
  let stoppedBy: NodeJS.Signals | undefined;
  const stop = (signal: NodeJS.Signals) => {
    stoppedBy = signal;
    mocha.kill(signal);
  };
  for (const signal of stopSignals) process.on(signal, stop);
  const [code, signal] = await once(mocha, "close");
  for (const signal of stopSignals) process.off(signal, stop);
  if (stoppedBy !== undefined) throw new Stopped(stoppedBy);
  return code ?? signal;
}
