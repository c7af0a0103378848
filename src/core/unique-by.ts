// Removes duplicates from a list.

/** Keeps one item for each key: the last, in the place of the first. */
export function uniqueBy<T>(items: readonly T[], key: (item: T) => string): readonly T[] {
  return [...new Map(items.map((item) => [key(item), item])).values()];
}
