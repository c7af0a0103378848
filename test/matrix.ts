// Selects the cases of a long test matrix: one random case of each kind, or all cases.

import { createPrng } from "../src/core/prng";
import { report } from "./runner/events";

/** QUORATE_TEST_ALL=1 runs every case of every matrix. */
export const runsAll = process.env.QUORATE_TEST_ALL === "1";

/** The seed of the fast tier, the integration tier and the core, which give the same result on every commit. */
export const fixedSeed = "quorate";

/** Chooses the cases. For the other tiers, the runner sets QUORATE_TEST_SEED to the commit. */
export const testSeed = process.env.QUORATE_TEST_SEED ?? fixedSeed;

/** Returns one case of each kind, or all cases with QUORATE_TEST_ALL=1. The runner prints how many were left out. */
export function chooseCases<Case extends { readonly name: string }>(
  matrix: string,
  cases: readonly Case[],
  kindOf: (one: Case) => string,
): readonly Case[] {
  if (runsAll) return cases;
  const kinds = [...new Set(cases.map(kindOf))].sort();
  const chosen = kinds.flatMap((kind) => {
    const all = cases.filter((one) => kindOf(one) === kind);
    return (
      all[
        createPrng(`${testSeed} ${matrix}`)
          .fork(kind)
          .integer(0, all.length - 1)
      ] ?? []
    );
  });
  report({ kind: "unselected", matrix, cases: cases.length - chosen.length });
  return cases.filter((one) => chosen.includes(one));
}

/** Returns the cases only with QUORATE_TEST_ALL=1. For matrices that a normal run samples elsewhere. */
export function fullRunOnly<Case extends { readonly name: string }>(
  matrix: string,
  cases: readonly Case[],
): readonly Case[] {
  if (!runsAll) report({ kind: "unselected", matrix, cases: cases.length });
  return runsAll ? cases : [];
}
