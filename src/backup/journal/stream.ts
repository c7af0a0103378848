// Runs the journal: follows etcd, stores segments, and takes a backup whenever the journal needs one. These loops are independent,
// so a slow store or a long backup does not make the watch fall behind etcd's compaction.

import { hostname } from "node:os";
import { thisProcess } from "../../adapters/process-identity";
import type { NodeAccess } from "../../control-plane/node-access";
import { errorText } from "../../core/finding-text";
import { oneLine } from "../../core/printable";
import {
  type ChainReason,
  chainReasons,
  type SegmentHeader,
  type StreamNotice,
  timeToleranceMs,
} from "../journal-format";
import { listPolicyBackups } from "../repository";
import { type BackupSettings, expected, JournalBackups } from "./backups";
import { followMember, pause } from "./follow";
import { type FollowedMember, MemberChooser } from "./member";
import { damagedLastSegment, readJournalIndex } from "./reach";
import { JournalRecorder } from "./recorder";
import { awaitTurn, heartbeatMs, SegmentWriter } from "./writer";

/** The queue holds about 4 MiB in each segment. */
const queuedSegmentsMax = 16;
const retryMs = 250;
const checkRetryMsMax = 60_000;

export interface StreamStatus {
  /** The last segment in the store. */
  readonly stored: SegmentHeader | undefined;
  readonly isFollowing: boolean;
  /** False until the current chain has a backup. Without one, its writes cannot be restored. */
  readonly hasBase: boolean;
  /** The number of gaps that this process has recorded. */
  readonly gaps: number;
}

export interface StreamRequest extends BackupSettings {
  readonly nodes: Pick<NodeAccess, "openEtcd">;
  /** The nodes that have an etcd member. */
  readonly members: readonly string[];
  /** Rejects with a RecoveryError unless the running cluster may use the store. */
  readonly checkCluster?: (signal: AbortSignal) => Promise<void>;
  readonly flushEveryMs: number;
  readonly signal: AbortSignal;
  /** Called once in each flush interval, also while the store hangs. */
  readonly onStatus: (status: StreamStatus) => void;
}

/**
 * Runs until the signal is aborted, and then stores what is left. Failures of etcd, a node or the store are retried for ever.
 * @throws RecoveryError if there is another writer, or if the store fails at the start or at the end.
 */
export async function streamJournal(request: StreamRequest): Promise<StreamStatus> {
  const { store, nowMs, signal, onNotice } = request;
  const journal = await readJournalIndex(store, []);
  const { runs, lastSequence } = journal;
  const isEndDamaged = damagedLastSegment(journal) !== undefined;
  const run = runs.at(-1);
  const last = run?.last;
  if (last !== undefined && !isEndDamaged) {
    await awaitTurn(store, last, nowMs(), signal, (seconds) =>
      onNotice({
        kind: "waiting",
        message: `waiting ${seconds} s to see if the stream on ${oneLine(last.writer.host)} is still running`,
      }),
    );
  }
  const fixed = {
    writer: { host: hostname(), process: thisProcess() },
    isEncrypted: request.policy.recipients.length > 0,
  };
  const recorder = new JournalRecorder(fixed, (lastSequence ?? 0) + 1, last);
  let broken: ChainReason | undefined;
  if (lastSequence === undefined) broken = "first";
  else if (isEndDamaged) broken = "journal-damaged";
  const current = run && { chain: run.last.chain, afterRevision: run.first.afterRevision };
  const backups = new JournalBackups(request, (await listPolicyBackups(store)).records, current);
  return new JournalStream(request, recorder, broken, backups).run(last);
}

class JournalStream {
  private readonly stopping = new AbortController();
  private readonly writer: SegmentWriter;
  private isFollowing = false;
  /** True once this process has checked the journal against etcd. Until then it stores nothing. */
  private hasFollowed = false;
  private gaps = 0;
  /** How often in a row `checkCluster` has failed. */
  private refusals = 0;

