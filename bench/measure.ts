// How things are measured: commands as whole processes, as a user waits for them, and the sides of a comparison in turns.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageFolder } from "../src/core/package-folder";
import type { Findings } from "./figure";

/** What a benchmark is given, and where it puts what it finds. */
export interface Bench extends Findings {
  readonly runs: number;
  /** Empty, and removed afterwards. */
  readonly folder: string;
  /** Has something done when the benchmark ends, however it does. */
  defer(end: () => unknown): void;
}

export const quorate = [process.execPath, join(packageFolder, "bin/quorate.js")] as const;

export interface CommandOptions {
  readonly cwd?: string;
  /** Added to that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string;
  /** Default 0. */
  readonly exitCode?: number;
  /** Looking at its memory takes a little of the machine. */
  readonly isWeighed?: boolean;
}

/** Runs a command. `megabytes`: the most that it held at once with all its children; NaN: not weighed.
 * @throws Error unless it ends as expected. */
export async function measure([program = "", ...words]: readonly string[], options: CommandOptions = {}) {
  const begun = performance.now();
  const child = spawn(program, words, { cwd: options.cwd, env: { ...process.env, ...options.env } });
  let [stdout, stderr, megabytes] = ["", "", 0];
  child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  child.stdin.on("error", () => undefined).end(options.input);
  const weigh = () => (megabytes = Math.max(megabytes, megabytesOf(String(child.pid))));
  const timer = options.isWeighed === true ? setInterval(weigh, 200) : undefined;
  const [code] = await once(child, "close").finally(() => clearInterval(timer));
  if (code !== (options.exitCode ?? 0))
    throw new Error(
      `${[program, ...words].join(" ")} ended with ${code}:\n${stdout.slice(0, 3000)}${stderr.slice(-2000)}`,
    );
  return { seconds: (performance.now() - begun) / 1000, stdout, megabytes: megabytes || Number.NaN };
}

export async function secondsOfCommand(words: readonly string[], options?: CommandOptions): Promise<number> {
  return (await measure(words, options)).seconds;
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const begun = performance.now();
  await work();
  return (performance.now() - begun) / 1000;
}

/** The proportional set size, by which pages that processes share count once. */
function megabytesOf(pid: string): number {
  try {
    const own = Number(/^Pss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))?.[1] ?? 0) * 0.001024;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? [];
    return [...children].reduce((sum, child) => sum + megabytesOf(child), own);
  } catch {
    // It has ended meanwhile.
    return 0;
  }
}

/** Runs each side so often. The order changes from run to run, so that a machine that warms up or slows down favours none. */
export async function inTurns<Side extends string, Value>(
  runs: number,
  sides: Readonly<Record<Side, () => Promise<Value>>>,
) {
  const names = Object.keys(sides) as Side[];
  const values = Object.fromEntries(names.map((name) => [name, [] as Value[]])) as Record<Side, Value[]>;
  for (let run = 0; run < runs; run += 1)
    for (const name of run % 2 === 0 ? names : names.toReversed()) values[name].push(await sides[name]());
  return values;
}

/** Is a program there to compare with? Notes its version, or that it is not. */
export function findProgram(
  bench: Bench,
  name: string,
  [program = "", ...words]: readonly string[] = [name, "version"],
): boolean {
  const env = { ...process.env, LC_ALL: "C.UTF-8", PULUMI_SKIP_UPDATE_CHECK: "true" };
  const { status, stdout, stderr } = spawnSync(program, words, { encoding: "utf8", env });
  if (status === 0) bench.versions[name] = /\d+\.\d+[\w.]*/.exec(stdout + stderr)?.[0] ?? "without a version";
  else bench.skipped.push(`no ${name} is on PATH, so that nothing was compared with it`);
  return status === 0;
}
