// Consents for tests that plan without a control plane, and so have no scope of their own.

import { Consents } from "../src/core/consent";
import type { RiskKind } from "../src/core/consent/risk";
import type { GivenConsents } from "../src/core/consent/row";

export function testConsents(given: GivenConsents = {}): Consents {
  return new Consents({ cluster: "test" }, given);
}

/** Stands in for an operator who accepts every risk of these kinds. */
export function givenKinds(...kinds: readonly RiskKind[]): GivenConsents {
  return { rehearsed: ({ kind }) => kinds.includes(kind) };
}

/** Accepts a repair while several members are down, if `isAccepted`. */
export function severalDown(isAccepted = true): Consents {
  return testConsents(isAccepted ? givenKinds("several-down") : {});
}
