// Asks one etcd member the questions of an observation over an open connection. The answers are the same as through etcdctl.

import { setTimeout as sleep } from "node:timers/promises";
import { scaleLimit } from "../../core/probe-timeout";
import { secondsToRead } from "../../etcd/database-size";
import type { MemberId } from "../../etcd/member-id";
import {
  answered,
  type EtcdAnswer,
  type EtcdHash,
  type EtcdObservation,
  type EtcdStatus,
  type FailedAnswer,
} from "../../etcd/observation";
import { findSeveralResponders, withEarlierHash } from "../../etcd/probe/answers";
import * as api from "../../etcd/probe/api-calls";
import { failed } from "../../etcd/probe/tool-output";
import { callSeconds, hashSeconds } from "../../etcd/probe-sections";
import { isAtLeast } from "../../etcd/version";
import type { GrpcCalls } from "./grpc";
import type { StoppedMembers } from "./stopped-members";

export type EtcdVotes = Pick<EtcdObservation, "status" | "members">;
/** `hash` is absent if it was not requested. */
export type EtcdAnswers = EtcdVotes &
  Pick<EtcdObservation, "alarms" | "read" | "keyCount" | "kubeSystem"> & { readonly hash?: EtcdAnswer<EtcdHash> };

/** The pause between two attempts during an election. etcd sends a heartbeat every 100 ms. */
const retryMs = 50;

/** Measures how long a member has had no leader. */
export class LeaderlessTimer {
  private since: { readonly state: string; readonly atMs: number } | undefined;

  /** Returns for how many milliseconds the member is known to have had no leader. */
  note({ clusterId, memberId, leaderId, raftIndex }: EtcdStatus): number {
    // Only a leader commits entries. So a new raft index means that there was a leader between two queries.
    const state = `${clusterId} ${memberId} ${raftIndex}`;
    if (leaderId !== undefined) this.reset();
    else if (this.since?.state !== state) this.since = { state, atMs: performance.now() };
    return this.since === undefined ? 0 : performance.now() - this.since.atMs;
  }

  reset(): void {
    this.since = undefined;
  }
}

/** The queries of one observation. */
export class Queries {
  private readonly responders = new Set<MemberId>();
  private readonly callMs: number;
  /** Set once it is known that too many members are stopped for an election. */
  private isQuorumLost = false;

  constructor(
    private readonly connection: GrpcCalls,
    private readonly leaderless: LeaderlessTimer,
    private readonly stopped: StoppedMembers,
    private readonly timeoutSeconds: number,
  ) {
    this.callMs = this.limitMs(callSeconds);
  }

  /** Returns the status and the member list. Does not wait for an election. */
  async votes(): Promise<EtcdVotes> {
    const status = await this.status();
    return { status, members: status.kind === "seen" ? await this.members(status.value, 0) : status };
  }

  /** Returns all answers. If the status fails, every answer has that failure. */
  async all(withHash: boolean, kubeSystemKey?: string): Promise<EtcdAnswers> {
    const status = await this.statusAfterElection();
    if (status.kind === "failed") return allFailed(status, withHash);
    // If the member has no leader, the wait for one is already over.
    const retryForMs = status.value.leaderId === undefined ? 0 : this.callMs;
    const readMs = secondsToRead(status.value.dbSizeBytes, this.timeoutSeconds) * 1000;
    const others = Promise.all([
      this.members(status.value, retryForMs),
      this.askWithLeader(api.alarmListCall, retryForMs),
      this.askWithLeader(api.readCall, retryForMs),
      this.ask(api.keyCountCall),
      kubeSystemKey === undefined ? undefined : this.ask(api.kubeSystemCall(kubeSystemKey)),
    ]);
    // etcd applies nothing while it hashes. Behind the hash of a large store, the other calls would time out.
    if (readMs > 0) await others;
    const hash = withHash ? await this.hash(status.value, readMs) : undefined;
    const [members, alarms, read, keyCount, namespace] = await others;
    const shared = findSeveralResponders(this.responders);
    if (shared !== undefined) return allFailed(shared, withHash);
    const answers = { status, members, alarms, read, keyCount, ...(hash && { hash }) };
    if (namespace === undefined || keyCount.kind === "failed") return answers;
    // As with etcdctl, both reads of the local store succeed or fail together.
    return namespace.kind === "seen"
      ? { ...answers, kubeSystem: namespace.value }
      : { ...answers, keyCount: namespace };
  }

