// The rule that every implementation of NodeAccess shares.

import { expect } from "chai";
import { accessByLinks } from "../../src/adapters/node-link";
import { openNodesByShells } from "../../src/bosh/director/bosh-nodes";
import type { NodeAccess } from "../../src/control-plane/node-access";
import { simulatedNodes } from "../../src/simulator";
import { deliverStep } from "../adapters/transfer-contract";
import { controlPlane, schedulerStep } from "../builders";

const declared = controlPlane(["cp-0"], []);
const reached = () => expect.fail("the step reached the node");

const accesses: Readonly<Record<string, () => NodeAccess>> = {
  real: () =>
    accessByLinks(declared, () => ({
      run: reached,
      runSections: reached,
      openChannel: reached,
      lock: reached,
      unlock: reached,
      close: async () => {},
    })),
  BOSH: () => openNodesByShells(declared, reached),
  simulated: () => simulatedNodes({ read: reached, change: reached }),
};

describe("NodeAccess", () => {
  for (const [name, open] of Object.entries(accesses)) {
    it(`rejects a forecast before it reaches a ${name} node [guard: apply-forecast]`, async () => {
      const nodes = open();
      const delivery = {
        ...deliverStep("cp-0", "/nonexistent/a.db", __filename, "0".repeat(64)),
        isForecast: true,
      } as const;
      const ends = await Promise.allSettled([
        nodes.apply({ ...schedulerStep("/nonexistent"), isForecast: true }),
        nodes.deliver(delivery, { path: __filename }),
      ]);
      await nodes.close();
      for (const end of ends) {
        expect(end).to.have.nested.property("reason.code", "invariant");
        expect(end).to.have.nested.property("reason.message").that.contains("is only a forecast");
      }
    });
  }
});
