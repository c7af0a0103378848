// Remembers the last result of each parser for one node. Most of a node's output is the same in every round of a repair, and parsing its
// manifests and certificates takes much longer than planning.

export class ParseCache {
  private readonly last = new Map<unknown, { readonly text: string; readonly result: unknown }>();

  /** Returns the result of `parse`, or its last result if `text` is the same. `key` identifies the parser, which must be a pure function. */
  get<Result>(key: unknown, text: string, parse: () => Result): Result {
    const known = this.last.get(key);
    if (known?.text === text) return known.result as Result;
    const result = parse();
    this.last.set(key, { text, result });
    return result;
  }
}
