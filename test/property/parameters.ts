// Parameters for property tests. They derive from the seed of the run, so any run can be repeated.

import * as fc from "fast-check";
import { createPrng } from "../../src/core/prng";
import { testSeed } from "../matrix";
import type { RandomProperty } from "./random-property";

/** QUORATE_TEST_RUNS=<number> sets the number of cases for every property. */
const runsAsked = readRuns(process.env.QUORATE_TEST_RUNS);

/** The timeout for a file of properties. Disabled when QUORATE_TEST_RUNS is set. */
export const propertyTimeoutMs = runsAsked === undefined ? 300_000 : 0;

/** The environment variables that reproduce this run. Every failure prints them. */
export const replayWith = [
  `QUORATE_TEST_SEED=${testSeed}`,
  ...(runsAsked === undefined ? [] : [`QUORATE_TEST_RUNS=${runsAsked}`]),
].join(" ");

/** Returns the parameters for a property. The seed depends on the name, so that properties get different inputs. */
export function propertyParameters<T>(name: string, { numRuns = 100 } = {}): fc.Parameters<T> {
  return {
    seed: seedOf(name),
    numRuns: runsAsked ?? numRuns,
    noDefaultPlugins: true,
    plugins: [reporter],
  };
}

/** Reports a failure as fast-check does, after the variables that reproduce it. */
const reporter: fc.UniversalPlugin = (...context) => ({
  onAllRunsComplete: async (run) => {
    try {
      await fc
        .defaultReporter()(...context)
        .onAllRunsComplete?.(run);
    } catch (error) {
      throw new Error(`with ${replayWith}: ${(error as Error).message}`, { cause: run.errorInstance });
    }
  },
});

/** Asserts a property for `numRuns` cases, or for QUORATE_TEST_RUNS cases if set. */
export function expectHolds<Input>(
  { name, inputs, check }: RandomProperty<Input, unknown>,
  { numRuns = 100 } = {},
): Promise<void> {
  const property = fc.property(inputs, async (input) => (await check(input)) !== false);
  return fc.assert(property, propertyParameters(name, { numRuns }));
}

/** Runs a property and returns the result, whether the property holds or not. */
export async function runProperty<T>(
  property: fc.Property<T>,
  parameters: fc.Parameters<T>,
): Promise<fc.RunDetails<T>> {
  const { promise, resolve } = Promise.withResolvers<fc.RunDetails<T>>();
  const plugins = [...(parameters.plugins ?? []), () => ({ onAllRunsComplete: resolve })];
  await fc.assert(property, { ...parameters, noDefaultPlugins: true, plugins });
  return promise;
}

/**
 * Returns the parameters for a search that must find something, such as a bug in a deliberately broken planner. `numRuns` must be
 * large enough for any seed, so QUORATE_TEST_RUNS cannot lower it.
 */
export function searchParameters(name: string, { numRuns }: { readonly numRuns: number }) {
  return { seed: seedOf(name), numRuns: Math.max(runsAsked ?? 0, numRuns) };
}

function seedOf(name: string): number {
  return createPrng(`${testSeed} ${name}`).integer(0, 2 ** 31 - 1);
}

function readRuns(text: string | undefined): number | undefined {
  if (text === undefined || text === "") return undefined;
  if (!/^[1-9][0-9]*$/.test(text)) throw new Error(`invalid QUORATE_TEST_RUNS "${text}": must be a positive integer`);
  return Number(text);
}
