// A user's project on disk. The CLI runs in it as a separate process, so tests see only its output and exit code.

import { type ChildProcess, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { testPassphrase, testSalt } from "../../stack-secrets";
import { waitUntil } from "./wait-until";

const repository = path.resolve(__dirname, "../../..");

/** A command's exit status and output, with stdout and stderr interleaved. */
export interface CommandEnd {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly output: string;
}

/** A running command. */
export interface RunningCommand {
  readonly child: ChildProcess;
  readonly ended: Promise<CommandEnd>;
  /** What it has printed so far. */
  output(): string;
}

function inHomeSsh(folder: string): readonly string[] {
  const script = 'mkdir -p "$1" && mount --bind "$0" "$1" && shift && exec "$@"';
  return ["unshare", "--mount", "sh", "-c", script, folder, path.join(os.userInfo().homedir, ".ssh")];
}

/** Appends to the command log, if QUORATE_TEST_LOG names a file. */
export function logCommand(text: string): void {
  const file = process.env.QUORATE_TEST_LOG;
  if (file !== undefined) fs.appendFileSync(file, text);
}

/** A project with one stack and its own state. */
export class Project {
  readonly environment: { readonly PULUMI_BACKEND_URL: string; readonly PULUMI_CONFIG_PASSPHRASE: string };

  /** A `folder` that already has a project is used as it is. */
  constructor(
    readonly stack: string,
    readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-project-")),
  ) {
    this.environment = { PULUMI_BACKEND_URL: `file://${folder}/state`, PULUMI_CONFIG_PASSPHRASE: testPassphrase };
    if (fs.existsSync(path.join(folder, "state"))) return;
    fs.mkdirSync(folder, { recursive: true });
    for (const name of ["node_modules", "dist", "src"])
      fs.symlinkSync(path.join(repository, name), path.join(this.folder, name));
    for (const name of ["Pulumi.yaml", "package.json", "tsconfig.json"])
      fs.copyFileSync(path.join(repository, name), path.join(this.folder, name));
    fs.mkdirSync(path.join(this.folder, "stacks"));
    fs.mkdirSync(path.join(this.folder, "state"));
    for (const name of fs.readdirSync(path.join(repository, "stacks")).filter((file) => file.endsWith(".ts"))) {
      fs.copyFileSync(path.join(repository, "stacks", name), path.join(this.folder, "stacks", name));
    }
  }

  /**
   * Starts `quorate <args>` in the project. `env` overrides other variables. `homeSsh` is mounted over this user's ~/.ssh, because
   * OpenSSH finds that directory through the account rather than HOME.
   */
  start(args: readonly string[], env: NodeJS.ProcessEnv = {}, homeSsh?: string): RunningCommand {
    const words = [process.execPath, path.join(repository, "bin/quorate.js"), ...args];
    const [program = "", ...rest] = homeSsh === undefined ? words : [...inHomeSsh(homeSsh), ...words];
    return this.spawn(program, rest, env);
  }

  /** Starts the real `pulumi <args>` on the project's stack. */
  startPulumi(args: readonly string[], env: NodeJS.ProcessEnv = {}): RunningCommand {
    const stack = args[0] === "stack" ? [] : ["--stack", this.stack];
    return this.spawn("pulumi", [...args, ...stack, "--non-interactive"], { PULUMI_SKIP_UPDATE_CHECK: "true", ...env });
  }

  /** Starts a program in the project, with its backend and passphrase. */
  spawn(program: string, args: readonly string[], env: NodeJS.ProcessEnv): RunningCommand {
    const child = spawn(program, args, {
      cwd: this.folder,
      env: { ...process.env, ...this.environment, ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let printed = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (text: string) => (printed += text));
    const startedAt = Date.now();
    const ended = new Promise<CommandEnd>((resolve) => {
      child.once("close", (exitCode, signal) => {
        const seconds = Math.round((Date.now() - startedAt) / 1000);
        logCommand(
          `$ ${path.basename(program)} ${args.join(" ")}\n${printed}--> ${exitCode ?? signal} after ${seconds} s\n\n`,
        );
        resolve({ exitCode, signal, output: printed });
      });
    });
    return { child, ended, output: () => printed };
  }

  /** Runs `quorate <args>` and waits for it to exit. */
  run(...args: readonly string[]): Promise<CommandEnd> {
    return this.start(args).ended;
  }

  /** Runs `quorate <args>`, which must succeed, and returns its output. */
  async succeed(...args: readonly string[]): Promise<string> {
    const end = await this.run(...args);
    if (end.exitCode !== 0) throw new Error(`quorate ${args.join(" ")}: exit code ${end.exitCode}\n${end.output}`);
    return end.output;
  }

  /** Creates a stack, with the shared salt unless its config file has one. */
  async initStack(name: string): Promise<void> {
    const file = path.join(this.folder, `stacks/Pulumi.${name}.yaml`);
    const config = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
    if (!config.includes("encryptionsalt:")) fs.writeFileSync(file, `encryptionsalt: ${testSalt}\n${config}`);
    await this.succeed("stack", "init", name);
  }

  /**
   * Captures the nodes (name=user@host) into the stack. Retries, because the hosts were just frozen for their snapshot: a kubelet probe
   * may have failed, and `capture` refuses a pod that is not ready. For a stack with files, see adopted-cluster.ts.
   */
  async capture(sshConfig: string, ...nodes: readonly string[]): Promise<void> {
    const named = nodes.flatMap((node) => ["--node", node]);
    await waitUntil(`${nodes.join(", ")}: captured`, () =>
      this.succeed("capture", "--stack", this.stack, "--no-files", ...named, "--ssh-config", sshConfig),
    );
  }

  preview(...args: readonly string[]): Promise<CommandEnd> {
    return this.run("preview", "--stack", this.stack, ...args);
  }

  up(...args: readonly string[]): Promise<CommandEnd> {
    return this.run("up", "--stack", this.stack, "--yes", "--skip-preview", ...args);
  }

  remove(): void {
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Expects the exit code, and returns the output. */
export function expectExit(end: CommandEnd, code: number): string {
  expect(end.exitCode, end.output).to.equal(code);
  return end.output;
}
