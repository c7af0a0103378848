// Parses large input in a worker with a memory limit and a deadline, so that it ends in an input error and not in a crash or a hang.
// The worker is a process: a thread that runs out of memory can abort the whole command, and a synchronous caller cannot see it end.

import { join } from "node:path";
import { deserialize, getHeapStatistics, serialize } from "node:v8";
import { countText } from "./count";
import { inputError, invariantError, RecoveryError } from "./errors";
import { packageRoot } from "./package-root";

export interface FileText {
  readonly path: string;
  readonly text: string;
}

export interface ParserInput {
  readonly files: readonly FileText[];
}

/** A pure function of plain data, which checks aliases, ranges and nesting before it expands them. List it in src/runs/parser-worker.ts. */
export interface Parser<Input extends ParserInput, Result> {
  readonly name: string;
  /** The time and memory that it needs for a token, relative to the inventory's parser. */
  readonly cost: number;
  parse(input: Input): Result;
}

export interface ParserJob {
  readonly name: string;
  readonly input: ParserInput;
}

export type ParserAnswer =
  { readonly result: unknown } | { readonly error: ConstructorParameters<typeof RecoveryError>[0] };

export interface WorkerLimits {
  readonly heapBytes: number;
  readonly cpuSeconds: number;
}

/** Up to this weight, which is about 100,000 hosts, parsing takes a few seconds. Copying the result from a worker would add a third. */
const harmlessWeight = 800_000;
/** About twice what the parsers need. */
const heapBytesPerWeight = 1200;
/** A twentieth of the speed of an ordinary core, so that a slow machine does not reject a valid file. */
const weightPerCpuSecond = 10_000;
const cpuSecondsMin = 30;

/** @throws the parser's errors, and RecoveryError "input" if the worker exceeds a limit. */
export function parseBounded<Input extends ParserInput, Result>(parser: Parser<Input, Result>, input: Input): Result {
  const weight = parser.cost * input.files.reduce((sum, { text }) => sum + weightOf(text), 0);
  // The worker gets as much memory as this process, which has to hold the result.
  const heapBytes = getHeapStatistics().heap_size_limit;
  if (weight <= Math.min(harmlessWeight, heapBytes / heapBytesPerWeight)) return parser.parse(input);
  return parseInWorker(parser, input, { heapBytes, cpuSeconds: cpuSecondsMin + weight / weightPerCpuSecond });
}

/** Counts the lines, list items and assignments. Every 24 characters count as one more. */
function weightOf(text: string): number {
  const separator = /[\n\r,[{=]|[-?] /g;
  let count = 0;
  while (separator.test(text)) count += 1;
  return count + text.length / 24;
}

/** The deadline counts CPU time, so a busy or suspended machine does not reach it sooner. */
export function parseInWorker<Input extends ParserInput, Result>(
  { name }: Parser<Input, Result>,
  input: Input,
  { heapBytes, cpuSeconds }: WorkerLimits,
): Result {
  const { spawnSync } = require("node:child_process") as typeof import("node:child_process");
  const [mebibytes, seconds] = [Math.ceil(heapBytes / 2 ** 20), Math.ceil(cpuSeconds)];
  // A core dump would contain the files' secrets.
  const script = `ulimit -c 0; ulimit -S -t ${seconds}; exec "$@"`;
  const worker = [process.execPath, `--max-old-space-size=${mebibytes}`, join(packageRoot, "dist/parser-worker.js")];
  const { status, signal, stdout, stderr, error } = spawnSync("/bin/sh", ["-c", script, "sh", ...worker], {
    input: serialize({ name, input } satisfies ParserJob),
    env: { ...process.env, NODE_OPTIONS: "" },
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  if (status === 0) {
    const answer = deserialize(stdout) as ParserAnswer;
    if ("error" in answer) throw new RecoveryError(answer.error);
    return answer.result as Result;
  }
  if (status !== null) throw invariantError(`the parser's worker failed: ${stderr}`);
  const largest = input.files.reduce((one, other) => (other.text.length > one.text.length ? other : one));
  const subject = `could not read ${largest.path}${input.files.length > 1 ? " with the other files" : ""}`;
  const hint = "check that this is the right file, then reduce its size; see docs/limits.md";
  if (signal === "SIGXCPU") throw inputError(`${subject} within ${countText(seconds, "second")} of CPU time`, { hint });
  if (stderr?.includes("out of memory"))
    throw inputError(`${subject} with ${mebibytes} MiB of memory`, {
      hint: `${hint}; to allow more memory, set NODE_OPTIONS=--max-old-space-size=${2 * mebibytes}`,
    });
  throw inputError(`${subject}: ${signal === null ? error?.message : `the parser was stopped by ${signal}`}`, {
    hint: "check that this machine has free memory, then run the command again",
  });
}
