// Implements `EtcdConnection` over the openssl pipe of a node.

import { Readable } from "node:stream";
import { oneLine } from "../../core/printable";
import { scaleLimit } from "../../core/probe-timeout";
import { type EtcdConnection, snapshotError, type WatchEvent, type WatchUpdate } from "../../etcd/connection";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { etcdLoginOf } from "../../etcd/login";
import type { EtcdAnswer, FailedAnswer } from "../../etcd/observation";
import { type ApiCall, readResponse, statusCall } from "../../etcd/probe/api-calls";
import {
  leaseCall,
  readSnapshotResponse,
  readWatchResponse,
  revisionCall,
  watchRequest,
} from "../../etcd/probe/stream-calls";
import { pipeTarget } from "../../etcd/probe/tls-pipe";
import { failed } from "../../etcd/probe/tool-output";
import { callSeconds } from "../../etcd/probe-sections";
import { inBlocks } from "../blocks";
import { transferBufferBytes } from "../checksum-stream";
import type { NodeShell } from "../node-shell";
import { releaseBuffers } from "../release-buffers";
import type { GrpcCalls } from "./grpc";
import { connectAs } from "./login";
import { NodePipes } from "./node-pipe";

/** A snapshot fails if etcd sends nothing for this long. */
const snapshotSilenceSeconds = 60;

/** Connects to a node's member and checks that it responds. "not-asked" means that the failure says nothing about etcd. */
export async function openEtcdConnection(
  etcd: EtcdDeclaration | undefined,
  node: string,
  shell: Pick<NodeShell, "openChannel">,
  timeoutSeconds: number,
): Promise<EtcdConnection | FailedAnswer> {
  const target = etcd && pipeTarget(etcd, node);
  if (target === undefined)
    return failed("not-asked", `${node} has no etcd member with an https client URL and without a client command`);
  const pipe = await new NodePipes(shell, target).dial(timeoutSeconds);
  if ("kind" in pipe) return pipe;
  const connection = connectionOver(connectAs(etcdLoginOf(etcd, process.env), pipe), node, timeoutSeconds);
  const status = await connection.status();
  if (status.kind === "seen") return connection;
  await connection.close();
  return status;
}

function connectionOver(grpc: GrpcCalls, node: string, timeoutSeconds: number): EtcdConnection {
  const ask = async <T>(call: ApiCall<T>, timeoutMs: number, requiresLeader: boolean): Promise<EtcdAnswer<T>> => {
    const result = await grpc.call(call.method, call.request, timeoutMs, requiresLeader);
    return Buffer.isBuffer(result) ? readResponse(call, result).answer : result;
  };
  const silenceMs = scaleLimit(snapshotSilenceSeconds, timeoutSeconds) * 1000;
  return {
    status: () => ask(statusCall, scaleLimit(callSeconds, timeoutSeconds) * 1000, false),
    committedRevision: (timeoutMs) => ask(revisionCall, timeoutMs, true),
    // The call waits for an election, because only the leader knows the leases.
    grantedSeconds: (lease, timeoutMs) => ask(leaseCall(lease), timeoutMs, false),
    snapshot: () => {
      const bytes = snapshotBytes(grpc.stream("Maintenance/Snapshot", Buffer.alloc(0), { silenceMs }), node);
      return Readable.from(inBlocks(bytes, transferBufferBytes), { objectMode: false });
    },
    watch: (fromRevision) => watchUpdates(grpc.stream("Watch/Watch", watchRequest(fromRevision), { staysOpen: true })),
    close: () => grpc.close(),
  };
}

async function* snapshotBytes(messages: AsyncIterable<Buffer | FailedAnswer>, node: string): AsyncGenerator<Buffer> {
  for await (const message of messages) {
    if (!Buffer.isBuffer(message)) throw snapshotError(node, message);
    const bytes = readSnapshotResponse(message);
    if (bytes === undefined) throw snapshotError(node, failed("garbage", "the response is invalid"));
    releaseBuffers(bytes.length);
    yield bytes;
  }
}

/** Holds back the last revision of a fragment, so that a watch that breaks never delivers a part of a transaction. */
export async function* watchUpdates(messages: AsyncIterable<Buffer | FailedAnswer>): AsyncGenerator<WatchUpdate> {
  let held: readonly WatchEvent[] = [];
  for await (const message of messages) {
    if (!Buffer.isBuffer(message)) return yield message;
    const response = readWatchResponse(message);
    if (response === undefined) return yield failed("garbage", "the response to Watch/Watch is invalid");
    const { compactedRevision, cancelReason, isFragment } = response;
    if (compactedRevision > 0) return yield { kind: "compacted", compactedRevision };
    if (cancelReason !== undefined)
      return yield failed("other", `etcd cancelled the watch: ${oneLine(cancelReason, "; ")}`);
    if (response.events.length === 0) continue;
    const all = held.concat(response.events);
    const lastRevision = all.at(-1)?.revision;
    const wholeCount = isFragment ? all.findIndex(({ revision }) => revision === lastRevision) : all.length;
    held = all.slice(wholeCount);
    if (wholeCount > 0) yield { kind: "events", events: all.slice(0, wholeCount) };
  }
  yield failed("no-connection", "etcd ended the watch");
}
