// One shell on a node that answers requests, one at a time. It never keeps this process alive between requests.

import { renderRequest, SentTexts } from "../../control-plane/probe/session-script";
import type { ProcessChannel } from "../channel";
import { outputBytesMax, tooMuchOutput } from "../run-process";
import { newBoundary, type ScriptRun } from "../script-run";
import { logExchange, sizeText } from "../verbose-log";
import type { Frame } from "./frame";

/** The output of a request. If it is not answered, the session has ended, and `exitCode` and `stderr` are those of the session. */
export interface Reply extends ScriptRun {
  readonly isAnswered: boolean;
  readonly boundary: string;
}

type Ending = "answered" | "timed-out" | "too-much" | "ended";

/** Longer than the line that ends an answer. */
const overlapCharacters = 64;

const justNowMs = 100;

/** sudo may only run `timeout`, so a session has a limit. The session's own watchdog ends it long before. */
export const sessionSecondsMax = 7 * 24 * 3600;

export class ShellSession {
  readonly texts = new SentTexts();
  /** True while a probe or a step is using the session. `SessionLink` sets and clears it. */
  isTaken = true;
  private hasEnded = false;
  private chunks: Buffer[] = [];
  private receivedBytes = 0;
  private tail = "";
  private answeredAtMs = Number.NEGATIVE_INFINITY;
  /** How long the first request took, which includes several round trips. Every later request gets this much more time. */
  private delayMs: number | undefined;
  private pending: { readonly lastLine: RegExp; readonly finish: (ending: Ending) => void } | undefined;
  private readonly heartbeat: NodeJS.Timeout;

  /** The shell exits when it has received nothing for `silenceSeconds` between requests. */
  constructor(
    private readonly node: string,
    private readonly channel: ProcessChannel,
    readonly frame: Frame,
    private readonly silenceSeconds: number,
  ) {
    channel.output.on("data", (chunk: Buffer) => this.receive(chunk));
    // The output ends first if ssh keeps running for other channels.
    channel.output.once("close", () => this.end("ended"));
    void channel.ended.then(() => this.end("ended"));
    this.heartbeat = setInterval(() => this.tell(`renew ${silenceSeconds}`), silenceSeconds * 250).unref();
  }

  get isOpen(): boolean {
    return !this.hasEnded;
  }

  /** True if the last request has only just ended, so its checks on the node still hold. */
  get hasJustAnswered(): boolean {
    return performance.now() - this.answeredAtMs < justNowMs;
  }

  /** Sends a request and waits for its answer. The session is killed if the answer is late or too long. Never throws. */
  async ask(commands: readonly string[], timeoutSeconds: number): Promise<Reply> {
    const boundary = newBoundary();
    const request = renderRequest(commands, boundary, timeoutSeconds + this.silenceSeconds);
    const logAnswer = logExchange(() => `${this.node}: request of ${sizeText(request)}`);
    const startedAtMs = performance.now();
    const timer = setTimeout(() => this.end("timed-out"), timeoutSeconds * 1000 + (this.delayMs ?? 0));
    const ending = await new Promise<Ending>((finish) => {
      if (this.hasEnded) return finish("ended");
      this.pending = { lastLine: new RegExp(`@${boundary} done\\r?\\n`), finish };
      this.channel.input.write(request);
    });
    clearTimeout(timer);
    const stdout = Buffer.concat(this.chunks);
    this.chunks = [];
    this.receivedBytes = 0;
    logAnswer(() => `${this.node}: ${ending.replace("-", " ")}, ${sizeText(stdout)}`);
    if (ending === "answered") {
      this.answeredAtMs = performance.now();
      this.delayMs ??= this.answeredAtMs - startedAtMs;
      return { boundary, isAnswered: true, stdout, stderr: "", exitCode: 0, isTimedOut: false };
    }
    await this.close();
    const run =
      ending === "too-much"
        ? tooMuchOutput
        : { ...(await this.channel.ended), stdout, isTimedOut: ending === "timed-out" };
    return { ...run, boundary, isAnswered: false };
  }

  /** Sends a command that prints nothing. It runs after any pending request. */
  tell(command: string): void {
    if (!this.hasEnded) this.channel.input.write(`${command}\n`);
  }

  /** Gives up on the pending request, as if it had timed out. */
  abandon(): void {
    this.end("timed-out");
  }

  /** Lets the shell clean up and exit. Safe to call twice. */
  close(): Promise<void> {
    this.end("ended");
    return this.channel.close();
  }

  private receive(chunk: Buffer): void {
    if (this.hasEnded) return;
    this.receivedBytes += chunk.length;
    this.chunks.push(chunk);
    const text = this.tail + chunk.toString("latin1");
    this.tail = text.slice(-overlapCharacters);
    if (this.receivedBytes > outputBytesMax) this.end("too-much");
    else if (this.pending?.lastLine.test(text) === true) this.finish("answered");
  }

  private end(ending: Exclude<Ending, "answered">): void {
    this.hasEnded = true;
    clearInterval(this.heartbeat);
    if (ending !== "ended") this.channel.kill();
    this.finish(ending);
  }

  private finish(ending: Ending): void {
    this.pending?.finish(ending);
    this.pending = undefined;
  }
}
