// Where the time of a command goes, in all its processes of Node.js: flame graphs as tables.

import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";
import { join } from "node:path";
import { numberText, type Table } from "./figure";
import { type Bench, type CommandOptions, measure } from "./measure";

export interface Sample {
  /** The file that its process was started with. */
  readonly script: string;
  /** Named functions, the outermost first. */
  readonly stack: readonly string[];
  readonly ms: number;
}

/** Runs a command under the profiler. Time in which a process waits is left out. */
export async function profile(
  bench: Bench,
  words: readonly string[],
  options: CommandOptions = {},
): Promise<readonly Sample[]> {
  const folder = mkdtempSync(join(bench.folder, "profiles-"));
  const NODE_OPTIONS = `--require ${JSON.stringify(join(__dirname, "profiled.js"))}`;
  await measure(words, { ...options, env: { ...options.env, NODE_OPTIONS, QUORATE_PROFILES: folder } });
  return readdirSync(folder).flatMap((name) => samplesOf(JSON.parse(readFileSync(join(folder, name), "utf8"))));
}

/** Does something in this process under the profiler. */
export async function profileHere(work: () => void): Promise<readonly Sample[]> {
  const session = new Session();
  session.connect();
  try {
    await session.post("Profiler.enable");
    await session.post("Profiler.start");
    work();
    return samplesOf({ script: "", bootMs: 0, ...(await session.post("Profiler.stop")) });
  } finally {
    session.disconnect();
  }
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
  // A caller comes before what it calls.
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

/** Each function with all that it calls, below its caller. Left out: what takes under 4 %, and what only passes its time on. */
export function flameTable(title: string, all: readonly Sample[]): Table {
  const wholeMs = totalMs(all);
  const rowsAt = (samples: readonly Sample[], depth: number, indent: string): Table["rows"] =>
    [...new Set(samples.flatMap(({ stack }) => stack[depth] ?? []))]
      .map((name) => ({ name, own: samples.filter(({ stack }) => stack[depth] === name) }))
      .map((one) => ({ ...one, ms: totalMs(one.own) }))
      .filter(({ ms }) => ms >= 0.04 * wholeMs)
      .sort((a, b) => b.ms - a.ms)
      .flatMap(({ name, own, ms }) =>
        ms > 0.95 * totalMs(samples)
          ? rowsAt(own, depth + 1, indent)
          : [
              [`${indent}${name}`, numberText(ms), `${Math.round((100 * ms) / wholeMs)} %`],
              ...rowsAt(own, depth + 1, `${indent}· `),
            ],
      );
  return { title, rows: [["function", "ms", "share"], ...rowsAt(all, 0, "")] };
}
