// Makes etcd calls as a user with a password. Each connection logs in at its own member, and again when its token has expired.
// A login needs a quorum, and a learner rejects it. Source: etcd server/etcdserver/v3_server.go Authenticate.

import { setTimeout as sleep } from "node:timers/promises";
import { readFields, writeMessage } from "../../core/protobuf";
import type { EtcdLogin } from "../../etcd/login";
import type { FailedAnswer } from "../../etcd/observation";
import { memberListCall, readCall, statusCall } from "../../etcd/probe/api-calls";
import { failed } from "../../etcd/probe/tool-output";
import { type GrpcCalls, GrpcConnection, type Pipe, type StreamOptions } from "./grpc";

type Result = Buffer | FailedAnswer;

/** Most etcd versions serve these without a login, so they still work on a learner and without a quorum. */
const openMethods = [statusCall.method, memberListCall.method];
const retryMs = 50;
const streamLoginMs = 30_000;

/** Without a login, etcd takes the user from the client certificate. */
export function connectAs(login: EtcdLogin | undefined, pipe: Pipe): GrpcCalls {
  const connection = new GrpcConnection(pipe);
  return login === undefined ? connection : new LoggedInCalls(connection, login);
}

class LoggedInCalls implements GrpcCalls {
  /** The token is empty if authentication is disabled. Calls that overlap share one login. */
  private token: Promise<string | FailedAnswer> | undefined;

  constructor(
    private readonly connection: GrpcConnection,
    private readonly login: EtcdLogin,
  ) {}

  async call(method: string, request: Buffer, timeoutMs: number, requiresLeader: boolean): Promise<Result> {
    if (!openMethods.includes(method)) return this.callWithToken(method, request, timeoutMs);
    const anonymous = await this.connection.call(method, request, timeoutMs, requiresLeader);
    if (!hasFailed(anonymous, "denied")) return anonymous;
    const endMs = performance.now() + timeoutMs;
    for (;;) {
      const result = await this.callWithToken(method, request, timeoutMs);
      if (!hasFailed(result, "no-leader")) return result;
      // Wait for an election, and then report a timeout, as etcdctl does.
      if (performance.now() >= endMs) return failed("no-answer", "could not log in to etcd: the member has no leader");
      await sleep(retryMs);
    }
  }

  /** etcd checks the token only at the start of a stream. The read replaces a token that has expired by then. */
  async *stream(method: string, request: Buffer, options: StreamOptions): AsyncGenerator<Result> {
    const read = await this.callWithToken(readCall.method, readCall.request, streamLoginMs);
    const token = Buffer.isBuffer(read) ? await this.currentToken(streamLoginMs) : read;
    if (typeof token !== "string") return yield token;
    yield* this.connection.stream(method, request, { ...options, token });
  }

  close(): Promise<void> {
    return this.connection.close();
  }

  /** Always requires a leader. A token outlives the quorum, but a step could not use it: etcdctl logs in for every command. */
  private async callWithToken(method: string, request: Buffer, timeoutMs: number, canRetry = true): Promise<Result> {
    const used = this.currentToken(timeoutMs);
    const token = await used;
    if (typeof token !== "string") return token;
    const result = await this.connection.call(method, request, timeoutMs, true, token);
    if (!canRetry || !hasFailed(result, "denied")) return result;
    if (this.token === used) this.token = undefined;
    return this.callWithToken(method, request, timeoutMs, false);
  }

  private currentToken(timeoutMs: number): Promise<string | FailedAnswer> {
    this.token ??= this.logIn(timeoutMs).then((token) => {
      if (typeof token !== "string") this.token = undefined;
      return token;
    });
    return this.token;
  }

  private async logIn(timeoutMs: number): Promise<string | FailedAnswer> {
    const request = writeMessage({ 1: this.login.user, 2: this.login.password });
    const result = await this.connection.call("Auth/Authenticate", request, timeoutMs, true);
    if (!Buffer.isBuffer(result)) return result.message.includes("authentication is not enabled") ? "" : result;
    const token = String(readFields(result)?.get(2) ?? "");
    return /^[!-~]+$/.test(token) ? token : failed("garbage", "the response to Auth/Authenticate is invalid");
  }
}

function hasFailed(result: Result, failure: FailedAnswer["failure"]): boolean {
  return !Buffer.isBuffer(result) && result.failure === failure;
}