  constructor(
    private readonly request: StreamRequest,
    private readonly recorder: JournalRecorder,
    /** Why a new chain must begin. */
    private broken: ChainReason | undefined,
    private readonly backups: JournalBackups,
  ) {
    this.writer = new SegmentWriter(request.store, request.policy.recipients);
  }

  async run(last: SegmentHeader | undefined): Promise<StreamStatus> {
    const { signal, onStatus, flushEveryMs } = this.request;
    this.writer.stored = last;
    const stop = (): void => this.stopping.abort();
    signal.addEventListener("abort", stop);
    if (signal.aborted) stop();
    const timer = setInterval(() => onStatus(this.status()), flushEveryMs);
    const following = this.follow();
    const loops = [
      following,
      this.flush(following),
      this.backups.keepBackedUp(() => this.isFollowing, this.stopping.signal),
      this.backups.keepPruned(() => this.writer.stored !== last, this.stopping.signal),
    ];
    const results = await Promise.allSettled(loops.map((loop) => loop.finally(stop)));
    clearInterval(timer);
    signal.removeEventListener("abort", stop);
    for (const result of results) if (result.status === "rejected") throw result.reason;
    return this.status();
  }

  private get isStopping(): boolean {
    return this.stopping.signal.aborted;
  }

  private notify(kind: StreamNotice["kind"], message: string): void {
    this.request.onNotice({ kind, message });
  }

  private status(): StreamStatus {
    const { isFollowing, gaps } = this;
    return {
      stored: this.writer.stored,
      isFollowing,
      gaps,
      hasBase: this.refusals === 0 && this.broken === undefined && this.backups.base !== undefined,
    };
  }

  private async follow(): Promise<void> {
    const { recorder, request } = this;
    const { nowMs } = request;
    const { signal } = this.stopping;
    const chooser = new MemberChooser(request.nodes, request.members);
    const isBacklogged = (): boolean => recorder.queue.length >= queuedSegmentsMax;
    const onValue = (value: Buffer): void => this.backups.noteValue(value);
    let lostNode: string | undefined;
    let checkedId: string | undefined;
    let reportedAtMs = Number.NEGATIVE_INFINITY;
    for (; !this.isStopping; await pause(retryMs, signal)) {
      if (isBacklogged()) continue;
      const member = await chooser.choose(recorder.position, lostNode);
      if (!("node" in member)) {
        checkedId = undefined;
        const isDue = nowMs() - reportedAtMs >= 60_000;
        if (isDue) this.notify("no-member", `no etcd member can be followed; retrying (${member.join("; ")})`);
        if (isDue) reportedAtMs = nowMs();
        await pause(3 * retryMs, signal);
        continue;
      }
      reportedAtMs = Number.NEGATIVE_INFINITY;
      if (checkedId !== member.clusterId && this.needsCheck(member)) {
        // The member is chosen again afterwards, because its revision is out of date by then.
        void member.connection.close();
        checkedId = (await this.passesCheck()) ? member.clusterId : undefined;
        continue;
      }
      checkedId = undefined;
      this.refusals = 0;
      this.continueChain(member.clusterId, member.revision);
      this.notify("following", `following ${member.node} from revision ${recorder.position?.revision}`);
      this.isFollowing = true;
      this.hasFollowed = true;
      const end = await followMember(member, { recorder, nowMs, signal, isBacklogged, onValue });
      this.isFollowing = false;
      lostNode = end.kind === "lost" ? member.node : undefined;
      if (end.kind === "lost") this.notify("member-lost", `lost ${member.node}: ${oneLine(end.message)}`);
      if (end.kind === "broken") this.broken = end.reason;
    }
    chooser.discard();
  }

  /** Checks whether the cluster must be identified. Within a chain, the digest of the last write shows that it is the same one. */
  private needsCheck({ clusterId, revision }: FollowedMember): boolean {
    if (this.request.checkCluster === undefined) return false;
    const { position } = this.recorder;
    return (
      this.newChainReason(clusterId) !== undefined || position?.digest === undefined || revision < position.revision
    );
  }

