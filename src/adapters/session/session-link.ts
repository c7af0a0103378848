// The link to one node. Probes and steps are requests to a session, a shell that stays open for the whole run. Only binary streams
// get a channel of their own.

import { renderSessionStart, stepCommands } from "../../control-plane/probe/session-script";
import { quoteWord } from "../../core/quote";
import type { LockOutcome } from "../../core/step";
import type { UnreachableNode } from "../../nodes/observation";
import type { Command } from "../channel";
import type { NodeLink } from "../node-link";
import type { Channel, LogCheck, SectionsAnswer, SectionsRequest } from "../node-shell";
import { runToEnd, textOf } from "../run-process";
import { type RunScript, type ScriptRun, slowNode, unreachableNode } from "../script-run";
import { logProbeSections } from "../verbose-nodes";
import { withDatabaseTime } from "./database-time";
import { type Account, type Launch, Launcher } from "./launcher";
import { failedShell, refusedRun, sectionsOf, stepRunOf } from "./replies";
import { RunLock } from "./run-lock";
import { type Reply, ShellSession, sessionSecondsMax } from "./shell-session";

/** How shell commands reach a node. */
export interface Transport extends Account {
  /** Logs in and runs `shell`. `start` starts the program and asks for a first reply. */
  connect(
    shell: string,
    timeoutSeconds: number,
    start: (command: Command) => Starting,
  ): Promise<Reply | UnreachableNode>;
  /** Returns why the connection was lost, or undefined if it was the shell on the node that ended. */
  explainLoss(run: ScriptRun): Promise<UnreachableNode | undefined>;
}

export interface Starting {
  readonly reply: Promise<Reply>;
  /** Gives up on the reply. */
  abandon(): void;
}

export interface LinkOptions {
  /** The timeout for a login, unless a probe has its own. */
  readonly timeoutSeconds: number;
  /** The session on the node ends when it has not heard from this process for so long. Default: 60. */
  readonly silenceSeconds?: number | undefined;
  /** Links with the same ID share the node's lock. Letters and digits. Default: one for the whole process. */
  readonly runId?: string;
}

/** The first session, which also carries the connection, and the sessions that were opened while it was busy. */
interface Connection {
  readonly id: string;
  readonly sessions: [ShellSession, ...ShellSession[]];
  /** The first session's temporary directory on the node. */
  readonly directory: string;
}

interface Failure {
  readonly failure: UnreachableNode;
  /** Set if the node was reached, but the session could not start. */
  readonly isReached?: boolean;
}

/** Time for a script to be killed after its timeout, and for its output to arrive. */
const marginSeconds = 15;

export class SessionLink implements NodeLink {
  private connection: Connection | undefined;
  private connecting: Promise<Connection | Failure> | undefined;
  private isClosed = false;
  private timeoutSeconds: number;
  private readonly silenceSeconds: number;
  private readonly launcher: Launcher;
  private readonly runLock: RunLock;

  constructor(
    private readonly node: string,
    private readonly transport: Transport,
    options: LinkOptions,
  ) {
    this.timeoutSeconds = options.timeoutSeconds;
    this.silenceSeconds = options.silenceSeconds ?? 60;
    this.launcher = new Launcher(node, transport);
    this.runLock = new RunLock(node, options.runId);
  }

  runSections(request: SectionsRequest): Promise<SectionsAnswer | UnreachableNode> {
    return withDatabaseTime(request, (sections) => this.askSections(sections));
  }

