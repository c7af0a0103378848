// Consents for tests that plan without a control plane, and so have no scope of their own.

import { Consents } from "../src/core/consent";
import type { GivenConsents } from "../src/core/consent/row";

export function testConsents(given: GivenConsents = {}): Consents {
  return new Consents({ cluster: "test" }, given);
}
