// Measurement helpers. Commands are timed from process start to exit. The sides of a comparison (quorate and its baselines) take turns.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageRoot } from "../src/core/package-root";
import type { BenchResult } from "./figure";

/** The context of a benchmark, which also collects its results. */
export interface Bench extends BenchResult {
  readonly runs: number;
  /** Whether to add CPU profiles. */
  readonly profiles: boolean;
  /** An empty temporary directory, removed after the benchmark. */
  readonly directory: string;
  /** Registers a cleanup that runs after the benchmark, even if it fails. */
  defer(cleanup: () => unknown): void;
}

export const quorate = [process.execPath, join(packageRoot, "bin/quorate.js")] as const;

export interface CommandOptions {
  readonly cwd?: string;
  /** Added to the environment of this process. */
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string;
  /** The expected exit code. Default 0. */
  readonly exitCode?: number;
  /** Whether to sample memory use, which costs a little CPU. */
  readonly samplesMemory?: boolean;
}

/**
 * Runs a command. `megabytes` is the peak memory of the process and its children, or NaN if memory was not sampled.
 * @throws Error if the command exits with an unexpected code.
 */
export async function measure([program = "", ...argv]: readonly string[], options: CommandOptions = {}) {
  const startedMs = performance.now();
  const child = spawn(program, argv, { cwd: options.cwd, env: { ...process.env, ...options.env } });
  let [stdout, stderr, megabytes] = ["", "", 0];
  child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  child.stdin.on("error", () => undefined).end(options.input);
  let ticks = 0;
  const sampleMemory = () => {
    // A sample costs a few percent of a core, which the baseline does not pay. So after five seconds, take one a second.
    ticks += 1;
    if (ticks <= 25 || ticks % 5 === 0) megabytes = Math.max(megabytes, sumOverProcesses(String(child.pid), pssOf));
  };
  const timer = options.samplesMemory === true ? setInterval(sampleMemory, 200) : undefined;
  const [code] = await once(child, "close").finally(() => clearInterval(timer));
  if (code !== (options.exitCode ?? 0))
    throw new Error(
      `${[program, ...argv].join(" ")} exited with code ${code}:\n${stdout.slice(-6000)}${stderr.slice(-2000)}`,
    );
  return { seconds: (performance.now() - startedMs) / 1000, stdout, megabytes: megabytes || Number.NaN };
}

export async function secondsOfCommand(argv: readonly string[], options?: CommandOptions): Promise<number> {
  return (await measure(argv, options)).seconds;
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1000;
}

/** Returns the proportional set size (PSS) of a process in MB. PSS counts shared pages once. */
function pssOf(pid: string): number {
  return Number(/^Pss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))?.[1] ?? 0) * 0.001024;
}

/** Adds up a measure of a process and its descendants. */
export function sumOverProcesses(pid: string, measureOne: (pid: string) => number): number {
  try {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? [];
    return [...children].reduce((sum, child) => sum + sumOverProcesses(child, measureOne), measureOne(pid));
  } catch {
    // The process has already exited.
    return 0;
  }
}

/** Runs each side `runs` times. The order is reversed in every other round, so that changes in machine speed affect all sides equally. */
export async function alternate<Side extends string, Value>(
  runs: number,
  sides: Readonly<Record<Side, () => Promise<Value>>>,
) {
  const names = Object.keys(sides) as Side[];
  const values = Object.fromEntries(names.map((name) => [name, [] as Value[]])) as Record<Side, Value[]>;
  for (let run = 0; run < runs; run += 1)
    for (const name of run % 2 === 0 ? names : names.toReversed()) values[name].push(await sides[name]());
  return values;
}

/** Checks whether a baseline program is installed. Records its version, or that the comparison was skipped. */
export function findProgram(
  bench: Bench,
  name: string,
  [program = "", ...argv]: readonly string[] = [name, "version"],
): boolean {
  const env = { ...process.env, LC_ALL: "C.UTF-8", PULUMI_SKIP_UPDATE_CHECK: "true" };
  const { status, stdout, stderr } = spawnSync(program, argv, { encoding: "utf8", env });
  if (status === 0) bench.versions[name] = /\d+\.\d+[\w.]*/.exec(stdout + stderr)?.[0] ?? "(unknown version)";
  else bench.skipped.push(`comparison with ${name}: not found on PATH`);
  return status === 0;
}
