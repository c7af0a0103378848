// Decides which files run together, in which order, and which of them fit into a time limit.

import { createPrng } from "../../src/core/prng";
import { tierOf, tiers } from "../tiers";
import { secondsOf } from "./durations";

/** Returns the files of each mocha run. A parallel tier is one run that starts with its longest files, so that none ends up alone. */
export function inBatches(files: readonly string[]): readonly (readonly string[])[] {
  return tiers.flatMap(({ name, jobs }) => {
    const own = files.filter((file) => tierOf(file) === name);
    if (jobs === 1 || own.length === 0) return own.map((file) => [file]);
    return [own.sort((a, b) => secondsOf(b) - secondsOf(a))];
  });
}

export interface Selection {
  readonly files: readonly string[];
  /** The test files that each recent commit affects, newest commit first. */
  readonly affected: readonly (readonly string[])[];
  readonly seed: string;
  readonly secondsLeft: () => number;
  readonly secondsOf: (file: string) => number;
}

/** The share of the time that recent changes leave to the sample. */
const sampleShare = 1 / 3;

/**
 * Yields the tests of recent changes, and then a random sample. The caller runs each file before it asks for the next, so a file is
 * chosen only if it fits into the time that is really left.
 */
export function* withinLimit({
  files,
  affected,
  seed,
  secondsLeft,
  secondsOf,
}: Selection): Generator<readonly string[]> {
  const waiting = new Set(files);
  const prng = createPrng(seed);
  const rounds = [
    { order: affected.flatMap((tests) => prng.shuffle(tests)), reserved: secondsLeft() * sampleShare },
    { order: prng.shuffle(files), reserved: 0 },
  ];
  for (const { order, reserved } of rounds) {
    for (const file of order) {
      // The margin is for mocha's start and for a slower machine.
      const fits = secondsOf(file) * 1.2 + 15 <= secondsLeft() - reserved;
      if (fits && waiting.delete(file)) yield [file];
    }
  }
}
