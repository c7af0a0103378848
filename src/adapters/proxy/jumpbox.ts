// Connects through a jumpbox with the system's `ssh -W`: one process for each connection, and no listening port.

import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { childEnvironment } from "../../core/child-environment";
import { quoteWord } from "../../core/quote";
import { registerExitCommand } from "../exit-command";
import { explainHostKey } from "../open-ssh-node/host-key";
import { classifySshError } from "../open-ssh-node/ssh-error";
import { type SshAccess, sshArguments, sshEnvironment } from "../open-ssh-node/ssh-options";
import { commandLineText, logExchange } from "../verbose-log";
import {
  type Address,
  describeHop,
  formatAddress,
  type Jumpbox,
  ProxyError,
  targetForbiddenError,
  targetUnreachableError,
} from "./route";

export interface JumpboxTunnel {
  /** Standard input and output of ssh. Closing it stops ssh. */
  readonly socket: Socket;
  /** Returns the reason why ssh failed, or undefined if ssh was not the cause. */
  diagnose(): Promise<ProxyError | undefined>;
}

const connectTimeoutSeconds = 15;
/** How long ssh may take to exit after its connection has closed. */
const exitTimeoutMs = 2000;

// ssh uses the first value of an option, so these override our usual options and the operator's configuration. The log level is INFO
// because ssh logs the reason for a failed forwarding at that level. Connection sharing is off, because ssh's master process would keep
// running after Quorate exits.
const ownOptions = ["LogLevel=INFO", "ControlMaster=no", "ControlPath=none"].flatMap((option) => ["-o", option]);

/** The process groups of the running ssh processes, in the form that `kill` expects: "-PID". */
const running = new Set<string>();
const killAtExit = registerExitCommand("kill -s KILL");

/** Starts ssh. The socket can be written to at once; ssh forwards the data when it has logged in. */
export function openJumpboxTunnel(jumpbox: Jumpbox, target: Address): JumpboxTunnel {
  const { host, port, user, identityFile } = jumpbox;
  const access: SshAccess = { kind: "ssh", host, port, user, identityFile };
  const usual = sshArguments({ access, connectTimeoutSeconds, pin: undefined });
  const args = [...ownOptions, ...usual, "-W", formatAddress(target), "--", host];
  const logAnswer = logExchange(() => commandLineText("ssh", args));
  // One socket serves as both input and output. ssh is detached, so that Ctrl-C does not cut off a running step.
  const child = spawn("/bin/sh", ["-c", 'exec ssh "$@" <&3 >&3 3>&-', "sh", ...args], {
    stdio: ["ignore", "ignore", "pipe", "pipe"],
    detached: true,
    env: childEnvironment(sshEnvironment),
  });
  const socket = child.stdio[3] as Socket;
  const errors = child.stdio[2] as Socket;
  let stderr = "";
  errors.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-8192);
  });
  const exited = new Promise<void>((resolve) => {
    child.once("close", () => resolve());
    child.once("error", (error) => {
      stderr = error.message;
      resolve();
    });
  });
  if (child.pid !== undefined) {
    const group = `-${child.pid}`;
    killAtExit(running.add(group));
    child.once("exit", (code, signal) => {
      logAnswer(() => `exit ${code ?? signal}`);
      running.delete(group);
      killAtExit(running);
    });
  }
  // Only the socket should keep this process alive. An HTTP agent unrefs an idle socket, so an idle tunnel does not delay our exit.
  child.unref();
  errors.unref();
  // ssh exits by itself unless the server keeps its half of the connection open.
  socket.once("close", () => setTimeout(() => child.kill("SIGKILL"), exitTimeoutMs).unref());
  const diagnose = async (): Promise<ProxyError | undefined> => {
    const waiting = new AbortController();
    await Promise.race([exited, sleep(exitTimeoutMs, undefined, { signal: waiting.signal })]);
    waiting.abort();
    return child.exitCode === 0 || child.exitCode === null ? undefined : sshFailure(jumpbox, access, target, stderr);
  };
  return { socket, diagnose };
}

async function sshFailure(jumpbox: Jumpbox, access: SshAccess, target: Address, stderr: string): Promise<ProxyError> {
  const reason = /open failed: ([^\r\n]*)/.exec(stderr)?.[1];
  if (reason?.startsWith("administratively prohibited")) return targetForbiddenError(jumpbox, target, reason);
  if (reason !== undefined) return targetUnreachableError(jumpbox, target, reason.replace(/^connect failed: /, ""));
  const name = describeHop(jumpbox);
  const { level, words } = classifySshError(stderr);
  if (level === "host-key") {
    const hint =
      "accept the key as shown, then run the command again; the bosh CLI skips this check, but Quorate does not";
    return new ProxyError(level, await explainHostKey(name, access), hint);
  }
  const key = quoteWord(jumpbox.identityFile);
  if (/unprotected private key file/i.test(stderr))
    return new ProxyError(
      "auth",
      `ssh ignores the key for ${name}: other users can read it`,
      `run \`chmod 600 ${key}\``,
    );
  const login = `ssh -i ${key} -p ${jumpbox.port} ${quoteWord(`${jumpbox.user}@${jumpbox.host}`)}`;
  const problem = level === "auth" ? "rejected the login" : "is unreachable";
  return new ProxyError(
    level,
    `${name} ${problem}: ${words}`,
    `check ${jumpbox.variable}, and that \`${login}\` works`,
  );
}
