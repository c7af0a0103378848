// What follows from a value that nobody changes is worked out once.

/** The same function, which works out once what follows from a value that nobody changes. */
export function remembered<Value extends object, Result>(find: (value: Value) => Result): (value: Value) => Result {
  const known = new WeakMap<Value, { readonly result: Result }>();
  return (value) => {
    const found = known.get(value);
    if (found !== undefined) return found.result;
    const result = find(value);
    known.set(value, { result });
    return result;
  };
}
