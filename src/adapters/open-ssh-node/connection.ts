// The ssh connection to one node. The ssh process that runs the node's session is also the control master, so further channels need
// no login. It exits with the session, which ends when this process closes its input or exits. If sshd refuses a further channel
// (MaxSessions), ssh logs in again for that channel.

import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { defaultProbeTimeoutSeconds } from "../../core/probe-timeout";
import { quoteWord } from "../../core/quote";
import type { UnreachableNode } from "../../nodes/observation";
import { type Command, isConnectionLost } from "../channel";
import { type ScriptRun, slowNode, unreachableNode } from "../script-run";
import type { Starting, Transport } from "../session/session-link";
import type { Reply } from "../session/shell-session";
import { softConcurrencyLimit } from "../soft-limit";
import { explainHostKey, isDirect } from "./host-key";
import { type KeyFile, openKeyFile } from "./key-file";
import { classifySshError } from "./ssh-error";
import { type SshAccess, type SshTarget, sshArguments, sshEnvironment } from "./ssh-options";

/**
 * Limits concurrent logins for the whole process. The nodes may share a jump host, which drops connections once ten are logging in
 * (sshd, MaxStartups). After `patienceMs`, a login stops counting toward the `usual` limit, because it has probably passed the jump host
 * and is waiting for a dead node.
 */
const limitLogins = softConcurrencyLimit({ usual: 8, patienceMs: 3000, most: 32 });

export class SshConnection implements Transport {
  readonly isSudo: boolean;
  readonly accountId: string;
  readonly sudoPassword: string | undefined;
  private target: SshTarget;
  private readonly key: KeyFile | undefined;

  /** `index` gives each node unique file names in the shared directory. */
  constructor(
    private readonly node: string,
    private readonly access: SshAccess,
    private readonly directory: string,
    private readonly index: number,
  ) {
    this.isSudo = access.sudo ?? true;
    this.accountId = JSON.stringify([access.user, access.host, access.port, access.jumpHost]);
    this.sudoPassword = access.sudoPassword;
    const pin = { file: join(directory, `${index}.known_hosts`), alias: `quorate-${node}` };
    if (access.hostKey !== undefined) writeFileSync(pin.file, `${pin.alias} ${access.hostKey}\n`, { mode: 0o600 });
    if (access.privateKey !== undefined) this.key = openKeyFile(join(directory, `${index}.key`), access.privateKey);
    this.target = {
      access: this.key === undefined ? access : { ...access, identityFile: this.key.path },
      connectTimeoutSeconds: defaultProbeTimeoutSeconds,
      pin: access.hostKey === undefined ? undefined : pin,
    };
  }

  connect(
    shell: string,
    connectTimeoutSeconds: number,
    start: (command: Command) => Starting,
  ): Promise<Reply | UnreachableNode> {
    this.target = { ...this.target, connectTimeoutSeconds };
    return limitLogins(async () => {
      // A killed master leaves its socket behind, and the next master would then refuse to share its connection.
      for (const name of this.sockets()) rmSync(join(this.directory, name), { force: true });
      const starting = start(this.ssh(["ControlMaster=yes", "ControlPersist=no"], shell));
      const seconds = connectTimeoutSeconds * 2 + 5;
      let isLoginLate = false;
      const timer = setTimeout(() => {
        // ssh creates the socket once it has logged in.
        isLoginLate = this.sockets().length === 0;
        if (isLoginLate) starting.abandon();
      }, seconds * 1000);
      const reply = await starting.reply;
      clearTimeout(timer);
      if (!isLoginLate) return reply;
      // ConnectTimeout did not trigger, so the connection was established and the login is slow.
      const message = `${this.node} (${this.access.host}) did not respond within ${seconds} s`;
      return (await isDirect(this.access))
        ? slowNode(this.node, message)
        : unreachableNode(this.node, "timeout", message);
    });
  }

  command(shell: string): Command {
    return this.ssh(["ControlMaster=no"], shell);
  }

  async explainLoss(run: ScriptRun): Promise<UnreachableNode | undefined> {
    if (run.isTooMuch === true || run.isTimedOut) return undefined;
    if (!isConnectionLost(run)) return undefined;
    const { level, words } = classifySshError(run.stderr);
    if (level === "host-key") {
      return unreachableNode(this.node, level, await explainHostKey(this.node, this.access));
    }
    if (level === "auth" && this.key !== undefined && run.stderr.includes(`Load key "${this.key.path}"`)) {
      const problem = "ssh cannot read the declared privateKey; check the key with `ssh-keygen -y -f KEY_FILE`";
      return unreachableNode(this.node, level, `${this.node} (${this.access.host}) is unreachable: ${problem}`);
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

  /** Releases the declared private key. Call it once, after the last ssh process has exited. */
  close(): void {
    this.key?.close();
  }

  private ssh(sharing: readonly string[], shell: string): Command {
    const options = [...sharing, `ControlPath=${join(this.directory, `${this.index}-%C`)}`].flatMap((option) => [
      "-o",
      option,
    ]);
    // The login shell may be any shell, so it only needs to parse one quoted argument.
    const args = [...sshArguments(this.target), ...options, "--", this.access.host, `exec sh -c ${quoteWord(shell)}`];
    return { file: "ssh", args, environment: sshEnvironment };
  }

  private sockets(): readonly string[] {
    return readdirSync(this.directory).filter((name) => name.startsWith(`${this.index}-`));
  }
}
