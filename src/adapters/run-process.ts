// Runs a program to completion. Data that is too large for memory is streamed.

import { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { describeExit, type ProcessChannel, spawnChannel } from "./channel";
import type { DataStreams, ScriptRun } from "./script-run";
import { commandLineText, logExchange, sizeText } from "./verbose-log";

/** The input, environment and timeout of a program. */
export interface ProcessOptions {
  /** Standard input. Default: empty. */
  readonly input?: string;
  readonly timeoutMs: number;
  /** Added to the environment of this process. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Far more than the largest probe output. If a node prints endlessly, only its command fails, and the rest of the run continues. */
export const outputBytesMax = 32 * 1024 * 1024;
/** The result of a program that was killed for too much output. */
export const tooMuchOutput: ScriptRun = {
  stdout: new Uint8Array(),
  stderr: `the output exceeded ${outputBytesMax / 1024 / 1024} MiB`,
  exitCode: undefined,
  isTimedOut: false,
  isTooMuch: true,
};

/** Runs a program as `spawnChannel` does, and returns its output. Never throws. */
export async function runProcess(file: string, args: readonly string[], options: ProcessOptions): Promise<ScriptRun> {
  const { input, timeoutMs, environment = {} } = options;
  const logAnswer = logExchange(() => {
    const script = input === undefined ? "" : ` < script of ${sizeText(input)}`;
    return `${commandLineText(file, args)}${script}`;
  });
  const run = await runToEnd(spawnChannel({ file, args, environment }, input ?? ""), timeoutMs);
  logAnswer(() => `${describeEnd(run)}, stdout ${sizeText(run.stdout)}, stderr ${sizeText(run.stderr)}`);
  return run;
}

function describeEnd({ isTimedOut, isTooMuch, exitCode }: ScriptRun): string {
  if (isTimedOut) return "timed out";
  if (isTooMuch === true) return "killed for too much output";
  return describeExit(exitCode);
}

/**
 * Sends the rest of a channel's input, and waits for its end. If the `data` or `output` stream fails, the program is stopped but the
 * error is not returned. The caller must listen on the stream.
 */
export async function runToEnd(
  channel: ProcessChannel,
  timeoutMs: number,
  { data, output }: DataStreams = {},
): Promise<ScriptRun> {
  let isTimedOut = false;
  const { kill } = channel;
  const timer = setTimeout(() => {
    isTimedOut = true;
    kill();
  }, timeoutMs);
  const feeding = pipeline(Readable.from(chunksOf(data)), channel.input).catch(() => {
    // A program that exits before reading all its input reports the reason itself. If the data stream fails, kill the program, so
    // that it does not treat partial data as complete.
    if (data?.errored) kill();
  });
  const chunks: Buffer[] = [];
  let printedBytes = 0;
  const printed = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      printedBytes += chunk.length;
      chunks.push(chunk);
      // The error kills the program.
      done(printedBytes > outputBytesMax ? new Error("too much") : undefined);
    },
  });
  const draining = pipeline(channel.output, output ?? printed).catch(kill);
  const end = await channel.ended;
  clearTimeout(timer);
  data?.destroy();
  await Promise.all([feeding, draining]);
  if (printedBytes > outputBytesMax) return tooMuchOutput;
  return { ...end, stdout: Buffer.concat(chunks), isTimedOut };
}

/** Reads `data` without passing it to a pipeline, which would destroy it with the errors of the other streams. */
async function* chunksOf(data: Readable | undefined): AsyncGenerator<Uint8Array> {
  if (data !== undefined) yield* data;
}

export function textOf(run: ScriptRun): string {
  return Buffer.from(run.stdout).toString("utf8");
}
