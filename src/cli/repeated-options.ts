// Options that are given more than once. Commander keeps the last value and drops the others without a word. Here an option
// either adds up, because its parser was made by `addsUp`, or a second, different value is refused.

import { isDeepStrictEqual } from "node:util";
import type { Command, Option } from "commander";

const addingParsers = new WeakSet<object>();

/** Marks a parser that merges each value into the earlier ones, so that its option may be repeated. */
export function addsUp<Parser extends (text: string, previous: never) => unknown>(parser: Parser): Parser {
  addingParsers.add(parser);
  return parser;
}

/** Returns the earlier values followed by the new ones, each value once. */
export function union<T>(previous: readonly T[], values: readonly T[]): readonly T[] {
  const all = [...previous, ...values];
  return all.filter((value, index) => all.findIndex((other) => isDeepStrictEqual(other, value)) === index);
}

/** Parser of an option whose later values override earlier ones: in `a b a`, the second `a` matters. */
export const collectInOrder = addsUp((value: string, previous: readonly string[] = []) =>
  previous.at(-1) === value ? previous : [...previous, value],
);

/** Makes the command refuse a second, different value for each of its options that does not add up. */
export function refuseRepeatedOptions(command: Command): void {
  for (const option of command.options) {
    const isAdding = option.variadic || (option.parseArg !== undefined && addingParsers.has(option.parseArg));
    if (!isAdding) refuseSecondValue(command, option);
  }
}

function refuseSecondValue(command: Command, option: Option): void {
  const key = option.attributeName();
  const event = `option:${option.name()}`;
  let earlier: unknown;
  // Commander's own listener, which parses and stores the value, runs between these two.
  (command as Command & NodeJS.EventEmitter).prependListener(event, () => {
    earlier = command.getOptionValueSource(key) === "cli" ? command.getOptionValue(key) : undefined;
  });
  command.on(event, () => {
    if (earlier === undefined || isSameValue(earlier, command.getOptionValue(key))) return;
    // The values are not printed: a URL may hold a token.
    command.error(`error: option '${option.flags}' is given more than once, with different values; give it once`);
  });
}

/** `--refresh` and `--refresh true` mean the same. */
function isSameValue(left: unknown, right: unknown): boolean {
  const normalize = (value: unknown) => (value === true ? "true" : value);
  return isDeepStrictEqual(normalize(left), normalize(right));
}