  /** After a failure, also waits until the next attempt is due. */
  private async passesCheck(): Promise<boolean> {
    const { signal } = this.stopping;
    try {
      await this.request.checkCluster?.(signal);
      return true;
    } catch (thrown) {
      const error = expected(thrown);
      if (this.isStopping) return false;
      this.refusals += 1;
      this.notify("backup-failed", `no writes are recorded; retrying: ${errorText(error)}`);
      await pause(Math.min(checkRetryMsMax, retryMs * 2 ** this.refusals), signal);
      return false;
    }
  }

  private newChainReason(clusterId: string): ChainReason | undefined {
    const { position } = this.recorder;
    if (position === undefined) return this.broken;
    if (position.chain.clusterId !== clusterId) return "cluster-changed";
    const isAhead = position.observedAtMs > this.request.nowMs() + timeToleranceMs;
    return this.broken ?? (isAhead ? "clock-went-back" : undefined);
  }

  /** Begins a new chain unless the member can continue the current one. */
  private continueChain(clusterId: string, revision: number): void {
    const { position } = this.recorder;
    const nowMs = this.request.nowMs();
    const reason = this.newChainReason(clusterId);
    if (reason === undefined) return;
    const chain = this.recorder.startChain(clusterId, revision, nowMs, reason);
    this.backups.current = { chain, afterRevision: revision };
    this.broken = undefined;
    if (reason === "first") return;
    this.gaps += 1;
    const after = position === undefined ? "" : ` after revision ${position.revision}`;
    this.notify(
      "gap",
      `the journal has a gap${after}: ${chainReasons[reason]}; a new chain begins at revision ${revision}`,
    );
  }

  private async flush(following: Promise<void>): Promise<void> {
    const { recorder, writer } = this;
    let isFailing = false;
    for (; !this.isStopping; await pause(this.request.flushEveryMs, this.stopping.signal)) {
      const silentMs = (recorder.position?.observedAtMs ?? 0) - (writer.stored?.observedAtMs ?? 0);
      const hasNews = silentMs > 0 && (silentMs >= heartbeatMs || this.needsConfirmation());
      try {
        // The backlog goes first, so that an outage of the store ends in a few large segments.
        await writer.drain(recorder.queue);
        if (recorder.hasEntries || hasNews) recorder.cut();
        await writer.drain(recorder.queue);
        if (isFailing) this.notify("store-recovered", `${this.request.store.location} accepts segments again`);
        isFailing = false;
      } catch (thrown) {
        const error = expected(thrown);
        if (error.code === "locked" || error.code === "unsupported") throw error;
        if (!isFailing) this.notify("store-failed", `could not store a segment; retrying: ${errorText(error)}`);
        isFailing = true;
      }
    }
    await following.catch(() => undefined);
    if (this.hasFollowed && (this.refusals === 0 || recorder.hasEntries)) recorder.cut(true);
    await writer.drain(recorder.queue).catch((error: unknown) => {
      const { stored } = writer;
      const end = stored && `ends at revision ${stored.revision}, ${new Date(stored.observedAtMs).toISOString()}`;
      this.notify("store-failed", `could not store the last writes; the journal ${end ?? "is empty"}`);
      throw error;
    });
  }

  /** Checks whether the stored segments have writes, or a backup, that no stored time range reaches yet. */
  private needsConfirmation(): boolean {
    const { stored } = this.writer;
    if (stored === undefined) return false;
    const takenAtMs = Date.parse(this.backups.base?.takenAt ?? "");
    const isUnconfirmed = stored.revision > stored.afterRevision || stored.span.isInterrupted;
    return isUnconfirmed || stored.span.untilMs < stored.span.fromMs || stored.span.untilMs < takenAtMs;
  }
}
