// Runs one program to its end. What is too long for memory is streamed through it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { DataStreams, ScriptRun } from "./script-run";
import { commandLineText, logExchange, sizeText } from "./verbose-log";

/** What a program gets and how long it may take. */
export interface ProcessOptions extends DataStreams {
  /** Its standard input; none when not given. */
  readonly input?: string;
  readonly timeoutMs: number;
  /** Added to our own environment. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Far more than the longest probe of a node prints. A node that prints without end fails alone, and the run goes on. */
const outputBytesMax = 32 * 1024 * 1024;
/** Longer than a result line with the last output of any tool. */
const errorCharactersMax = 64 * 1024;

/**
 * Runs a program in a session of its own: it finds no terminal to ask at, a ^C that is meant for quorate does not reach
 * it, and it is not ended when quorate is. Never throws: a program that cannot be started has no exit code and says why on
 * `stderr`. Errors of `data` and `output` are reported there; here the program just ends.
 */
export async function runProcess(file: string, words: readonly string[], options: ProcessOptions): Promise<ScriptRun> {
  const { input, data, output } = options;
  const logAnswer = logExchange(() => {
    const script = input === undefined ? "" : ` < script of ${sizeText(input)}`;
    return `${commandLineText(file, words)}${script}${data === undefined ? "" : " and streamed data"}`;
  });
  const run = await runToEnd(file, words, options);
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

async function runToEnd(file: string, words: readonly string[], options: ProcessOptions): Promise<ScriptRun> {
  const { input = "", data, timeoutMs, environment } = options;
  const child = spawn(file, [...words], {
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
  // An ssh that shares a connection gives its pipes to the master. When it is killed they stay open there.
  child.once("exit", (_code, signal) => {
    if (signal === null) return;
    child.stdout.destroy();
    child.stderr.destroy();
  });
  const closed = once(child, "close").catch((error: unknown) => {
    stderr ||= error instanceof Error ? error.message : String(error);
  });
  const feeding = pipeline(Readable.from(joined(input, data)), child.stdin).catch(() => {
    // A program that ends before it has read everything says why itself. If the data fails, the program is ended, so that it
    // does not take a part for the whole.
    if (data?.errored) kill();
  });
  const chunks: Buffer[] = [];
  let printedBytes = 0;
  const printed = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      printedBytes += chunk.length;
      chunks.push(chunk);
      // The error ends the program.
      done(printedBytes > outputBytesMax ? new Error("too much") : undefined);
    },
  });
  const draining = pipeline(child.stdout, options.output ?? printed).catch(kill);
  await closed;
  clearTimeout(timer);
  data?.destroy();
  await Promise.all([feeding, draining]);
  if (printedBytes > outputBytesMax) {
    const why = `it printed more than ${outputBytesMax / 1024 / 1024} MiB`;
    return { stdout: new Uint8Array(), stderr: why, exitCode: undefined, isTimedOut: false, isTooMuch: true };
  }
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