  private async askSections(request: SectionsRequest, retries = 1): Promise<SectionsAnswer | UnreachableNode> {
    this.timeoutSeconds = request.timeoutSeconds;
    const taken = await this.take();
    if ("failure" in taken) return taken.failure;
    const { session, id } = taken;
    const longest = Math.max(0, ...request.sections.map(({ deadlineSeconds }) => deadlineSeconds));
    const secondsMax = (request.first?.deadlineSeconds ?? 0) + longest + this.timeoutSeconds;
    const isFollowUp = request.isFollowUp === true && session.hasJustAnswered;
    const login = this.launcher.loggedLogin(session.frame);
    const secrets = login && (await request.withhold?.(login));
    const commands = session.texts.sectionCommands({ ...request, isFollowUp }, secrets);
    const reply = await session.ask(commands, secondsMax);
    session.isTaken = false;
    if (reply.isAnswered) {
      const sections = sectionsOf(reply);
      logProbeSections(this.node, sections);
      return { sections, connection: id };
    }
    // The node is only slow: if it were dead, ssh's keepalive would have closed the connection before this timeout.
    if (reply.isTimedOut) return slowNode(this.node, `the probe did not finish in ${secondsMax} s`);
    // A probe is read-only, so it can be repeated.
    if (retries > 0 && reply.isTooMuch !== true) return this.askSections(request, retries - 1);
    return (await this.transport.explainLoss(reply)) ?? failedShell(this.node, reply);
  }

  async lock(retries = 1): Promise<LockOutcome> {
    if (this.runLock.isHeld) return { kind: "held" };
    const taken = await this.take();
    if ("failure" in taken) return { kind: "interrupted", message: taken.failure.message };
    const outcome = await this.runLock.take(taken.session, this.patienceSeconds(0));
    taken.session.isTaken = false;
    return outcome.kind === "interrupted" && retries > 0 ? this.lock(retries - 1) : outcome;
  }

  unlock(): void {
    this.runLock.release();
  }

  readonly run: RunScript = async (...args) => {
    const result = await this.runStep(...args);
    if (!("kind" in result)) this.runLock.noteStep(result);
    return result;
  };

  private async runStep(...[text, secondsMax, streams, check]: Parameters<RunScript>): ReturnType<RunScript> {
    const taken = await this.takeAnswering();
    const script = this.runLock.cover(text);
    if ("failure" in taken) {
      if (taken.failure.level === "sudo") return refusedRun(taken.failure.message);
      // A step needs no temporary directory, so it may work where a session does not. Otherwise it reports its own error.
      return taken.isReached === true ? this.runApart(script, secondsMax, streams, check) : taken.failure;
    }
    const refusal = await this.launcher.refusalBy(check, taken.session.frame);
    if (refusal !== undefined || streams !== undefined) {
      taken.session.isTaken = false;
      return refusal !== undefined ? refusedRun(refusal) : this.runApart(script, secondsMax, streams, check);
    }
    const deadlineMs = performance.now() + secondsMax * 1000;
    const reply = await taken.session.ask(stepCommands(script, secondsMax), this.patienceSeconds(secondsMax));
    taken.session.isTaken = false;
    if (!reply.isAnswered) return (await this.transport.explainLoss(reply)) ?? reply;
    const run = stepRunOf(reply);
    // The shell reports SIGKILL as 137, which is also how a timeout can end.
    return run.exitCode === 137 && performance.now() < deadlineMs ? { ...run, exitCode: undefined } : run;
  }

  async openChannel(script: string, secondsMax: number, check?: LogCheck): Promise<Channel | UnreachableNode> {
    const connection = await this.connect();
    if ("failure" in connection) return connection.failure;
    const refusal = await this.launcher.refusalBy(check, connection.sessions[0].frame);
    if (refusal !== undefined) return unreachableNode(this.node, "sudo", refusal);
    // When the session ends, it stops every script that has such a file open.
    const text = `umask 077\nexec 6>${quoteWord(connection.directory)}/channel.$$\n${script}`;
    const options = { secondsMax, scriptBytes: Buffer.byteLength(text), isInteractive: true };
    return this.launcher.prepare(options, check).start(text);
  }

