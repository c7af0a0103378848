// Memoizes functions of immutable objects and of texts.

/** Returns a version of `find` that caches its result by object identity. The argument must not be mutated. */
export function memoized<Value extends object, Result>(find: (value: Value) => Result): (value: Value) => Result {
  const known = new WeakMap<Value, { readonly result: Result }>();
  return (value) => {
    const found = known.get(value);
    if (found !== undefined) return found.result;
    const result = find(value);
    known.set(value, { result });
    return result;
  };
}

const textCountMax = 200;
const textLengthMax = 64 * 1024;

/** Returns a version of `parse` that keeps its latest results, because every round of a repair reads the same texts. They must not be mutated. */
export function memoizedByText<Result>(parse: (text: string) => Result): (text: string) => Result {
  const known = new Map<string, { readonly result: Result }>();
  return (text) => {
    const found = known.get(text) ?? { result: parse(text) };
    if (known.size >= textCountMax) known.clear();
    if (text.length <= textLengthMax) known.set(text, found);
    return found.result;
  };
}