  /**
   * An election must not look like a lost quorum. So this waits for a leader as long as etcdctl would wait for a read. The time for
   * which the member is already known to have had no leader counts toward that wait. There is no wait if the stopped
   * voters leave no majority.
   */
  private async statusAfterElection(): Promise<EtcdAnswer<EtcdStatus>> {
    let endMs: number | undefined;
    for (;;) {
      const status = await this.status();
      // Counted from the first response, like the timer. After a slow response, the next query would otherwise wait again.
      endMs ??= performance.now() + this.callMs;
      if (status.kind === "failed" || status.value.leaderId !== undefined || status.value.isLearner) return status;
      if (this.leaderless.note(status.value) >= this.callMs || performance.now() >= endMs) return status;
      const listed = this.stopped.hasAny ? answered(await this.ask(api.localMemberListCall)) : undefined;
      this.isQuorumLost = listed !== undefined && this.stopped.isElectionImpossible(listed);
      if (this.isQuorumLost) return status;
      await sleep(retryMs);
    }
  }

  private async status(): Promise<EtcdAnswer<EtcdStatus>> {
    const status = await this.ask(api.statusCall);
    if (status.kind === "seen") this.leaderless.note(status.value);
    else this.leaderless.reset();
    return status;
  }

  /** Up to etcd 3.4, the member list is served locally and needs no leader. */
  private members({ version }: EtcdStatus, retryForMs: number): Promise<EtcdVotes["members"]> {
    return isAtLeast(version, [3, 5, 0])
      ? this.askWithLeader(api.memberListCall, retryForMs)
      : this.ask(api.memberListCall);
  }

  /** `readMs` is the extra time for a large store, and 0 for a small one. */
  private async hash(before: EtcdStatus, readMs: number): Promise<EtcdAnswer<EtcdHash>> {
    if (this.isQuorumLost)
      return failed("no-leader", "the hash was not read, because there is no quorum to compare it with");
    const timeoutMs = this.limitMs(hashSeconds) + readMs;
    const newest = await this.ask(api.hashCall(0), timeoutMs);
    if (newest.kind === "failed") return newest;
    // Members that receive no writes are at the same revision, so a large store is not read again.
    if (readMs > 0 && answered(await this.status())?.revision === before.revision) return newest;
    const revision = api.earlierRevision(newest.value);
    if (revision === undefined) return newest;
    const earlier = await this.ask(api.hashCall(revision), timeoutMs);
    if (earlier.kind === "failed" && earlier.failure === "no-answer") return earlier;
    return { kind: "seen", value: withEarlierHash(newest.value, revision, answered(earlier)) };
  }

  /** Retries while the member has no leader. It then reports "no-answer", like etcdctl, whose call times out. */
  private async askWithLeader<T>(call: api.ApiCall<T>, retryForMs: number): Promise<EtcdAnswer<T>> {
    const startedAtMs = performance.now();
    for (;;) {
      const answer = await this.ask(call, startedAtMs + this.callMs - performance.now(), true);
      if (answer.kind === "seen" || answer.failure !== "no-leader") return answer;
      if (performance.now() + retryMs >= startedAtMs + retryForMs) return { ...answer, failure: "no-answer" };
      await sleep(retryMs);
    }
  }

  private async ask<T>(call: api.ApiCall<T>, timeoutMs = this.callMs, requiresLeader = false): Promise<EtcdAnswer<T>> {
    const result = await this.connection.call(call.method, call.request, Math.max(1, timeoutMs), requiresLeader);
    if (!Buffer.isBuffer(result)) return result;
    const { answer, memberId } = api.readResponse(call, result);
    if (memberId !== undefined) this.responders.add(memberId);
    return answer;
  }

  private limitMs(seconds: number): number {
    return scaleLimit(seconds, this.timeoutSeconds) * 1000;
  }
}

export function allFailed(failure: FailedAnswer, withHash: boolean): EtcdAnswers {
  const answers = { status: failure, members: failure, alarms: failure, read: failure, keyCount: failure };
  return withHash ? { ...answers, hash: failure } : answers;
}
