// Runs a program to completion. Data that is too large for memory is streamed.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { DataStreams, ScriptRun } from "./script-run";
import { commandLineText, logExchange, sizeText } from "./verbose-log";

/** The input, environment and timeout of a program. */
export interface ProcessOptions extends DataStreams {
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
/** Large enough for the line in which a script reports its result, plus the last output of any tool. */
export const errorCharactersMax = 64 * 1024;

/**
 * Runs a program in its own session, so that it has no terminal to prompt on, does not receive a Ctrl-C meant for quorate, and keeps
 * running if quorate is killed. Never throws: if the program cannot be started, there is no exit code and `stderr` has the reason.
 * If the `data` or `output` stream fails, the program is stopped but the error is not returned. The caller must listen on the stream.
 */
export async function runProcess(file: string, args: readonly string[], options: ProcessOptions): Promise<ScriptRun> {
  const { input, data, output } = options;
  const logAnswer = logExchange(() => {
    const script = input === undefined ? "" : ` < script of ${sizeText(input)}`;
    return `${commandLineText(file, args)}${script}${data === undefined ? "" : " and streamed data"}`;
  });
  const run = await runToEnd(file, args, options);
  logAnswer(() => {
    const stdout = output === undefined ? sizeText(run.stdout) : "streamed";
    return `${describeEnd(run)}, stdout ${stdout}, stderr ${sizeText(run.stderr)}`;
  });
  return run;
}

function describeEnd({ isTimedOut, isTooMuch, exitCode }: ScriptRun): string {
  if (isTimedOut) return "timed out";
  if (isTooMuch === true) return "killed for too much output";
  return exitCode === undefined ? "killed or not started" : `exit ${exitCode}`;
}

async function runToEnd(file: string, args: readonly string[], options: ProcessOptions): Promise<ScriptRun> {
  const { input = "", data, timeoutMs, environment } = options;
  const child = spawn(file, [...args], {
    stdio: ["pipe", "pipe", "pipe"],
    detached: true,
    env: { ...process.env, ...environment },
  });
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-errorCharactersMax);
  });
  let isTimedOut = false;
  const kill = () => child.kill("SIGKILL");
  const timer = setTimeout(() => {
    isTimedOut = true;
    kill();
  }, timeoutMs);
  // With a shared connection, ssh passes its pipes to the master process. They stay open after ssh is killed, so close them here.
  child.once("exit", (_code, signal) => {
    if (signal === null) return;
    child.stdout.destroy();
    child.stderr.destroy();
  });
  const closed = once(child, "close").catch((error: unknown) => {
    stderr ||= error instanceof Error ? error.message : String(error);
  });
  const feeding = pipeline(Readable.from(joined(input, data)), child.stdin).catch(() => {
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
  const draining = pipeline(child.stdout, options.output ?? printed).catch(kill);
  await closed;
  clearTimeout(timer);
  data?.destroy();
  await Promise.all([feeding, draining]);
  if (printedBytes > outputBytesMax) return tooMuchOutput;
  // A program that could not be started has a negative exit code here.
  const exitCode = child.exitCode === null || child.exitCode < 0 ? undefined : child.exitCode;
  return { stdout: Buffer.concat(chunks), stderr, exitCode, isTimedOut };
}

async function* joined(input: string, data: Readable | undefined): AsyncGenerator<Uint8Array> {
  yield Buffer.from(input);
  if (data !== undefined) yield* data;
}

export function textOf(run: ScriptRun): string {
  return Buffer.from(run.stdout).toString("utf8");
}
