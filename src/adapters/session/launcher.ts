// Starts every script of one node: as root, inside a frame, and with the sudo password if there is one.

import { createHash } from "node:crypto";
import { quoteWord } from "../../core/quote";
import type { LoggedLogin } from "../../nodes/sudo-log";
import { type Command, isConnectionLost, type ProcessChannel, type ProcessEnd, startChannel } from "../channel";
import type { LogCheck } from "../node-shell";
import { currentOperator } from "../operator";
import { runProcess } from "../run-process";
import { Frame, type FrameOptions } from "./frame";
import { framedChannel } from "./framed-channel";
import { withLogCheck } from "./log-check";
import { needsPassword, passwordRejection, sudoRefusal } from "./sudo-messages";
import { withSudoPassword } from "./sudo-password";

/** The account that Quorate logs in to. */
export interface Account {
  readonly isSudo: boolean;
  /** Equal for all links to the same user on the same machine. Default: the node's name. */
  readonly accountId?: string;
  /** The declared password. */
  readonly sudoPassword?: string | undefined;
  /** Returns the program that runs `shell` next to the first one, over the same connection if possible. */
  command(shell: string): Command;
}

/** A script that is ready to start. */
export interface Launch {
  readonly frame: Frame;
  /** Starts `command`, which must run the frame's command, and writes `first` to the script's input. */
  start(first: string, command?: Command): ProcessChannel;
}

export class Launcher {
  private password: string | undefined;

  constructor(
    private readonly node: string,
    private readonly account: Account,
  ) {}

  /** Looks up the password for a login. Returns the earlier failure if sudo has already rejected it. */
  async beforeLogin(): Promise<string | undefined> {
    if (!this.account.isSudo) return undefined;
    this.password = this.account.sudoPassword ?? (await currentOperator().sudoPassword());
    return this.password === undefined ? undefined : currentOperator().rejection(this.keyOf(this.password));
  }

  /** Asks the operator for the password if the login failed without one. Returns true if the login should be repeated. */
  async askForPassword(frame: Frame): Promise<boolean> {
    const user = frame.sudoCaller?.user;
    if (user === undefined || frame.hasBegun || this.password !== undefined || !needsPassword(frame.errors))
      return false;
    return (await currentOperator().sudoPassword(`${user} on ${this.node}`)) !== undefined;
  }

  /** Returns undefined unless the frame's script has started, and sudo records its streams. */
  loggedLogin({ isRelayedBySudo, sudoCaller }: Frame): LoggedLogin | undefined {
    if (!isRelayedBySudo || sudoCaller === undefined) return undefined;
    const machine = createHash("sha256").update(sudoCaller.machine).digest("hex").slice(0, 16);
    return { user: sudoCaller.user, machine, hasPassword: this.password !== undefined };
  }

  /** Returns why the frame's script must not run. */
  async refusalBy(check: LogCheck | undefined, frame: Frame): Promise<string | undefined> {
    const login = this.loggedLogin(frame);
    return login && check?.(login);
  }

  prepare(options: Omit<FrameOptions, "sudo">, check?: LogCheck): Launch {
    const { password, account } = this;
    const sudo = password === undefined ? "without-password" : "with-password";
    const frame = new Frame({ ...options, sudo: account.isSudo ? sudo : "none" });
    return {
      frame,
      start: (first, command = account.command(frame.command)) => {
        const program = startChannel(command, "");
        let channel = this.open(program, frame, password);
        if (check !== undefined && account.isSudo)
          channel = withLogCheck(program, channel, frame, () => this.refusalBy(check, frame));
        channel.input.write(first);
        return channel;
      },
    };
  }

  private open(program: ProcessChannel, frame: Frame, password: string | undefined): ProcessChannel {
    let channel = framedChannel(program, frame);
    let rejection: string | undefined;
    if (password !== undefined) {
      const key = this.keyOf(password);
      const onRejected = async (isWaiting: boolean) => {
        rejection = passwordRejection(this.loginOf(frame), this.account.sudoPassword !== undefined);
        await currentOperator().reject(key, rejection);
        if (isWaiting) await this.stopSudo(frame);
      };
      channel = withSudoPassword(program, channel, frame, { text: password, key, onRejected });
    }
    const ended = channel.ended.then((end): ProcessEnd => {
      const refusal = rejection ?? this.refusalOf(frame, end);
      return refusal === undefined ? end : { exitCode: 1, stderr: refusal, isSudoRefused: true };
    });
    return { ...channel, ended };
  }

  private refusalOf(frame: Frame, end: ProcessEnd): string | undefined {
    if (frame.hasBegun || frame.sudoCaller === undefined || isConnectionLost(end)) return undefined;
    return sudoRefusal(this.loginOf(frame), end.stderr);
  }

  /** Kills our own sudo at its prompt. At the end of its input, PAM would count a second failure toward locking the account. */
  private async stopSudo({ sudoCaller }: Frame): Promise<void> {
    if (sudoCaller === undefined) return;
    const { file, args, environment = {} } = this.account.command(`kill -s KILL ${quoteWord(sudoCaller.pid)}`);
    await runProcess(file, args, { environment, timeoutMs: 10_000 });
  }

  private loginOf(frame: Frame) {
    return { node: this.node, user: frame.sudoCaller?.user ?? "USER" };
  }

  private keyOf(password: string): string {
    return createHash("sha256")
      .update(`${this.account.accountId ?? this.node}\n${password}`)
      .digest("hex");
  }
}
