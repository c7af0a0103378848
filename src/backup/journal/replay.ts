// Folds the journal's writes over a backup. No etcd replays them, so leases, transaction limits and quotas cannot change the result.

import { advice, quorate } from "../../core/advice";
import { inputError, type RecoveryError } from "../../core/errors";
import { foldEvents, type KeyChanges } from "../../etcd-data/changes";
import type { KeyEvent, KeyInfo, KeySpace, KeyValue } from "../../etcd-data/key-space";
import type { ObjectStore } from "../object-store";
import { findSegment, type JournalRun } from "./reach";
import type { JournalEntry, Segment } from "./recorder";
import { openSegment, readSegment, segmentKey } from "./segment";

/** Hides the latency of S3. */
const segmentsReadAhead = 8;

export interface JournalSource {
  readonly store: ObjectStore;
  readonly run: JournalRun;
  readonly identities: readonly string[];
}

async function loadSegment({ store, identities }: JournalSource, sequence: number): Promise<Segment | string> {
  const stored = await readSegment(store, sequence);
  return typeof stored === "string" ? stored : openSegment(stored, identities);
}

function brokenJournalError(problem: string, intactUntilMs: number | undefined): RecoveryError {
  const backup = advice`name a backup from ${quorate("backup", "list")}`;
  return inputError(problem, {
    hint:
      intactUntilMs === undefined
        ? backup
        : advice`the journal is intact up to --at ${new Date(intactUntilMs).toISOString()}; use that time, or ${backup}`,
  });
}

/** Returns the last revision that was received up to a time within one of the run's ranges. */
export async function revisionAt(source: JournalSource, atMs: number): Promise<number> {
  const { store, run } = source;
  const range = [run.first.sequence, run.last.sequence] as const;
  const sequence = await findSegment(store, range, ({ observedAtMs }) => observedAtMs > atMs);
  if (sequence > run.last.sequence) return run.last.revision;
  const segment = await loadSegment(source, sequence);
  if (typeof segment !== "string")
    return segment.entries.findLast((entry) => entry.atMs <= atMs)?.event.revision ?? segment.header.afterRevision;
  const before = await loadSegment(source, sequence - 1);
  const intact = typeof before === "string" ? undefined : before.header;
  if (intact !== undefined && atMs <= intact.span.untilMs) return intact.revision;
  throw brokenJournalError(`${segmentKey(sequence)} is ${segment}`, intact?.span.untilMs);
}

/** Yields the writes after one revision, up to and including another. Throws rather than skip one. */
async function* journalEntries(
  source: JournalSource,
  afterRevision: number,
  untilRevision: number,
): AsyncGenerator<readonly JournalEntry[]> {
  if (afterRevision >= untilRevision) return;
  const { store, run } = source;
  const range = [run.first.sequence, run.last.sequence] as const;
  let sequence = await findSegment(store, range, ({ revision }) => revision > afterRevision);
  let reached = afterRevision;
  let intactUntilMs: number | undefined;
  const loading: Promise<Segment | string>[] = [];
  for (; reached < untilRevision; sequence += 1) {
    while (loading.length < segmentsReadAhead && sequence + loading.length <= run.last.sequence) {
      const next = loadSegment(source, sequence + loading.length);
      // The error is thrown below, unless the segment is not needed.
      next.catch(() => undefined);
      loading.push(next);
    }
    const segment = (await loading.shift()) ?? "missing";
    if (typeof segment === "string") throw brokenJournalError(`${segmentKey(sequence)} is ${segment}`, intactUntilMs);
    const { header, entries } = segment;
    // guard: replay-journal-across-gap
    if (header.afterRevision > reached || header.chain.startedAtMs !== run.last.chain.startedAtMs)
      throw brokenJournalError(`${segmentKey(sequence)} does not continue revision ${reached}`, intactUntilMs);
    yield entries.filter(({ event }) => event.revision > reached && event.revision <= untilRevision);
    reached = Math.max(reached, header.revision);
    intactUntilMs = header.span.untilMs;
  }
}

/** etcd counts the writes to each key, so a lost write or a foreign backup shows at the key's next write. */
function follows(event: KeyEvent, before: KeyInfo | undefined): boolean {
  if (event.kind === "delete") return before !== undefined;
  const { version, createRevision } = event.entry;
  return version === (before?.version ?? 0) + 1 && createRevision === (before?.createRevision ?? event.revision);
}

/** Returns the last write to each key after the backup's revision. `visit` gets each write that has passed the checks. */
export async function foldJournal(
  source: JournalSource,
  base: KeySpace,
  untilRevision: number,
  visit?: (entry: JournalEntry) => void,
): Promise<KeyChanges> {
  const changes = new Map<string, KeyValue | undefined>();
  for await (const entries of journalEntries(source, base.revision, untilRevision)) {
    for (const entry of entries) {
      const { event } = entry;
      const key = event.kind === "put" ? event.entry.key : event.key;
      // guard: replay-journal-with-lost-write
      if (!follows(event, changes.has(key) ? changes.get(key) : base.get(key)))
        throw brokenJournalError(
          `revision ${event.revision} in the journal does not continue the backup at revision ${base.revision}`,
          undefined,
        );
      changes.set(key, event.kind === "put" ? event.entry : undefined);
      visit?.(entry);
    }
    // Replaces the values with copies that keep no other part of the segment in memory.
    for (const [key, entry] of foldEvents(entries.map(({ event }) => event))) changes.set(key, entry);
  }
  return changes;
}
