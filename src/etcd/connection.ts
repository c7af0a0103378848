// A long-lived connection to one etcd member, for the calls that stream: a snapshot and a watch. No call changes anything.

import type { Readable } from "node:stream";
import { advice, quorate } from "../core/advice";
import { RecoveryError } from "../core/errors";
import type { EtcdAnswer, EtcdStatus, FailedAnswer } from "./observation";

/** One write, as a watch reports it. A deletion has only a key and a revision. */
export interface WatchEvent {
  readonly kind: "put" | "delete";
  readonly revision: number;
  readonly key: Buffer;
  readonly value: Buffer;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

export type WatchUpdate =
  /** One or more whole revisions, oldest first. */
  | { readonly kind: "events"; readonly events: readonly WatchEvent[] }
  /** etcd no longer has the revision that the watch needs next. */
  | { readonly kind: "compacted"; readonly compactedRevision: number }
  | FailedAnswer;

export interface EtcdConnection {
  /** Needs no leader. Never throws for a faulty member. */
  status(): Promise<EtcdAnswer<EtcdStatus>>;
  /** Returns a revision that includes every write committed before the call. Needs a quorum. Never throws for a faulty member. */
  committedRevision(timeoutMs: number): Promise<EtcdAnswer<number>>;
  /** Returns the time that a lease was granted for, or undefined if it is revoked. Never throws for a faulty member. */
  grantedSeconds(lease: bigint, timeoutMs: number): Promise<EtcdAnswer<number | undefined>>;
  /**
   * Streams the bytes that `etcdctl snapshot save` would write, including the final hash, which is not checked here.
   * The stream fails with a RecoveryError if the transfer is cut off or stalls.
   */
  snapshot(): Readable;
  /** Watches all keys, starting at a revision. The last update is "compacted" or "failed". Never throws for a faulty member. */
  watch(fromRevision: number): AsyncIterable<WatchUpdate>;
  /** Ends all calls. Safe to call twice. */
  close(): Promise<void>;
}

export function snapshotError(node: string, { message }: FailedAnswer): RecoveryError {
  return new RecoveryError({
    code: "command-failed",
    message: `could not read a snapshot from etcd on ${node}: ${message}`,
    hint: advice`run ${quorate("doctor")} to check the member, then retry`,
    nodeName: node,
    retriable: true,
  });
}
