// Handles options that are given more than once. By default, Commander silently keeps only the last value. Here an option either
// accumulates its values (its parser is marked with `repeatable`), or a second, different value is an error.

import { isDeepStrictEqual } from "node:util";
import type { Command, Option } from "commander";
import { OldSpelling } from "./old-spelling";

const addingParsers = new WeakSet<object>();

/** Marks a parser that merges each value into the earlier ones, so that its option may be repeated. */
export function repeatable<Parser extends (text: string, previous: never) => unknown>(parser: Parser): Parser {
  addingParsers.add(parser);
  return parser;
}

/** Returns the earlier values followed by the new ones, each value once. */
export function union<T>(previous: readonly T[], values: readonly T[]): readonly T[] {
  const all = [...previous, ...values];
  return all.filter((value, index) => all.findIndex((other) => isDeepStrictEqual(other, value)) === index);
}

/** Parser for an option whose later values override earlier ones. It keeps repeated values: in `a b a`, the second `a` overrides `b`. */
export const collectInOrder = repeatable((value: string, previous: readonly string[] = []) =>
  previous.at(-1) === value ? previous : [...previous, value],
);

/** Makes the command reject a second, different value for any option that is not repeatable. */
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
  // Commander's own listener parses and stores the value. It runs between the two listeners that are added here.
  (command as Command & NodeJS.EventEmitter).prependListener(event, () => {
    earlier = command.getOptionValueSource(key) === "cli" ? command.getOptionValue(key) : undefined;
  });
  command.on(event, () => {
    if (earlier === undefined || isSameValue(earlier, command.getOptionValue(key))) return;
    const other = command.options.find((own) => own !== option && own.attributeName() === key);
    const alias = [option, other].some((own) => own instanceof OldSpelling) ? ` (or '${other?.long}')` : "";
    // Do not print the values, because a URL may contain a token.
    command.error(
      `error: option '${option.flags}' is specified more than once${alias} with different values; specify it only once`,
    );
  });
}

/** `--refresh` and `--refresh true` mean the same. */
function isSameValue(left: unknown, right: unknown): boolean {
  const normalize = (value: unknown) => (value === true ? "true" : value);
  return isDeepStrictEqual(normalize(left), normalize(right));
}
