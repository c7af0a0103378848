// Compares two texts line by line, for files of an unknown format.

import type { PropertyChange } from "../../../core/property-diff";

/** How far to search for the next common line. */
const lookaheadLines = 40;

/** Returns the changes as `line[N]`. N starts at 1, and counts the declared lines unless the line exists only in the observed text. */
export function diffLines(observed: string, desired: string): readonly PropertyChange[] {
  const live = observed.split("\n");
  const wanted = desired.split("\n");
  const changes: PropertyChange[] = [];
  for (let from = 0, to = 0; from < live.length || to < wanted.length;) {
    const [removed, added] = distanceToCommonLine(live, from, wanted, to);
    for (let at = 0; at < Math.max(removed, added); at += 1)
      changes.push({
        path: `line[${(at < added ? to : from) + at + 1}]`,
        observed: at < removed ? live[from + at] : undefined,
        desired: at < added ? wanted[to + at] : undefined,
      });
    from += removed + 1;
    to += added + 1;
  }
  return changes;
}

/** A part of two texts. Both sides are equal where the texts agree. */
export interface Piece {
  readonly live: string;
  readonly declared: string;
}

/** Splits two lists of lines or words into the parts that they share, and the parts in between. */
export function alignPieces(live: readonly string[], declared: readonly string[]): readonly Piece[] {
  const pieces: Piece[] = [];
  for (let from = 0, to = 0; from < live.length || to < declared.length;) {
    const distance = distanceToCommonLine(live, from, declared, to);
    const [removed, added] = distance[0] + distance[1] === 0 ? [1, 1] : distance;
    pieces.push({ live: live.slice(from, from + removed).join(""), declared: declared.slice(to, to + added).join("") });
    from += removed;
    to += added;
  }
  return pieces;
}

function distanceToCommonLine(live: readonly string[], from: number, wanted: readonly string[], to: number) {
  for (let distance = 0; distance <= lookaheadLines; distance += 1)
    for (let removed = 0; removed <= distance; removed += 1)
      if (from + removed < live.length && live[from + removed] === wanted[to + distance - removed])
        return [removed, distance - removed] as const;
  return [live.length - from, wanted.length - to] as const;
}
