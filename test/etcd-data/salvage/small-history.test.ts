// Checks the promise of a salvage on many short histories from a model of etcd.

import { expect } from "chai";
import * as fc from "fast-check";
import { createPrng } from "../../../src/core/prng";
import { propertyParameters, propertyTimeoutMs } from "../../property/parameters";
import { rebuildSmallHistory } from "./small-history";

describe("salvage of short histories", function () {
  this.timeout(propertyTimeoutMs);

  it("lists every wrong key, or reports its last write as lost", async () => {
    const property = fc.property(fc.noShrink(fc.noBias(fc.nat())), (seed) => {
      const { unreported, describe } = rebuildSmallHistory(createPrng(String(seed)));
      expect(unreported, unreported.length > 0 ? describe() : "").to.deep.equal([]);
    });
    await fc.assert(property, propertyParameters("short histories", { numRuns: 300 }));
  });
});
