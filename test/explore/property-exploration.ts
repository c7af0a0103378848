// Turns fast-check properties into explorations. fast-check shrinks the failing inputs.

import { isDeepStrictEqual } from "node:util";
import { AssertionError } from "chai";
import * as fc from "fast-check";
import { runProperty } from "../property/parameters";
import type { RandomProperty } from "../property/random-property";
import type { Exploration, Failure, Tried } from "./exploration";
import { type FoundSeed, parseFound, renderFound, slugOf } from "./found-file";

/** A property with its input type erased. */
export interface ExploredProperty {
  readonly name: string;
  run(exploration: string, seed: number): Promise<Tried>;
  replay(found: FoundSeed): Promise<string | undefined>;
}

// Shrinking a slow input could take forever, and a partly shrunk input is good enough.
const millisecondsMax = 120_000;
const wordsMax = 4000;

/** Wraps a property so that each turn tries `runs` inputs. */
export function explored<Input>(property: RandomProperty<Input, unknown>, runs: number): ExploredProperty {
  const { name, inputs, check } = property;
  const tried = fc.property(inputs, async (input) => {
    await check(input);
  });
  const replay = async (found: FoundSeed): Promise<string | undefined> => {
    // The input was replayed when it was saved. If a manual edit broke its shape, the check reports an error.
    if ("input" in found) return errorOf(() => check(found.input as Input));
    const again = { seed: found.seed, numRuns: 1, ...(found.path === undefined ? {} : { path: found.path }) };
    const details = await runProperty(tried, again);
    return details.failed ? describeError(details.errorInstance) : undefined;
  };
  return {
    name,
    replay,
    run: async (exploration, seed) => {
      const details = await runProperty(tried, {
        seed,
        numRuns: runs,
        plugins: [fc.interruptAfterTimeLimit(millisecondsMax)],
      });
      if (!details.failed) return { seeds: 1, cases: details.numRuns, failures: [] };
      const words = describeError(details.errorInstance);
      const found = {
        exploration,
        property: name,
        seed,
        ...(details.counterexamplePath === null ? {} : { path: details.counterexamplePath }),
        error: words,
      };
      const [input] = details.counterexample ?? [];
      const withInput = renderFound({ ...found, input });
      const isPlain =
        isDeepStrictEqual(inputOf(withInput), withoutUndefined(input)) && (await fails(replay, withInput));
      // An input that is not plain data is regenerated on replay, and saved only as a comment.
      const text = isPlain ? withInput : `${renderFound(found)}${comment(fc.stringify(input))}`;
      const failure: Failure = { name: `${exploration}-${slugOf(name)}-${seed}`, text, words: `${name}:\n${words}` };
      return { seeds: 1, cases: details.numRuns, failures: [failure] };
    },
  };
}

/** Combines properties into one exploration. */
export function propertyExploration(name: string, properties: readonly ExploredProperty[]): Exploration {
  return {
    name,
    run: async (seed) => {
      const all: Tried[] = [];
      for (const property of properties) all.push(await property.run(name, seed));
      const sum = (of: (tried: Tried) => number) => all.reduce((total, tried) => total + of(tried), 0);
      return {
        seeds: sum(({ seeds }) => seeds),
        cases: sum(({ cases }) => cases),
        failures: all.flatMap(({ failures }) => failures),
      };
    },
    replay: async (file) => {
      const property = properties.find((one) => file.kind === "seed" && one.name === file.found.property);
      if (property === undefined || file.kind !== "seed") return `the property no longer exists in ${name}`;
      return property.replay(file.found);
    },
  };
}

async function fails(replay: (found: FoundSeed) => Promise<string | undefined>, text: string): Promise<boolean> {
  const file = parseFound(text, "the file of a failing seed");
  return file.kind === "seed" && (await replay(file.found)) !== undefined;
}

function inputOf(text: string): unknown {
  const file = parseFound(text, "the file of a failing seed");
  return file.kind === "seed" ? file.found.input : undefined;
}

/** Mimics a YAML round trip: drops undefined fields and returns plain objects. */
function withoutUndefined(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (typeof value !== "object" || value === null || !isPlainObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) => (inner === undefined ? [] : [[key, withoutUndefined(inner)]])),
  );
}

function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}

async function errorOf(check: () => unknown): Promise<string | undefined> {
  try {
    await check();
    return undefined;
  } catch (error) {
    return describeError(error);
  }
}

/** Appends the actual value, because assertion messages truncate it. */
function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const actual = error instanceof AssertionError && "actual" in error ? `\nfound: ${fc.stringify(error.actual)}` : "";
  return `${error.message}${actual}`.slice(0, wordsMax);
}

function comment(text: string): string {
  return `# input: ${text.slice(0, wordsMax).replaceAll(/[\p{Cc}\u2028\u2029]/gu, " ")}\n`;
}
