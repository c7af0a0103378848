// A user with an empty home directory, no project and no Pulumi settings, who pastes commands into a shell.

import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { packTarball, Workstation } from "../workstation";
import { type CommandEnd, expectExit, logCommand, type RunningCommand } from "./project";

export class Newcomer {
  private readonly machine = new Workstation();
  private readonly env = Object.fromEntries(
    Object.entries(this.machine.env).filter(([name]) => !name.startsWith("PULUMI_")),
  );

  /** Installs the packed package if `isInstalled`. Otherwise links the checkout, which is much faster. */
  constructor(isInstalled = false) {
    if (isInstalled) {
      this.machine.runOnline(`npm install --global ${packTarball(this.machine.home)}`);
      return;
    }
    fs.mkdirSync(this.at(".local/bin"), { recursive: true });
    fs.symlinkSync(path.resolve(__dirname, "../../../bin/quorate.js"), this.at(".local/bin/quorate"));
  }

  at(name: string): string {
    return this.machine.at(name);
  }

  /** A single command replaces the shell, so that a signal reaches it. */
  start(command: string): RunningCommand {
    const line = command.includes("&&") ? command : `exec env ${command}`;
    const child = spawn("sh", ["-c", line], {
      cwd: this.machine.home,
      env: this.env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (text: string) => (output += text));
    const ended = new Promise<CommandEnd>((resolve) => {
      child.once("close", (exitCode, signal) => {
        logCommand(`$ ${command}\n${output}--> ${exitCode ?? signal}\n\n`);
        resolve({ exitCode, signal, output });
      });
    });
    return { child, ended, output: () => output };
  }

  /** Runs a shell command, expects the exit code, and returns the output. */
  async expect(exitCode: number, command: string): Promise<string> {
    return expectExit(await this.start(command).ended, exitCode);
  }

  /** Returns the commands that `doctor` prints on lines of their own. */
  restoreCommandsIn(output: string): readonly string[] {
    return [...output.matchAll(/^ +(quorate restore .*)$/gm)].map(([, command = ""]) => command);
  }

  remove(): void {
    this.machine.remove();
  }
}
