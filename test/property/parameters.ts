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
    reporter: (run) => {
      if (!run.failed) return;
      throw new Error(`with ${replayWith}: ${fc.defaultReportMessage(run)}`, { cause: run.errorInstance });
    },
  };
}

/** Asserts a property for `numRuns` cases, or for QUORATE_TEST_RUNS cases if set. */
export function expectHolds<Input>(
  { name, inputs, check }: RandomProperty<Input, unknown>,
  { numRuns = 100 } = {},
): void {
  fc.assert(
    fc.property(inputs, (input) => {
      if (check(input) === false) throw new Error("the property returned false");
    }),
    propertyParameters(name, { numRuns }),
  );
}

/** Like `expectHolds`, for an asynchronous property. */
export function expectHoldsAsync<Input>(
  { name, inputs, check }: RandomProperty<Input, Promise<void>>,
  { numRuns = 100 } = {},
): Promise<void> {
  return fc.assert(fc.asyncProperty(inputs, check), propertyParameters(name, { numRuns }));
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
