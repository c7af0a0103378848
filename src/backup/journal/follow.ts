// Follows one member's watch until it fails, and records what arrives. Linearizable reads prove that the watch is up to date.

import { setTimeout as delay } from "node:timers/promises";
import type { ChainReason } from "../journal-format";
import { withLeaseTimes } from "./lease-times";
import type { FollowedMember } from "./member";
import type { JournalRecorder } from "./recorder";

const readEveryMs = 500;
/** A member that neither responds nor sends a write for this long is given up. */
const readTimeoutMs = 2000;
/** A watch that delivers nothing for this long, while it is behind, is given up. */
const stallMs = 5000;

export type FollowEnd =
  | { readonly kind: "broken"; readonly reason: ChainReason }
  | { readonly kind: "lost"; readonly message: string }
  | { readonly kind: "stopped" };

export interface Following {
  readonly recorder: JournalRecorder;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
  /** True while too much is waiting for the store. The watch then ends, and etcd's history holds the writes instead. */
  readonly isBacklogged: () => boolean;
  /** Called with the values of each update. */
  readonly onValue: (value: Buffer) => void;
}

/** Resolves after `ms`, or as soon as the signal is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return delay(ms, undefined, { signal }).catch(() => undefined);
}

/** Closes the member's connection before it returns. */
export async function followMember({ connection }: FollowedMember, following: Following): Promise<FollowEnd> {
  const { recorder, nowMs, signal } = following;
  const ended = new AbortController();
  const recorded = (): number => recorder.position?.revision ?? 0;
  /** The oldest read whose revision the watch has not reached yet. */
  let awaited: { readonly revision: number; readonly askedAtMs: number } | undefined;
  let quietReads = 0;
  const confirm = (): void => {
    if (awaited === undefined || recorded() < awaited.revision) return;
    recorder.confirm(awaited.askedAtMs, nowMs());
    awaited = undefined;
  };
  const watch = async (): Promise<FollowEnd> => {
    // Starting at the last recorded revision shows whether the history is the same. It also avoids etcd#18089: a watch that starts
    // exactly at the compacted revision misses that revision's deletions.
    const updates = connection.watch(Math.max(1, recorded()));
    for await (const { update, leases } of withLeaseTimes(updates, connection, nowMs)) {
      if (ended.signal.aborted) break;
      if (update.kind === "failed") return { kind: "lost", message: update.message };
      if (update.kind === "compacted") return { kind: "broken", reason: "compacted" };
      quietReads = 0;
      const reason = recorder.record(update.events, nowMs(), leases);
      if (reason !== undefined) return { kind: "broken", reason };
      for (const { value } of update.events) following.onValue(value);
      confirm();
      if (following.isBacklogged()) break;
    }
    return { kind: "stopped" };
  };
  const read = async (): Promise<FollowEnd> => {
    while (!signal.aborted && !ended.signal.aborted) {
      const askedAtMs = nowMs();
      const knownRevision = recorded();
      const answer = await connection.committedRevision(readTimeoutMs);
      if (ended.signal.aborted) break;
      // A member that still sends writes is slow, and another one would be no faster.
      if (answer.kind === "failed" && answer.failure === "no-answer" && recorded() > knownRevision) continue;
      if (answer.kind === "failed") return { kind: "lost", message: answer.message };
      if (answer.value < knownRevision) return { kind: "broken", reason: "history-differs" };
      awaited ??= { revision: answer.value, askedAtMs };
      confirm();
      quietReads = awaited === undefined ? 0 : quietReads + 1;
      if (quietReads * readEveryMs > stallMs) return { kind: "lost", message: "the watch stopped delivering writes" };
      await pause(readEveryMs, ended.signal);
    }
    return { kind: "stopped" };
  };
  try {
    return await Promise.race([watch(), read()]);
  } finally {
    ended.abort();
    // A hung node must not delay the failover.
    void connection.close();
  }
}
