// Starts a program whose standard input and output stay open in both directions.

import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import type { Readable } from "node:stream";
import { childEnvironment } from "../core/child-environment";
import type { Channel } from "./node-shell";
import { commandLineText, logExchange } from "./verbose-log";

/** How long a program may take to exit after the end of its input. */
const exitPatienceMs = 2000;
/** Large enough for the line in which a script reports its result, plus the last output of any tool. */
export const errorCharactersMax = 64 * 1024;

/** A program to start on this machine. */
export interface Command {
  readonly file: string;
  readonly args: readonly string[];
  /** Added to the environment of this process. */
  readonly environment?: Readonly<Record<string, string>>;
}

export interface ProcessEnd {
  /** Undefined if the program was killed or never started, or if its output was cut off. */
  readonly exitCode: number | undefined;
  readonly stderr: string;
  /** True if the program was killed for too much output. `stderr` then has the reason. */
  readonly isTooMuch?: boolean;
  /** True if sudo did not start the script. `stderr` then has the reason and the fix. */
  readonly isSudoRefused?: boolean;
}

export interface ProcessChannel extends Channel {
  /** The program's standard error, as text. */
  readonly errors: Readable;
  readonly ended: Promise<ProcessEnd>;
  /** Kills the local program without waiting for it to exit by itself. */
  kill(): void;
}

/** Starts a program, logs its command line and its exit code, and writes `first` to its input. Never throws. */
export function startChannel(command: Command, first: string): ProcessChannel {
  const logEnd = logExchange(() => commandLineText(command.file, command.args));
  const channel = spawnChannel(command, first);
  void channel.ended.then(({ exitCode }) => logEnd(() => describeExit(exitCode)));
  return channel;
}

/** ssh exits with 255 for any failure outside the remote command. */
export function isConnectionLost({ exitCode }: ProcessEnd): boolean {
  return exitCode === undefined || exitCode === 255;
}

export function describeExit(exitCode: number | undefined): string {
  return exitCode === undefined ? "killed or not started" : `exit ${exitCode}`;
}

/**
 * Starts a program in its own session, so that it has no terminal to prompt on, does not receive a Ctrl-C meant for quorate, and keeps
 * running if quorate is killed. Never throws: if the program cannot be started, there is no exit code and `stderr` has the reason.
 */
export function spawnChannel({ file, args, environment }: Command, first: string): ProcessChannel {
  const child = spawn(file, [...args], { detached: true, env: childEnvironment(environment) });
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-errorCharactersMax);
  });
  // A program that exits before reading all its input reports the reason itself.
  child.stdin.on("error", () => undefined);
  child.stdin.write(first);
  // With a shared connection, ssh passes its pipes to the master process. They stay open after ssh is killed, so close them here.
  const dropPipes = () => {
    for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.destroy();
  };
  child.once("exit", (_code, signal) => {
    if (signal !== null) dropPipes();
    // A background process that the program started, such as the master for a jump host, may keep standard error open.
    else setTimeout(() => child.stderr.destroy(), 500).unref();
  });
  child.on("error", (error) => {
    stderr ||= error.message;
  });
  const ended: Channel["ended"] = new Promise((resolve) => {
    child.once("close", (code) => {
      // A program that could not be started has a negative exit code here.
      const exitCode = code === null || code < 0 ? undefined : code;
      resolve({ exitCode, stderr });
    });
  });
  const handles = [child, ...([child.stdin, child.stdout, child.stderr] as Socket[])];
  for (const handle of handles) handle.unref();
  const kill = () => {
    // Keep this process alive until the child exits, because the caller may await that.
    child.ref();
    child.kill("SIGKILL");
    dropPipes();
  };
  return {
    input: child.stdin,
    output: child.stdout,
    errors: child.stderr,
    ended,
    kill,
    close: async () => {
      child.stdin.end();
      child.stdout.resume();
      const timer = setTimeout(kill, exitPatienceMs);
      await ended;
      clearTimeout(timer);
    },
  };
}
