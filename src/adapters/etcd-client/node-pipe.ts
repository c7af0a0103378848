// Opens connections to a node's etcd through `openssl s_client` on that node (templates/etcd/probe/pipe.hbs).

import { randomBytes } from "node:crypto";
import { scaleLimit } from "../../core/probe-timeout";
import type { FailedAnswer } from "../../etcd/observation";
import { explainPipeEnd, type PipeTarget, renderPipeScript } from "../../etcd/probe/tls-pipe";
import { failed } from "../../etcd/probe/tool-output";
import type { Channel, NodeShell } from "../node-shell";
import type { Pipe } from "./grpc";

/** The endpoint may lead to another machine, whose listener cannot be seen from the node. So a refusal is checked again this often. */
const refusalSecondsMax = 10;
/** The node ends a pipe after this time, or with its session. A caller that still needs it reconnects, with the current certificates. */
const pipeSecondsMax = 24 * 3600;
/** Limits what a faulty node may print in place of the script's next line. */
const noiseCharactersMax = 64 * 1024;

/** A script that has started and has not connected yet. */
interface Waiting {
  readonly channel: Channel;
  readonly marker: string;
}

export class NodePipes {
  private waiting: Waiting | undefined;
  /** The last refused connection, and the sockets that were listening on etcd's port just before it. */
  private refusal: { readonly failure: FailedAnswer; readonly listeners: string; readonly atMs: number } | undefined;
  private isClosed = false;

  constructor(
    private readonly shell: Pick<NodeShell, "openChannel">,
    private readonly target: PipeTarget,
  ) {}

  /** While a member stays down, this starts no ssh and no openssl: the waiting script only reports that nothing new is listening. */
  async dial(timeoutSeconds: number): Promise<Pipe | FailedAnswer> {
    const kept = this.replaceWaiting(undefined);
    kept?.channel.input.write("check\n");
    const script = kept ?? (await this.start());
    if ("kind" in script) return script;
    const { channel, marker } = script;
    const ended = channel.ended.then(({ stderr }) => explainPipeEnd(this.target, marker, stderr));
    const startedAtMs = performance.now();
    const listeners = await readListeners(script, ended, scaleLimit(10, timeoutSeconds));
    if (typeof listeners !== "string" || this.isClosed) {
      await channel.close();
      if (kept !== undefined && !this.isClosed) return this.dial(timeoutSeconds);
      return typeof listeners === "string" ? ended : listeners;
    }
    const { refusal } = this;
    if (refusal?.listeners === listeners && performance.now() - refusal.atMs < refusalSecondsMax * 1000) {
      void this.replaceWaiting(script)?.channel.close();
      return refusal.failure;
    }
    this.refusal = undefined;
    channel.input.write("connect\n");
    void ended.then((failure) => {
      if (failure.failure === "refused") this.refusal = { failure, listeners, atMs: performance.now() };
    });
    const delayMs = performance.now() - startedAtMs;
    return { input: channel.input, output: channel.output, ended, delayMs, close: () => channel.close() };
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.waiting?.channel.close();
  }

  private replaceWaiting(next: Waiting | undefined): Waiting | undefined {
    const former = this.waiting;
    this.waiting = next;
    return former;
  }

  private async start(): Promise<Waiting | FailedAnswer> {
    const marker = `@${randomBytes(16).toString("hex")}`;
    const channel = await this.shell.openChannel(renderPipeScript(this.target, marker, pipeSecondsMax), pipeSecondsMax);
    return "kind" in channel ? failed("not-asked", channel.message) : { channel, marker };
  }
}

/** Reads the script's next line. The script prints nothing after it until it gets a request. */
function readListeners(
  { channel, marker }: Waiting,
  ended: Promise<FailedAnswer>,
  seconds: number,
): Promise<string | FailedAnswer> {
  return new Promise((resolve) => {
    const line = new RegExp(`^${marker} listeners ([0-9,]*)\n`, "m");
    let text = "";
    const finish = (result: string | FailedAnswer) => {
      clearTimeout(timer);
      channel.output.off("data", read);
      resolve(result);
    };
    const read = (chunk: Buffer) => {
      text += chunk.toString("latin1");
      const listeners = line.exec(text)?.[1];
      if (listeners !== undefined) finish(listeners);
      else if (text.length > noiseCharactersMax) finish(failed("not-asked", "the node printed too much output"));
    };
    const timer = setTimeout(
      () => finish(failed("not-asked", `openssl did not start in ${seconds} s`)),
      seconds * 1000,
    );
    channel.output.on("data", read);
    void ended.then(finish);
  });
}
