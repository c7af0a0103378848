// The interface through which the core observes and changes nodes. For real nodes, an adapter implements it by rendering scripts and
// parsing their output. The simulator implements it without scripts.

import type { LocalFile, LockOutcome, StepOutcome, TransferOutcome } from "../core/step";
import type { EtcdConnection } from "../etcd/connection";
import type { FailedAnswer } from "../etcd/observation";
import type { ApiCheckRequest } from "../nodes/api/checks";
import type { ApiClient } from "../nodes/api/client";
import type { NodeObservation, ObservedNode } from "../nodes/observation";
import type { RestoreRecord } from "../nodes/restore-record";
import type { CheckedApi, ExtraSections, SectionName, SectionRequests } from "./sections";
import type { AppliedStep, CollectStep, DeliverStep } from "./step";

export interface ObserveOptions extends ExtraSections {
  /** Overrides the declaration's `probeTimeoutSeconds`. */
  readonly timeoutSeconds?: number;
  /** Which sections may be reused or left out. If set, the observation has `readings`. If absent, every section is read. */
  readonly sections?: SectionRequests;
  /** Also look for the machines at these peer URLs. */
  readonly peerUrls?: readonly string[];
}

/** For a caller whose decision does not depend on etcd's data hash. */
export function withoutHash(wish: ObserveOptions = {}): ObserveOptions {
  return { ...wish, sections: { ...wish.sections, "etcd-hash": "not-requested" } };
}

export interface WatchRequest {
  /** The node's latest observation. A change is a difference from it. */
  readonly since: ObservedNode;
  /** The sections that show the awaited condition. The votes of the node's etcd member are always watched. */
  readonly sections: readonly SectionName[];
  /** The shortest time between two polls, in milliseconds. */
  readonly intervalMs: number;
  /** The longest time to watch, in milliseconds. */
  readonly timeoutMs: number;
  /** Ends the watch early, because another node has changed. */
  readonly signal: AbortSignal;
}

export interface NodeAccess {
  /** Probes one node without changing it. Never throws for a faulty node: an unreachable node is a valid observation. */
  observe(node: string, wish?: ObserveOptions): Promise<NodeObservation>;
  /**
   * Polls one node at a short interval, and returns as soon as it has changed. This only ends a pause: every decision is based on the
   * observation that follows. Never throws for a faulty node. Without this method, callers pause for the whole timeout.
   */
  watch?(node: string, request: WatchRequest): Promise<void>;
  /** Sends requests to the API server from one node. Returns undefined if there is nothing to check. Never throws for a faulty node. */
  checkApi?(node: string, request: ApiCheckRequest, timeoutSeconds?: number): Promise<CheckedApi | undefined>;
  /**
   * Connects to the node's etcd member, for a snapshot or a watch. The caller closes the connection. Never throws for a faulty node.
   * The failure "not-asked" says nothing about etcd: the node is unreachable, or only etcdctl can reach the member.
   * Simulated nodes do not have this method.
   */
  openEtcd?(node: string): Promise<EtcdConnection | FailedAnswer>;
  /** Opens a client that sends requests to the API server from one node, with the first usable one of that node's `kubeconfigs`. */
  openApi?(node: string, kubeconfigs: readonly string[]): Promise<ApiClient | undefined>;
  /**
   * Copies etcd's WAL files from `directory` on a node into the local directory `into`. With `snapDirectory`, it also copies the database
   * from there, which must not be in use. Never throws for a faulty node.
   */
  copyWal?(node: string, directory: string, into: string, snapDirectory?: string): Promise<StepOutcome | undefined>;
  /**
   * Takes the node's lock, and keeps it until `unlock` or the end of the connection. Costs nothing while the lock is held. Until `unlock`,
   * the node refuses a step if the lock was lost. Never throws for a faulty node.
   */
  lock?(node: string): Promise<LockOutcome>;
  /** Releases the node's lock without waiting for the node. */
  unlock?(node: string): Promise<void>;
  /** Replaces the node's record of a restore, or removes it. Takes the lock as a step does. Never throws for a faulty node. */
  recordRestore?(node: string, record: RestoreRecord | undefined): Promise<StepOutcome | undefined>;
  /** Applies one step and returns its outcome. Never throws for a faulty node. Like `deliver`, it throws for a forecast. */
  apply(step: AppliedStep): Promise<StepOutcome>;
  /**
   * Streams a step's output into a local file with mode 0600, byte for byte and with no size limit. The file is replaced atomically,
   * once it is complete and synced to disk. Does not wait for the node's lock.
   * Never throws for a faulty node or a full local disk.
   */
  collect(step: CollectStep, into: LocalFile): Promise<TransferOutcome>;
  /** Streams a local file to a step's standard input, byte for byte and with no size limit. Never throws for a faulty node. */
  deliver(step: DeliverStep, from: LocalFile): Promise<TransferOutcome>;
  /** Closes all connections. Safe to call twice. */
  close(): Promise<void>;
}
