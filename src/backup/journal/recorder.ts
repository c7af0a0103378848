// Turns the events of a watch into journal segments. Decides where a chain or a span must end, so that no gap stays unrecorded.

import { createHash } from "node:crypto";
import { invariantError } from "../../core/errors";
import type { WatchEvent } from "../../etcd/connection";
import type { KeyEvent } from "../../etcd-data/key-space";
import type { LeaseTimes } from "../../etcd-data/leases";
import { type Chain, type ChainReason, type SegmentHeader, timeToleranceMs } from "../journal-format";

/** A segment is cut at the first revision that takes it past this size. */
const segmentBytes = 4 * 1024 * 1024;
/** An estimate of an entry's size in memory, without its key and value. */
const entryBytes = 200;

export interface JournalEntry {
  readonly atMs: number;
  readonly event: KeyEvent;
  /** The time that the put's lease was granted for. Undefined if there is no lease, or if etcd did not report its time. */
  readonly leaseSeconds?: number | undefined;
}

export interface Segment {
  readonly header: SegmentHeader;
  readonly entries: readonly JournalEntry[];
}

type Position = Pick<SegmentHeader, "chain" | "span" | "revision" | "digest" | "observedAtMs">;

export class JournalRecorder {
  /** Undefined until the first chain begins. */
  position: Position | undefined;
  /** The finished segments, oldest first. The caller removes each one after it is stored. */
  readonly queue: Segment[] = [];
  private entries: JournalEntry[] = [];
  private bytes = 0;
  private afterRevision: number;

  /** Continues the chain of `last`, if it is given. */
  constructor(
    private readonly fixed: Pick<SegmentHeader, "writer" | "isEncrypted">,
    private sequence: number,
    last: SegmentHeader | undefined,
  ) {
    this.position = last;
    this.afterRevision = last?.revision ?? 0;
  }

  get hasEntries(): boolean {
    return this.entries.length > 0;
  }

  /** Begins a chain after `revision`, which was the cluster's newest at `nowMs`. */
  startChain(clusterId: string, revision: number, nowMs: number, reason: ChainReason): Chain {
    if (this.hasEntries) this.cut();
    const firstSequence = this.sequence;
    this.position = {
      chain: { firstSequence, clusterId, startedAtMs: nowMs, reason },
      span: { firstSequence, fromMs: nowMs, untilMs: nowMs, isInterrupted: false },
      revision,
      digest: undefined,
      observedAtMs: nowMs,
    };
    this.afterRevision = revision;
    this.cut();
    return this.position.chain;
  }

  /**
   * Adds whole revisions. Returns why the chain cannot continue, if so. Every revision writes at least one key, so a watch over all keys
   * must show each number. The last recorded revision may be sent again, and must then be the same.
   */
  record(events: readonly WatchEvent[], nowMs: number, leases: LeaseTimes = new Map()): ChainReason | undefined {
    for (const [revision, written] of byRevision(events)) {
      const position = this.current();
      const digest = digestOf(written);
      if (revision === position.revision && (position.digest ?? digest) !== digest) return "history-differs";
      if (revision <= position.revision) continue;
      if (revision !== position.revision + 1) return "revisions-missing";
      const atMs = Math.max(nowMs, position.observedAtMs);
      const isInterrupted = position.span.isInterrupted || atMs - position.span.untilMs > timeToleranceMs;
      this.position = { ...position, span: { ...position.span, isInterrupted }, revision, digest, observedAtMs: atMs };
      for (const event of written) {
        this.entries.push({ atMs, event: keyEventOf(event), leaseSeconds: leases.get(event.lease) });
        this.bytes += event.key.length + event.value.length + entryBytes;
      }
      if (this.bytes >= segmentBytes) this.cut();
    }
    return undefined;
  }

  /** Notes that every write committed before `askedAtMs` has been recorded. After an interruption, this begins a new span. */
  confirm(askedAtMs: number, nowMs: number): void {
    const position = this.current();
    const observedAtMs = Math.max(nowMs, position.observedAtMs);
    const { span } = position;
    if (!span.isInterrupted) {
      this.position = { ...position, span: { ...span, untilMs: Math.max(askedAtMs, span.untilMs) }, observedAtMs };
      return;
    }
    // The watch is still catching up.
    if (observedAtMs - askedAtMs > timeToleranceMs / 2) return;
    this.cut();
    const next = { firstSequence: this.sequence, fromMs: observedAtMs, untilMs: askedAtMs, isInterrupted: false };
    this.position = { ...position, span: next, observedAtMs };
  }

  /** Finishes a segment, also if it has no entries. */
  cut(isLast = false): void {
    const { chain, span, revision, digest, observedAtMs } = this.current();
    const { sequence, afterRevision, fixed } = this;
    this.queue.push({
      header: { version: 2, sequence, chain, span, afterRevision, revision, digest, observedAtMs, isLast, ...fixed },
      entries: this.entries,
    });
    this.sequence += 1;
    this.afterRevision = revision;
    this.entries = [];
    this.bytes = 0;
  }

  private current(): Position {
    if (this.position === undefined) throw invariantError("the journal has no chain yet");
    return this.position;
  }
}

function byRevision(events: readonly WatchEvent[]): ReadonlyMap<number, readonly WatchEvent[]> {
  const revisions = new Map<number, WatchEvent[]>();
  for (const event of events) {
    const written = revisions.get(event.revision) ?? [];
    written.push(event);
    revisions.set(event.revision, written);
  }
  return revisions;
}

/** Leaves out the values, because the hash is stored unencrypted and could confirm a guessed Secret. */
function digestOf(events: readonly WatchEvent[]): string {
  const hash = createHash("sha256");
  for (const { kind, key, value, createRevision, version } of events)
    hash.update(`${kind} ${createRevision} ${version} ${value.length} ${key.length} `).update(key);
  return hash.digest("hex").slice(0, 16);
}

function keyEventOf({ kind, revision, key: bytes, value, createRevision, version, lease }: WatchEvent): KeyEvent {
  const key = bytes.toString("latin1");
  return kind === "delete"
    ? { kind, revision, key }
    : { kind, revision, entry: { key, value, createRevision, modRevision: revision, version, lease } };
}
