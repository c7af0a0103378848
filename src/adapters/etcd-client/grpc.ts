// Makes gRPC calls to etcd over a pair of byte streams. Every unary call is limited in time and size, and every failure is returned.

import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type IncomingHttpHeaders,
} from "node:http2";
import { unescape as percentDecode } from "node:querystring";
import { Duplex, type Readable, type Writable } from "node:stream";
import { oneLine } from "../../core/printable";
import type { FailedAnswer } from "../../etcd/observation";
import { explainStatus } from "../../etcd/probe/api-calls";
import { failed } from "../../etcd/probe/tool-output";
import { framed, MessageSplitter, prefixBytes } from "./grpc-messages";

/** A connection to etcd's client port, after TLS. */
export interface Pipe {
  readonly input: Writable;
  readonly output: Readable;
  /** Resolves with the reason when the connection has ended. Never rejects. */
  readonly ended: Promise<FailedAnswer>;
  /** How long the pipe took to open, which is at least one round trip. Every call gets this much more time. Default: 0. */
  readonly delayMs?: number;
  close(): Promise<void>;
}

/** The largest response, the member list, has about 150 bytes for each member. */
const responseBytesMax = 256 * 1024;
/** Ends a flood of frames that belong to no call. */
const connectionBytesMax = 16 * 1024 * 1024;
/** How far etcd may be ahead of a stream's reader. HTTP/2's default of 64 KiB would allow only that much for each round trip. */
const windowBytes = 4 * 1024 * 1024;

export interface StreamOptions {
  /** From a login. Default: none. */
  readonly token?: string;
  /** The call fails if the reader has waited this long for data. Default: no limit. */
  readonly silenceMs?: number;
  /** Keeps the request open, as a watch needs. The member ends such a call when it loses its leader. */
  readonly staysOpen?: boolean;
}

export type GrpcCalls = Pick<GrpcConnection, "call" | "stream" | "close">;

export class GrpcConnection {
  /** Why the connection can take no more calls. Undefined while it is open. */
  failure: FailedAnswer | undefined;
  private readonly session: ClientHttp2Session;
  private readonly pending = new Set<(failure: FailedAnswer) => void>();
  private receivedBytes = 0;
  private hasSettings = false;