  /** Closes the connection for good. Safe to call twice. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.connecting;
    await this.disconnect();
  }

  private async runApart(...[script, secondsMax, streams, check]: Parameters<RunScript>) {
    const scriptBytes = streams && Buffer.byteLength(script);
    const channel = this.launcher.prepare({ secondsMax, scriptBytes, isInteractive: false }, check).start(script);
    const run = await runToEnd(channel, this.patienceSeconds(secondsMax) * 1000, streams);
    return (await this.transport.explainLoss(run)) ?? run;
  }

  /** Like `take`, but first checks that the session still answers. A step cannot be sent again if that turns out later. */
  private async takeAnswering(retries = 1): ReturnType<SessionLink["take"]> {
    const taken = await this.take();
    if ("failure" in taken) return taken;
    const reply = await taken.session.ask([], this.patienceSeconds(0));
    if (reply.isAnswered) return taken;
    return retries > 0 ? this.takeAnswering(retries - 1) : this.explain(reply);
  }

  /** Takes an idle session, or opens one. */
  private async take(): Promise<{ readonly session: ShellSession; readonly id: string } | Failure> {
    const connection = await this.connect();
    if ("failure" in connection) return connection;
    const { sessions, id } = connection;
    const idle = sessions.find(({ isOpen, isTaken }) => isOpen && !isTaken);
    if (idle !== undefined) {
      idle.isTaken = true;
      return { session: idle, id };
    }
    const { session, reply } = this.start(this.prepareSession());
    sessions.push(session);
    return (await reply).isAnswered ? { session, id } : this.explain(await reply);
  }

  private async connect(): Promise<Connection | Failure> {
    // A probe that close() has cut short must not reconnect.
    if (this.isClosed)
      return { failure: unreachableNode(this.node, "connect", `the connection to ${this.node} is closed`) };
    if (this.connection?.sessions[0].isOpen === true) return this.connection;
    this.connecting ??= this.logIn().finally(() => {
      this.connecting = undefined;
    });
    return this.connecting;
  }

  private async logIn(): Promise<Connection | Failure> {
    await this.disconnect();
    const rejection = await this.launcher.beforeLogin();
    // guard: sudo-password-rejected-earlier
    if (rejection !== undefined) return { failure: unreachableNode(this.node, "sudo", rejection) };
    const launch = this.prepareSession();
    let session: ShellSession | undefined;
    const reply = await this.transport.connect(launch.frame.command, this.timeoutSeconds, (command) => {
      const started = this.start(launch, command);
      session = started.session;
      return { reply: started.reply, abandon: () => started.session.abandon() };
    });
    if ("kind" in reply) return { failure: reply };
    // The operator types between two logins, so that no timeout runs meanwhile.
    if (await this.launcher.askForPassword(launch.frame)) return this.logIn();
    const directory = new RegExp(`@${reply.boundary} directory (/[\\w./-]+)`).exec(textOf(reply))?.[1];
    if (session === undefined || !reply.isAnswered || directory === undefined) {
      await session?.close();
      return this.explain(reply);
    }
    session.isTaken = false;
    this.connection = { id: reply.boundary, sessions: [session], directory };
    return this.connection;
  }

  private start(launch: Launch, command?: Command) {
    const channel = launch.start(renderSessionStart(), command);
    const session = new ShellSession(this.node, channel, launch.frame, this.silenceSeconds);
    // sudo alone can take half a minute when DNS is down.
    const reply = session.ask(
      [`start_watchdog ${this.silenceSeconds}`, this.runLock.sessionCommand, "print_directory"],
      this.patienceSeconds(3 * this.timeoutSeconds),
    );
    return { session, reply };
  }

  private async disconnect(): Promise<void> {
    const sessions = this.connection?.sessions ?? [];
    this.connection = undefined;
    await Promise.all(sessions.map((session) => session.close()));
  }

  private async explain(reply: Reply): Promise<Failure> {
    if (reply.isTimedOut) return { failure: slowNode(this.node, `the shell on ${this.node} did not respond in time`) };
    const lost = await this.transport.explainLoss(reply);
    return lost === undefined ? { failure: failedShell(this.node, reply), isReached: true } : { failure: lost };
  }

  private prepareSession(): Launch {
    return this.launcher.prepare({ secondsMax: sessionSecondsMax, isInteractive: true });
  }

  private patienceSeconds(secondsMax: number): number {
    return secondsMax + this.timeoutSeconds + marginSeconds;
  }
}
