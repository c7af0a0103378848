// Stores journal segments in order, and admits one writer. Each segment is created only if its number is free, so of two writers that
// run at once, one fails at its next segment.

import { buffer } from "node:stream/consumers";
import { processLiveness } from "../../adapters/process-identity";
import { advice, quorate } from "../../core/advice";
import { lockedError, type RecoveryError, unsupportedError } from "../../core/errors";
import { oneLine } from "../../core/printable";
import type { SegmentHeader } from "../journal-format";
import type { ObjectStore } from "../object-store";
import { pause } from "./follow";
import type { Segment } from "./recorder";
import { encodeSegment, readHeader, segmentKey } from "./segment";

/** A writer stores a segment at least this often while it follows etcd, even if nothing was written. */
export const heartbeatMs = 10_000;
/** A writer on another machine counts as dead after this much silence. */
const takeoverMs = 25_000;

function otherWriterError(store: ObjectStore, header: SegmentHeader | undefined): RecoveryError {
  const who = header === undefined ? "" : ` (process ${header.writer.process.pid} on ${oneLine(header.writer.host)})`;
  return lockedError(`another \`quorate backup stream\`${who} is writing to ${store.location}`, {
    hint: "leave that one running, or stop it first; each control plane needs its own directory or prefix",
  });
}

/** Returns when the writer of the last segment is known to be gone. @throws RecoveryError "locked" if it is running. */
export async function awaitTurn(
  store: ObjectStore,
  last: SegmentHeader,
  nowMs: number,
  signal: AbortSignal,
  onWait: (seconds: number) => void,
): Promise<void> {
  const liveness = last.isLast ? "ended" : processLiveness(last.writer.process);
  if (liveness === "runs") throw otherWriterError(store, last);
  const seconds = Math.ceil(Math.min(takeoverMs, last.observedAtMs + takeoverMs - nowMs) / 1000);
  if (liveness === "ended" || seconds <= 0) return;
  onWait(seconds);
  for (let waited = 0; waited < seconds && !signal.aborted; waited += 1) {
    await pause(1000, signal);
    const next = await readHeader(store, last.sequence + 1);
    if (next !== undefined) throw otherWriterError(store, next);
  }
}

export class SegmentWriter {
  /** The last stored segment. */
  stored: SegmentHeader | undefined;
  /** Encryption is random, so a retry must send the same bytes to recognize its own segment. */
  private encoded: { readonly segment: Segment; readonly bytes: Buffer } | undefined;
  private isStoreChecked = false;

  constructor(
    private readonly store: ObjectStore,
    private readonly recipients: readonly string[],
  ) {}

  /** Stores the queued segments and removes them from the queue. Call it again after a failure of the store. */
  async drain(queue: Segment[]): Promise<void> {
    for (let segment = queue[0]; segment !== undefined; segment = queue[0]) {
      if (this.encoded?.segment !== segment)
        this.encoded = { segment, bytes: await encodeSegment(segment, this.recipients) };
      await this.put(segment.header.sequence, this.encoded.bytes);
      this.stored = segment.header;
      queue.shift();
    }
  }

  private async put(sequence: number, bytes: Buffer): Promise<void> {
    const { store } = this;
    const key = segmentKey(sequence);
    const options = { onlyIfAbsent: true, mustBeAtomic: true };
    if ((await store.put(key, bytes, options)) === "exists") {
      const existing = await store.get(key);
      const isOwn = existing !== undefined && bytes.equals(await buffer(existing));
      // guard: second-journal-writer
      if (!isOwn) throw otherWriterError(store, await readHeader(store, sequence));
    } else if (!this.isStoreChecked && (await store.put(key, bytes, options)) === "stored") {
      // guard: journal-without-conditional-writes
      throw unsupportedError(`${store.location} ignores If-None-Match, so two streams could overwrite each other`, {
        hint: advice`use a store that supports conditional writes, or schedule ${quorate("backup", "create")} instead`,
      });
    }
    this.isStoreChecked = true;
  }
}
