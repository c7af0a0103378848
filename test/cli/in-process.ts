// Runs the command line in the test's own process, which saves half a second a command. The program and the plugin still get their own.

import { Command } from "commander";
import { jsonCommandOf } from "../../src/cli/context";
import { runCommandLine } from "../../src/cli/program";
import { type CommandEnd, Project } from "../real/lab/project";
import { TestContext } from "./test-context";

/** A project whose `run` needs no child process. Use `start` to test signals, terminals or the adapters' environment. */
export class InProcessProject extends Project {
  override run(...args: readonly string[]): Promise<CommandEnd> {
    return this.runWith({}, args);
  }

  /** Runs `quorate <args>` with more environment variables. */
  runWith(env: NodeJS.ProcessEnv, args: readonly string[]): Promise<CommandEnd> {
    return runInProcess(this.folder, { ...this.environment, ...env }, args);
  }
}

export async function runInProcess(cwd: string, env: NodeJS.ProcessEnv, args: readonly string[]): Promise<CommandEnd> {
  let output = "";
  const stream = { write: (text: string) => (output += text) };
  const context = Object.assign(new TestContext(), {
    cwd,
    env: { ...process.env, ...env },
    stdout: stream,
    stderr: stream,
    jsonCommand: jsonCommandOf(args),
  });
  const program = new Command().exitOverride().configureOutput({ writeOut: stream.write, writeErr: stream.write });
  await runCommandLine(args, context, program);
  return { exitCode: context.code, signal: null, output };
}
