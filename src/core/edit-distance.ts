// Measures how close a misspelled name is to a known name.

/**
 * Returns "did you mean NAME?" for the known names that are closest to `name`, or undefined if none is close. At most two edits
 * count as a typo, and at most half of the name may differ.
 */
export function didYouMean(name: string, known: readonly string[]): string | undefined {
  const distances = known.map((other) => editDistance(name, other));
  const limit = Math.min(2, Math.floor(name.length / 2), ...distances);
  const closest = known.filter((other, index) => other !== name && distances[index] === limit);
  return closest.length === 0 ? undefined : `did you mean ${closest.join(" or ")}?`;
}

/** Returns the Levenshtein distance: the number of insertions, deletions and substitutions that turn `a` into `b`. */
export function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const substituted = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min((row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1, substituted));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
