// A shared ssh connection to one node (ssh's ControlMaster). The master process is detached and inherits none of our pipes.
// Otherwise, a program that reads our output would wait for the master to close them.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { quoteWord } from "../../core/quote";
import type { UnreachableNode } from "../../nodes/observation";
import { startChannel } from "../channel";
import type { Channel } from "../node-shell";
import { runProcess } from "../run-process";
import { type DataStreams, type ScriptRun, shellCommand, slowNode, unreachableNode } from "../script-run";
import { softConcurrencyLimit } from "../soft-limit";
import { commandLineText, logExchange } from "../verbose-log";
import { explainHostKey, isDirect } from "./host-key";
import { classifySshError } from "./ssh-error";
import { type SshAccess, type SshTarget, sshArguments, sshEnvironment } from "./ssh-options";

/** The master exits after a minute without a session, in case this process is killed and cannot stop it. */
const idleSecondsMax = 60;
/** The exit code of ssh for any failure outside the remote command. */
const sshFailedExitCode = 255;

/**
 * Limits concurrent logins for the whole process. The nodes may share a jump host, which drops connections once ten are logging in
 * (sshd, MaxStartups). After `patienceMs`, a login stops counting toward the `usual` limit, because it has probably passed the jump host
 * and is waiting for a dead node.
 */
const limitLogins = softConcurrencyLimit({ usual: 8, patienceMs: 3000, most: 32 });

/** A shared connection to one node. It connects on the first run. */
export class SshConnection {
  private target: SshTarget;
  private readonly socket: string;
  private readonly isSudo: boolean;
  private master: Promise<UnreachableNode | undefined> | undefined;

  /** `index` gives each node unique file names in the shared directory. */
  constructor(
    private readonly node: string,
    private readonly access: SshAccess,
    private readonly directory: string,
    private readonly index: number,
    private connectTimeoutSeconds: number,
  ) {
    this.isSudo = access.sudo ?? true;
    this.socket = join(directory, `${index}-%C`);
    const pin = { file: join(directory, `${index}.known_hosts`), alias: `quorate-${node}` };
    if (access.hostKey !== undefined) writeFileSync(pin.file, `${pin.alias} ${access.hostKey}\n`, { mode: 0o600 });
    this.target = { access, connectTimeoutSeconds, pin: access.hostKey === undefined ? undefined : pin };
  }

  /** Sets the timeout for the next login. */
  setConnectTimeout(seconds: number): void {
    this.connectTimeoutSeconds = seconds;
    this.target = { ...this.target, connectTimeoutSeconds: seconds };
  }

  /** Runs a script. If the connection is lost, retries up to `retries` times. */
  async run(
    script: string,
    secondsMax: number,
    retries: number,
    streams?: DataStreams,
  ): Promise<ScriptRun | UnreachableNode> {
    const failed = await this.ensureMaster();
    if (failed !== undefined) return failed;
    const command = shellCommand(secondsMax, this.isSudo, streams && Buffer.byteLength(script));
    // The login shell may be any shell, so it only needs to parse one quoted argument.
    const args = [...this.sessionArguments(), "--", this.access.host, `exec sh -c ${quoteWord(command)}`];
    const timeoutMs = (secondsMax + this.connectTimeoutSeconds + 15) * 1000;
    const run = await runProcess("ssh", args, { ...streams, input: script, environment: sshEnvironment, timeoutMs });
    if (isConnectionIntact(run)) return run;
    await this.close();
    // The host is only slow: if it were dead, ssh's keepalive would have closed the connection long before this timeout.
    if (run.isTimedOut) return { ...this.timedOut(secondsMax), isSlow: true };
    return retries > 0 ? this.run(script, secondsMax, retries - 1, streams) : this.explain(run.stderr);
  }

  async openChannel(script: string, secondsMax: number): Promise<Channel | UnreachableNode> {
    const failed = await this.ensureMaster();
    if (failed !== undefined) return failed;
    const command = shellCommand(secondsMax, this.isSudo, Buffer.byteLength(script));
    const args = [...this.sessionArguments(), "--", this.access.host, `exec sh -c ${quoteWord(command)}`];
    return startChannel({ file: "ssh", args, environment: sshEnvironment }, script);
  }

  /** Closes the connection. Safe to call twice. */
  async close(): Promise<void> {
    if (this.master === undefined) return;
    await this.master;
    this.master = undefined;
    await this.control("exit");
  }

