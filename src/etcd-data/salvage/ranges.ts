// Operations on sorted lists of revision ranges.

import type { RevisionRange } from "./report";

/** Sorts ranges, and joins overlapping and adjacent ranges. Empty ranges are dropped. */
export function joinRanges(ranges: readonly RevisionRange[]): readonly RevisionRange[] {
  const joined: { first: number; last: number }[] = [];
  for (const { first, last } of ranges.filter((range) => range.first <= range.last).sort((a, b) => a.first - b.first)) {
    const previous = joined.at(-1);
    if (previous !== undefined && first <= previous.last + 1) previous.last = Math.max(previous.last, last);
    else joined.push({ first, last });
  }
  return joined;
}

/** Returns the parts of the ranges from `first` to `last`. */
export function clipRanges(ranges: readonly RevisionRange[], first: number, last: number): readonly RevisionRange[] {
  return joinRanges(ranges.map((range) => ({ first: Math.max(first, range.first), last: Math.min(last, range.last) })));
}

/** Checks whether a revision is in one of the joined ranges. */
export function isInRanges(ranges: readonly RevisionRange[], revision: number): boolean {
  let [low, high] = [0, ranges.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ranges[middle]?.last ?? 0) < revision) low = middle + 1;
    else high = middle;
  }
  return (ranges[low]?.first ?? Infinity) <= revision;
}