  constructor(private readonly pipe: Pipe) {
    const send = (bytes: Buffer, done: () => void) => {
      pipe.input.write(bytes);
      done();
    };
    const socket = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _encoding, done) => send(chunk, done),
      writev: (chunks, done) => send(Buffer.concat(chunks.map(({ chunk }) => chunk)), done),
    });
    // A member that is shutting down sends GOAWAY, and then waits for up to a second until its clients have disconnected.
    socket.once("finish", () => this.fail(this.explain()));
    this.session = connect("https://etcd", { createConnection: () => socket, settings: { enablePush: false } });
    this.session.once("remoteSettings", () => {
      this.hasSettings = true;
    });
    this.session.on("error", (error) => this.fail(this.explain(error)));
    this.session.once("close", () => this.fail(this.explain()));
    pipe.output.on("data", (chunk: Buffer) => {
      this.receivedBytes += chunk.length;
      if (this.receivedBytes > connectionBytesMax) this.fail(failed("garbage", "the endpoint sent too much data"));
      if (this.failure === undefined) socket.push(chunk);
    });
    pipe.output.resume();
    void pipe.ended.then((failure) => this.fail(failure));
  }

  /** Returns the response message. With `requiresLeader`, a member without a leader rejects the call instead of waiting for one. */
  call(
    method: string,
    request: Buffer,
    timeoutMs: number,
    requiresLeader: boolean,
    token?: string,
  ): Promise<Buffer | FailedAnswer> {
    if (this.failure !== undefined) return Promise.resolve(this.failure);
    if (this.session.closed || this.session.destroyed) return Promise.resolve(this.explain());
    return new Promise((resolve) => {
      const stream = this.request(method, requiresLeader, token);
      const finish = (result: Buffer | FailedAnswer) => {
        clearTimeout(timer);
        this.pending.delete(finish);
        resolve(result);
      };
      const cancel = (failure: FailedAnswer) => {
        finish(failure);
        stream.close(constants.NGHTTP2_CANCEL);
      };
      const timer = setTimeout(
        () => {
          cancel(this.notHttp2() ?? failed("no-answer", `etcd did not respond to ${method} in time`));
        },
        timeoutMs + (this.pipe.delayMs ?? 0),
      );
      this.pending.add(finish);
      const headers: IncomingHttpHeaders = {};
      const chunks: Buffer[] = [];
      let bytes = 0;
      stream.on("response", (received) => Object.assign(headers, received));
      stream.on("trailers", (received) => Object.assign(headers, received));
      stream.on("data", (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > responseBytesMax) cancel(failed("garbage", `the response to ${method} is too large`));
        else chunks.push(chunk);
      });
      stream.on("error", (error) => finish(this.explain(error)));
      stream.on("close", () => {
        const isCutOff = headers["grpc-status"] === undefined && stream.rstCode !== constants.NGHTTP2_NO_ERROR;
        // An idle watch receives only the responses to such calls, which are no flood.
        if (!isCutOff) this.receivedBytes = 0;
        finish(isCutOff ? this.explain() : readResult(method, headers, Buffer.concat(chunks)));
      });
      stream.end(framed(request));
    });
  }

  /** Yields the response messages, and then a failure if the call did not succeed. A slow reader slows etcd down. */
  async *stream(method: string, request: Buffer, options: StreamOptions): AsyncGenerator<Buffer | FailedAnswer> {
    if (this.failure !== undefined || this.session.closed || this.session.destroyed)
      return yield this.failure ?? this.explain();
    this.session.settings({ initialWindowSize: windowBytes });
    this.session.setLocalWindowSize(2 * windowBytes);
    const stream = this.request(method, options.staysOpen === true, options.token);
    const headers: IncomingHttpHeaders = {};
    stream.on("response", (received) => Object.assign(headers, received));
    stream.on("trailers", (received) => Object.assign(headers, received));
    if (options.staysOpen === true) stream.write(framed(request));
    else stream.end(framed(request));
    let isWaiting = true;
    // The pipe does not keep this process alive, so the timer also runs if there is no limit.
    const timer = setInterval(() => {
      if (isWaiting && options.silenceMs !== undefined)
        this.fail(failed("no-answer", `etcd stopped responding to ${method}`));
    }, options.silenceMs ?? 60_000);
    const splitter = new MessageSplitter();
    try {
      for await (const chunk of stream) {
        isWaiting = false;
        this.receivedBytes = 0;
        const messages = splitter.push(chunk);
        if (messages === undefined) return yield failed("garbage", `the response to ${method} is invalid`);
        yield* messages;
        isWaiting = true;
        timer.refresh();
      }
      const failure = headers["grpc-status"] === undefined ? this.explain() : statusFailure(method, headers);
      if (failure !== undefined) yield this.failure ?? failure;
      else if (splitter.hasPartialMessage) yield failed("garbage", `the response to ${method} is incomplete`);
    } catch (error) {
      const reported = headers["grpc-status"] === undefined ? undefined : statusFailure(method, headers);
      yield reported ?? this.failure ?? this.explain(error as NodeJS.ErrnoException);
    } finally {
      clearInterval(timer);
      stream.destroy();
    }
  }

  /** Safe to call twice. */
  close(): Promise<void> {
    this.fail(failed("not-asked", "the connection to etcd was closed before it responded"));
    return this.pipe.close();
  }

  private request(method: string, requiresLeader: boolean, token = ""): ClientHttp2Stream {
    return this.session.request({
      ":method": "POST",
      ":path": `/etcdserverpb.${method}`,
      "content-type": "application/grpc",
      te: "trailers",
      // Source: etcd api/v3rpc/rpctypes/md.go.
      ...(requiresLeader && { hasleader: "true" }),
      ...(token !== "" && { token }),
    });
  }

  private fail(failure: FailedAnswer): void {
    if (this.failure !== undefined) return;
    this.failure = failure;
    for (const finish of this.pending) finish(failure);
    this.session.destroy();
    void this.pipe.close();
  }

  private notHttp2(): FailedAnswer | undefined {
    return this.receivedBytes > 0 && !this.hasSettings
      ? failed("garbage", "the endpoint does not respond with HTTP/2")
      : undefined;
  }

  private explain(error?: NodeJS.ErrnoException): FailedAnswer {
    if (error?.code === "ERR_HTTP2_ERROR") return failed("garbage", `invalid HTTP/2 response: ${error.message}`);
    return this.notHttp2() ?? failed("no-connection", "etcd closed the connection");
  }
}

function statusFailure(method: string, headers: IncomingHttpHeaders): FailedAnswer | undefined {
  const status = String(headers["grpc-status"]);
  if (!/^[0-9]{1,2}$/.test(status)) return failed("garbage", `the response to ${method} has no gRPC status`);
  const message = percentDecode(String(headers["grpc-message"] ?? ""));
  return status === "0" ? undefined : explainStatus(Number(status), oneLine(message, "; "));
}

function readResult(method: string, headers: IncomingHttpHeaders, body: Buffer): Buffer | FailedAnswer {
  const failure = statusFailure(method, headers);
  if (failure !== undefined) return failure;
  const isOneMessage =
    body.length >= prefixBytes && body[0] === 0 && body.readUInt32BE(1) === body.length - prefixBytes;
  return isOneMessage ? body.subarray(prefixBytes) : failed("garbage", `the response to ${method} is incomplete`);
}
