// Finds out which times the journal can restore, without a key. Reads a few headers for each span, however many segments there are.

import { type ChainReason, chainReasons, isBaseOf, type SegmentHeader } from "../journal-format";
import type { ObjectStore } from "../object-store";
import type { PolicyRecord } from "../policy-record";
import { listPolicyBackups } from "../repository";
import { listSequences, readHeader, segmentKey } from "./segment";

export interface TimeRange {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The consecutive segments of one chain. A missing segment splits a chain into two runs. */
export interface JournalRun {
  readonly first: SegmentHeader;
  readonly last: SegmentHeader;
  /** The backups that these segments continue, newest first. */
  readonly bases: readonly PolicyRecord[];
  /** The times that can be restored, oldest first. */
  readonly ranges: readonly TimeRange[];
}

export interface JournalIndex {
  /** Oldest first. */
  readonly runs: readonly JournalRun[];
  /** The highest number of a stored segment, even if it is damaged. */
  readonly lastSequence: number | undefined;
}

export async function readJournalIndex(store: ObjectStore, records: readonly PolicyRecord[]): Promise<JournalIndex> {
  const sequences = await listSequences(store);
  const runs: JournalRun[] = [];
  for (const [start, end] of consecutiveRanges(sequences).toReversed()) {
    let sequence = end;
    while (sequence >= start) {
      const last = await readHeader(store, sequence);
      if (last !== undefined) runs.unshift(await readRun(store, last, start, records));
      sequence = last === undefined ? sequence - 1 : last.chain.firstSequence - 1;
    }
  }
  return { runs, lastSequence: sequences.at(-1) };
}

function consecutiveRanges(sequences: readonly number[]): readonly (readonly [number, number])[] {
  const ranges: [number, number][] = [];
  for (const sequence of sequences) {
    const open = ranges.at(-1);
    if (open?.[1] === sequence - 1) open[1] = sequence;
    else ranges.push([sequence, sequence]);
  }
  return ranges;
}

async function readRun(
  store: ObjectStore,
  last: SegmentHeader,
  lowestSequence: number,
  records: readonly PolicyRecord[],
): Promise<JournalRun> {
  let first: SegmentHeader | undefined;
  for (let sequence = Math.max(lowestSequence, last.chain.firstSequence); first === undefined; sequence += 1)
    first = sequence >= last.sequence ? last : await readHeader(store, sequence);
  const spans: TimeRange[] = [last.span];
  for (let sequence = last.span.firstSequence - 1; sequence >= first.sequence;) {
    const span = (await readHeader(store, sequence))?.span;
    if (span !== undefined) spans.unshift(span);
    sequence = (span?.firstSequence ?? sequence) - 1;
  }
  const { afterRevision, observedAtMs } = first;
  const bases = records.filter(
    (record) => isBaseOf(record, last.chain, afterRevision) && Date.parse(record.takenAt) <= last.observedAtMs,
  );
  const earliestMs = Math.max(observedAtMs, Math.min(...bases.map(({ takenAt }) => Date.parse(takenAt))));
  const ranges = spans
    .map(({ fromMs, untilMs }) => ({ fromMs: Math.max(fromMs, earliestMs), untilMs }))
    .filter(({ fromMs, untilMs }) => fromMs <= untilMs);
  return { first, last, bases, ranges };
}

export interface JournalGap extends TimeRange {
  /** "interrupted" means that no write is lost, but that their times are unknown. */
  readonly reason: ChainReason | "interrupted" | "segments-missing";
  readonly explanation: string;
}

export interface JournalReach {
  /** The times that `--at` can restore, oldest first. */
  readonly ranges: readonly TimeRange[];
  /** What lies between the ranges, oldest first. */
  readonly gaps: readonly JournalGap[];
  /** The key of the newest segment, if it is damaged. */
  readonly damagedLastSegment: string | undefined;
  /** The end of the journal. Undefined if it is empty. */
  readonly newest:
    | {
        readonly atMs: number;
        readonly revision: number;
        /** False if no backup has been stored since the last chain began. Its writes cannot be restored until one is. */
        readonly hasBase: boolean;
        /** True if the stream was stopped, rather than killed or still running. */
        readonly isStopped: boolean;
      }
    | undefined;
}

const gapExplanations = {
  ...chainReasons,
  interrupted: "the stream was interrupted; it has these writes, but not their times",
  "segments-missing": "journal segments are missing or damaged",
} as const;

/** Returns the key of the newest segment, if it is damaged. */
export function damagedLastSegment({ runs, lastSequence }: JournalIndex): string | undefined {
  return lastSequence === undefined || lastSequence === runs.at(-1)?.last.sequence
    ? undefined
    : segmentKey(lastSequence);
}

export function reachOf(journal: JournalIndex): JournalReach {
  const { runs } = journal;
  const parts = runs.flatMap((run) => run.ranges.map((range) => ({ run, range })));
  const gaps: JournalGap[] = [];
  for (const [index, { run, range }] of parts.entries()) {
    const before = parts[index - 1];
    if (before === undefined) continue;
    const { chain } = runs[runs.indexOf(before.run) + 1]?.last ?? run.last;
    const cause = chain.firstSequence > before.run.last.sequence ? chain.reason : "segments-missing";
    const reason = before.run === run ? "interrupted" : cause;
    gaps.push({ fromMs: before.range.untilMs, untilMs: range.fromMs, reason, explanation: gapExplanations[reason] });
  }
  const end = runs.at(-1);
  const newest = end && {
    atMs: end.last.observedAtMs,
    revision: end.last.revision,
    hasBase: end.bases.length > 0,
    isStopped: end.last.isLast,
  };
  return { ranges: parts.map(({ range }) => range), gaps, newest, damagedLastSegment: damagedLastSegment(journal) };
}

/** Pass `records` if the backups have already been listed. */
export async function journalReach(store: ObjectStore, records?: readonly PolicyRecord[]): Promise<JournalReach> {
  return reachOf(await readJournalIndex(store, records ?? (await listPolicyBackups(store)).records));
}

/**
 * Returns the first number from `low` to `high` whose header passes `test`, or `high + 1`. `test` must be false up to some segment and
 * true from there on. An unreadable segment counts like the next readable one.
 */
export async function findSegment(
  store: ObjectStore,
  [low, high]: readonly [number, number],
  test: (header: SegmentHeader) => boolean,
): Promise<number> {
  if (low > high) return low;
  const middle = Math.floor((low + high) / 2);
  let header: SegmentHeader | undefined;
  for (let sequence = middle; header === undefined && sequence <= high; sequence += 1)
    header = await readHeader(store, sequence);
  return findSegment(
    store,
    header === undefined || test(header) ? [low, middle - 1] : [header.sequence + 1, high],
    test,
  );
}
