// An in-process gRPC server that replays the recorded responses of real etcd, with injected faults.

import { EventEmitter, once } from "node:events";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { Duplex, PassThrough } from "node:stream";
import { EtcdApiClient } from "../../../src/adapters/etcd-client/client";
import type { Pipe } from "../../../src/adapters/etcd-client/grpc";
import { LeaderlessTimer } from "../../../src/adapters/etcd-client/queries";
import { StoppedMembers } from "../../../src/adapters/etcd-client/stopped-members";
import type { FailedAnswer } from "../../../src/etcd/observation";
import { failed } from "../../../src/etcd/probe/tool-output";
import recordings from "./recorded-calls.json";

export interface Request {
  readonly method: string;
  readonly requiresLeader: boolean;
  /** The recorded response message. */
  readonly recorded: Buffer;
  readonly stream: ServerHttp2Stream;
}

export function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

export function respond({ stream }: Request, body: Buffer): void {
  // The default date would make the length of the stream depend on the time.
  stream.respond({ ":status": 200, date: new Date(0).toUTCString() }, { waitForTrailers: true });
  stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.end(body);
}

export function reject({ stream }: Request, code: number, message: string): void {
  stream.respond({ ":status": 200, "grpc-status": code, "grpc-message": message }, { endStream: true });
}

export function replay(request: Request): void {
  respond(request, framed(request.recorded));
}

export class RecordedEtcd {
  private readonly leaderless = new LeaderlessTimer();
  readonly stopped = new StoppedMembers();
  readonly client = this.newClient();
  readonly methods: string[] = [];
  connectionCount = 0;
  handle = replay;
  /** Changes the bytes on their way to the client. */
  distort = (chunk: Buffer) => chunk;
  private readonly events = new EventEmitter();

  constructor(private readonly version: keyof typeof recordings) {}

  newClient(): EtcdApiClient {
    return new EtcdApiClient(async () => this.connect(), this.leaderless, this.stopped);
  }

  /** Ends every open connection, as a restart does. */
  disconnect(): void {
    this.events.emit("end", failed("no-connection", "closed"));
  }

  /** Resolves when the client closes a connection. */
  closed(): Promise<unknown> {
    return once(this.events, "closed");
  }

  connect(): Pipe {
    this.connectionCount += 1;
    const [input, output] = [new PassThrough(), new PassThrough()];
    const socket = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _encoding, done) => {
        output.write(this.distort(chunk));
        done();
      },
    });
    input.on("data", (chunk) => setImmediate(() => socket.push(chunk)));
    const server = createServer().on("stream", (stream, headers) => {
      const chunks: Buffer[] = [];
      stream.on("error", () => undefined).on("data", (chunk: Buffer) => chunks.push(chunk));
      stream.on("end", () => {
        const method = String(headers[":path"]).replace("/etcdserverpb.", "");
        const request = Buffer.concat(chunks).subarray(5).toString("hex");
        // The local member list has the same form as the linearizable one.
        const isSame = (recorded: string) =>
          recorded === request || (method === "Cluster/MemberList" && request === "");
        const call = recordings[this.version].calls.find((one) => one.method === method && isSame(one.request));
        if (call === undefined || stream.destroyed) return;
        this.methods.push(method);
        this.handle({
          method,
          stream,
          requiresLeader: headers.hasleader === "true",
          recorded: Buffer.from(call.response, "hex"),
        });
      });
    });
    server.emit("connection", socket);
    const ended = new Promise<FailedAnswer>((resolve) => this.events.once("end", resolve));
    const close = async () => {
      socket.push(null);
      this.events.emit("closed");
    };
    return { input, output, ended, close };
  }
}