  private async ensureMaster(): Promise<UnreachableNode | undefined> {
    if (this.master !== undefined && (await this.master) === undefined && (await this.isAlive())) return undefined;
    this.master = limitLogins(() => this.connect());
    const failed = await this.master;
    if (failed !== undefined) this.master = undefined;
    return failed;
  }

  private async isAlive(): Promise<boolean> {
    return (await this.control("check")).exitCode === 0;
  }

  private control(request: "check" | "exit"): Promise<ScriptRun> {
    return runProcess("ssh", [...this.sessionArguments(), "-O", request, "--", this.access.host], {
      environment: sshEnvironment,
      timeoutMs: 5000,
    });
  }

  private async connect(): Promise<UnreachableNode | undefined> {
    // A killed master leaves its socket behind, and the next master would then refuse to share its connection.
    for (const name of readdirSync(this.directory)) {
      if (name.startsWith(`${this.index}-`)) rmSync(join(this.directory, name), { force: true });
    }
    const errorFile = join(this.directory, `${this.index}.stderr`);
    const descriptor = openSync(errorFile, "w", 0o600);
    const masterArgs = ["-M", "-N", "-f", "-o", `ControlPath=${this.socket}`, "-o", `ControlPersist=${idleSecondsMax}`];
    const seconds = this.connectTimeoutSeconds * 2 + 5;
    const args = [...sshArguments(this.target), ...masterArgs, "--", this.access.host];
    const logAnswer = logExchange(() => commandLineText("ssh", args));
    try {
      // Errors go to a file: with a pipe, we would wait until the master closes it.
      const master = spawn("ssh", args, {
        stdio: ["ignore", "ignore", descriptor],
        detached: true,
        env: { ...process.env, ...sshEnvironment },
        // The timer of the `timeout` option would keep running if ssh is not installed.
        signal: AbortSignal.timeout(seconds * 1000),
        killSignal: "SIGKILL",
      });
      // The process exits once it has connected and forked into the background.
      const failure = await once(master, "exit").then(
        () => undefined,
        (error: Error) => error.message,
      );
      logAnswer(() => {
        if (master.killed) return "timed out";
        return failure === undefined ? `exit ${master.exitCode}` : "not started";
      });
      if (master.exitCode === 0) return undefined;
      // ConnectTimeout did not trigger, so the connection was established and the login is slow.
      if (master.killed) return { ...this.timedOut(seconds), ...((await isDirect(this.access)) && { isSlow: true }) };
      return await this.explain(failure ?? (await this.recoverJumpHostError(readFileSync(errorFile, "utf8"))));
    } finally {
      closeSync(descriptor);
    }
  }

  // The real error comes from the ssh process that connects to the jump host, but a background master discards that process's output.
  // To get the error, connect again without a master.
  private async recoverJumpHostError(stderr: string): Promise<string> {
    if (!/connection closed by|kex_exchange_identification|UNKNOWN port/i.test(stderr)) return stderr;
    const args = [...sshArguments(this.target), "-o", "ControlMaster=no", "-o", "ControlPath=none"];
    const again = await runProcess("ssh", [...args, "--", this.access.host, "true"], {
      environment: sshEnvironment,
      timeoutMs: (this.connectTimeoutSeconds * 2 + 5) * 1000,
    });
    return again.exitCode === sshFailedExitCode ? again.stderr : stderr;
  }

  private async explain(stderr: string): Promise<UnreachableNode> {
    const { level, words } = classifySshError(stderr);
    if (level === "host-key") {
      return unreachableNode(this.node, level, await explainHostKey(this.node, this.access));
    }
    // These errors mean that the host accepted the connection. That is only certain for a direct connection: behind a proxy, a dead
    // host causes the same errors.
    if (
      /timed out during banner exchange|Timeout, server .* not responding/.test(words) &&
      (await isDirect(this.access))
    )
      return slowNode(this.node, `${this.access.host} accepted the connection, and the ssh login timed out`);
    return unreachableNode(this.node, level, `${this.node} (${this.access.host}) is unreachable: ${words}`);
  }

  private timedOut(seconds: number): UnreachableNode {
    const message = `${this.node} (${this.access.host}) did not respond within ${seconds} s`;
    return unreachableNode(this.node, "timeout", message);
  }

  private sessionArguments(): readonly string[] {
    return [...sshArguments(this.target), "-o", "ControlMaster=no", "-o", `ControlPath=${this.socket}`];
  }
}

/** Checks whether the script finished without losing the connection. */
function isConnectionIntact(run: ScriptRun): boolean {
  if (run.isTooMuch === true) return true;
  return run.exitCode !== sshFailedExitCode && !run.isTimedOut && run.exitCode !== undefined;
}
