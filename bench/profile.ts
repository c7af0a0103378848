// CPU profiles of a command's Node.js processes, printed as call-tree tables.

import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { numberText, type Table } from "./figure";
import { type Bench, type CommandOptions, measure } from "./measure";

export interface Sample {
  /** The entry script of the sampled process. */
  readonly script: string;
  /** Named functions, outermost first. */
  readonly stack: readonly string[];
  readonly ms: number;
}

/** Runs a command under the profiler. Idle time is left out. */
export async function profile(
  bench: Bench,
  argv: readonly string[],
  options: CommandOptions = {},
): Promise<readonly Sample[]> {
  const directory = mkdtempSync(join(bench.directory, "profiles-"));
  const NODE_OPTIONS = `--require ${JSON.stringify(join(__dirname, "profiled.js"))}`;
  await measure(argv, { ...options, env: { ...options.env, NODE_OPTIONS, QUORATE_PROFILES: directory } });
  return readdirSync(directory).flatMap((name) => samplesOf(JSON.parse(readFileSync(join(directory, name), "utf8"))));
}

function samplesOf({
  script,
  bootMs,
  profile,
}: {
  script: string;
  bootMs: number;
  profile: Profiler.Profile;
}): readonly Sample[] {
  const stacks = new Map<number, readonly string[]>();
  // The profile lists each caller before its callees.
  for (const { id, callFrame, children = [] } of profile.nodes) {
    const stack = [...(stacks.get(id) ?? []), callFrame.functionName].filter(
      (name) => name !== "" && name !== "(root)",
    );
    for (const each of [id, ...children]) stacks.set(each, stack);
  }
  const samples = (profile.samples ?? []).map((id, index) => ({
    script,
    stack: stacks.get(id) ?? [],
    ms: (profile.timeDeltas?.[index] ?? 0) / 1000,
  }));
  return [
    { script, stack: ["(start of Node.js)"], ms: bootMs },
    ...samples.filter(({ stack }) => stack[0] !== "(idle)"),
  ];
}

export function totalMs(samples: readonly Sample[]): number {
  return samples.reduce((sum, { ms }) => sum + ms, 0);
}

/**
 * Lists each function below its caller, with its total time. Omits functions that take less than 4% of the profile.
 * Also omits a function that takes over 95% of its caller's time, and lists its callees instead.
 */
export function flameTable(title: string, all: readonly Sample[]): Table {
  const profileMs = totalMs(all);
  const rowsAt = (samples: readonly Sample[], depth: number, indent: string): Table["rows"] =>
    [...new Set(samples.flatMap(({ stack }) => stack[depth] ?? []))]
      .map((name) => ({ name, own: samples.filter(({ stack }) => stack[depth] === name) }))
      .map((entry) => ({ ...entry, ms: totalMs(entry.own) }))
      .filter(({ ms }) => ms >= 0.04 * profileMs)
      .sort((a, b) => b.ms - a.ms)
      .flatMap(({ name, own, ms }) =>
        ms > 0.95 * totalMs(samples)
          ? rowsAt(own, depth + 1, indent)
          : [
              [`${indent}${name}`, numberText(ms), `${Math.round((100 * ms) / profileMs)} %`],
              ...rowsAt(own, depth + 1, `${indent}· `),
            ],
      );
  return { title, isProfile: true, rows: [["function", "ms", "share"], ...rowsAt(all, 0, "")] };
}
