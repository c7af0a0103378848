// One shared connection to one node. Its master process is started apart, with nothing of ours attached to it, because a
// master that inherits a pipe keeps the caller waiting for the end of that pipe.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { quoteWord } from "../../core/quote";
import type { UnreachableNode } from "../../nodes/observation";
import { patientLimit } from "../patient-limit";
import { runProcess } from "../run-process";
import { type DataStreams, type ScriptRun, shellCommand, slowNode, unreachableNode } from "../script-run";
import { commandLineText, logExchange } from "../verbose-log";
import { explainHostKey, isDirect } from "./host-key";
import { classifySshError } from "./ssh-error";
import { type SshAccess, type SshTarget, sshArguments, sshEnvironment } from "./ssh-options";

/** The master ends by itself after a minute without a session, in case we are killed and cannot end it. */
const idleSecondsMax = 60;
/** ssh's own exit code for everything that goes wrong outside the remote command. */
const sshFailedExitCode = 255;

/**
 * Of the whole process, whose nodes may lie behind one jump host: that drops connections once ten are logging in (sshd, MaxStartups). One that
 * waits for a dead node has logged in there long ago.
 */
const limitLogins = patientLimit({ usual: 8, patienceMs: 3000, most: 32 });

/** A shared connection to one node; nothing is connected before the first run. */
export class SshConnection {
  private target: SshTarget;
  private readonly socket: string;
  private readonly isSudo: boolean;
  private master: Promise<UnreachableNode | undefined> | undefined;

  /** `index` keeps the files of nodes apart that share the directory. */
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

  /** Sets how long the next login may take. */
  setConnectTimeout(seconds: number): void {
    this.connectTimeoutSeconds = seconds;
    this.target = { ...this.target, connectTimeoutSeconds: seconds };
  }

  /** Runs a script. After a lost connection it is run again, `retries` times at most. */
  async run(
    script: string,
    secondsMax: number,
    retries: number,
    streams?: DataStreams,
  ): Promise<ScriptRun | UnreachableNode> {
    const failed = await this.ensureMaster();
    if (failed !== undefined) return failed;
    const command = shellCommand(secondsMax, this.isSudo, streams && Buffer.byteLength(script));
    // The login shell may be any; what it has to understand is one quoted word.
    const words = [...this.sessionArguments(), "--", this.access.host, `exec sh -c ${quoteWord(command)}`];
    const timeoutMs = (secondsMax + this.connectTimeoutSeconds + 15) * 1000;
    const run = await runProcess("ssh", words, { ...streams, input: script, environment: sshEnvironment, timeoutMs });
    if (isEndedByItself(run)) return run;
    await this.close();
    // ssh ends a dead link much earlier, so this host still answers.
    if (run.isTimedOut) return { ...this.timedOut(secondsMax), isSlow: true };
    return retries > 0 ? this.run(script, secondsMax, retries - 1, streams) : this.explain(run.stderr);
  }

  /** Ends the connection. Safe to call twice. */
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
    // A master that was killed leaves its socket, and the next one would then refuse to share its connection.
    for (const name of readdirSync(this.directory)) {
      if (name.startsWith(`${this.index}-`)) rmSync(join(this.directory, name), { force: true });
    }
    const errorFile = join(this.directory, `${this.index}.stderr`);
    const descriptor = openSync(errorFile, "w", 0o600);
    const mastering = ["-M", "-N", "-f", "-o", `ControlPath=${this.socket}`, "-o", `ControlPersist=${idleSecondsMax}`];
    const seconds = this.connectTimeoutSeconds * 2 + 5;
    const words = [...sshArguments(this.target), ...mastering, "--", this.access.host];
    const logAnswer = logExchange(() => commandLineText("ssh", words));
    try {
      // Nothing of ours is attached to it but a file for its errors: with pipes attached we would wait for them.
      const master = spawn("ssh", words, {
        stdio: ["ignore", "ignore", descriptor],
        detached: true,
        env: { ...process.env, ...sshEnvironment },
        // The timer of `timeout` would go on where there is no ssh to start.
        signal: AbortSignal.timeout(seconds * 1000),
        killSignal: "SIGKILL",
      });
      // It ends when its other half has gone into the background, connected.
      const failure = await once(master, "exit").then(
        () => undefined,
        (error: Error) => error.message,
      );
      logAnswer(() =>
        master.killed ? "timed out" : failure === undefined ? `exit ${master.exitCode}` : "not started",
      );
      if (master.exitCode === 0) return undefined;
      // ConnectTimeout ends a connection that does not come up, so this one did.
      if (master.killed) return { ...this.timedOut(seconds), ...((await isDirect(this.access)) && { isSlow: true }) };
      return await this.explain(failure ?? (await this.firstHandWords(readFileSync(errorFile, "utf8"))));
    } finally {
      closeSync(descriptor);
    }
  }

  // A master that outlives its caller discards what the ssh to its jump host prints, and the cause is told there.
  private async firstHandWords(stderr: string): Promise<string> {
    if (!/connection closed by|kex_exchange_identification|UNKNOWN port/i.test(stderr)) return stderr;
    const words = [...sshArguments(this.target), "-o", "ControlMaster=no", "-o", "ControlPath=none"];
    const again = await runProcess("ssh", [...words, "--", this.access.host, "true"], {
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
    // The host accepted the connection. Behind a proxy, a dead host gives the same message.
    if (
      /timed out during banner exchange|Timeout, server .* not responding/.test(words) &&
      (await isDirect(this.access))
    )
      return slowNode(this.node, `${this.access.host} accepted the connection, and the ssh login timed out`);
    return unreachableNode(this.node, level, `${this.node} (${this.access.host}) cannot be reached: ${words}`);
  }

  private timedOut(seconds: number): UnreachableNode {
    const message = `${this.node} (${this.access.host}) did not answer within ${seconds} s`;
    return unreachableNode(this.node, "timeout", message);
  }

  private sessionArguments(): readonly string[] {
    return [...sshArguments(this.target), "-o", "ControlMaster=no", "-o", `ControlPath=${this.socket}`];
  }
}

/** Did the script end by itself, so that the connection still works? */
function isEndedByItself(run: ScriptRun): boolean {
  if (run.isTooMuch === true) return true;
  return run.exitCode !== sshFailedExitCode && !run.isTimedOut && run.exitCode !== undefined;
}
