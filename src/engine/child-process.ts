// Starts child processes (shell commands, the Pulumi program and plugins) and forwards their output line by line. When the engine
// exits for any reason, the children and their descendants are killed.

import { type ChildProcess, type SpawnOptionsWithoutStdio, spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { registerExitCommand } from "../adapters/exit-command";
import { inputError } from "../core/errors";

const running = new Set<number>();
const killAtEnd = registerExitCommand("kill -s KILL");

function updateKillList(): void {
  killAtEnd([...running].map((group) => `-${group}`));
}

/** Starts a program in its own process group, so that Ctrl-C in the terminal reaches only the engine. */
export function spawnGroup(program: string, args: readonly string[], options: SpawnOptionsWithoutStdio) {
  const child = spawn(program, args, { ...options, detached: true });
  const { pid } = child;
  if (pid === undefined) return child;
  running.add(pid);
  updateKillList();
  child.once("exit", () => {
    // The pid can now be reused by another process.
    running.delete(pid);
    updateKillList();
  });
  return child;
}

/** Sends a signal to a process group. Returns false if the group has no processes left. */
export function signalGroup(leader: number, signal: NodeJS.Signals | 0): boolean {
  try {
    process.kill(-leader, signal);
    return true;
  } catch {
    return false;
  }
}

/** The grace period between SIGTERM and SIGKILL. */
const endGraceMs = 2_000;

export interface ChildOptions {
  /** Arguments for node: the script and its arguments. */
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** Called for each complete line. */
  readonly onLine: (stream: "stdout" | "stderr", line: string) => void;
}

export interface NodeChild {
  readonly pid: number | undefined;
  /** Resolves with the exit code or signal name once the child has exited and all of its output has been forwarded. */
  readonly ended: Promise<number | string>;
  /** Sends SIGTERM, then SIGKILL after a grace period. */
  stop(): Promise<void>;
}

function readLines(input: Readable, onLine: (line: string) => void): Promise<unknown> {
  return once(createInterface({ input }).on("line", onLine), "close");
}

function waitForExit(child: ChildProcess): Promise<number | string> {
  return new Promise((resolve) => {
    child.once("error", (error) => resolve(error.message));
    child.once("exit", (code, signal) => {
      // After a failure, kill the child's descendants too, or they would keep running unsupervised.
      if (code !== 0) killGroup(child);
      resolve(code ?? signal ?? "unknown");
    });
  });
}

/** Preload script that runs TypeScript files without a build step. */
export const typescriptHook = join(__dirname, "typescript.js");

/** Preload script that makes the Pulumi SDK delay loading rarely used modules until they are needed. */
export const deferredModulesHook = join(__dirname, "deferred-modules.js");

/** Returns the path of a command in the Pulumi SDK that is installed for `directory`. `owner` names the program or plugin in errors. */
export function locateInSdk(name: string, directory: string, owner: string): string {
  try {
    return createRequire(join(directory, "package.json")).resolve(`@pulumi/pulumi/cmd/${name}`);
  } catch (cause) {
    throw inputError(`@pulumi/pulumi is not installed for ${owner} in ${directory}`, {
      cause,
      hint: "run `npm ci` in the project",
    });
  }
}

/** Limits the young generation of child processes, which V8 would grow to 32 MB in each. Options in `env` take precedence. */
export function withSmallHeap(env: NodeJS.ProcessEnv, semiSpaceMegabytes: number): NodeJS.ProcessEnv {
  return { ...env, NODE_OPTIONS: `--max-semi-space-size=${semiSpaceMegabytes} ${env.NODE_OPTIONS ?? ""}` };
}

export function startNode(options: ChildOptions): NodeChild {
  const child = spawnGroup(process.execPath, options.args, { cwd: options.cwd, env: withSmallHeap(options.env, 2) });
  child.stdin.end();
  const exit = waitForExit(child);
  const printed = Promise.all([
    readLines(child.stdout, (line) => options.onLine("stdout", line)),
    readLines(child.stderr, (line) => options.onLine("stderr", line)),
  ]);
  // A grandchild may keep the pipes open after the child exits, so limit the wait for output.
  const drained = exit.then(async (code) => {
    await Promise.race([printed, delay(endGraceMs, undefined, { ref: false })]);
    return code;
  });
  return { pid: child.pid, ended: drained, stop: () => stopChild(child, exit) };
}

async function stopChild(child: ChildProcess, exit: Promise<number | string>): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill("SIGTERM");
  const timer = setTimeout(() => killGroup(child), endGraceMs);
  await exit;
  clearTimeout(timer);
}

/** Kills the child and its descendants. */
function killGroup(child: ChildProcess): void {
  if (child.pid !== undefined) signalGroup(child.pid, "SIGKILL");
}
