// A rehearsal gives the same results on several threads as on one.

import { availableParallelism } from "node:os";
import { setImmediate } from "node:timers/promises";
import { expect } from "chai";
import { withWorkers } from "../../../src/runs/rehearsal-workers";
import { findDrills } from "../../../src/simulator/drill";
import { rehearseDrill } from "../../../src/simulator/rehearsal/rehearse-drill";
import type { PlayedCase, SearchOptions } from "../../../src/simulator/rehearsal/search";
import { skip } from "../../skip";

const unshown = () => ({ title: "" });

describe("a rehearsal on several threads", function () {
  this.timeout(120_000);

  for (const name of ["lost-one-master", "pks-lost-job-directory"])
    it(`gets the same result from a worker as from the main thread for each case of ${name}`, async function () {
      if (availableParallelism() === 1) skip(this, "needs more than one CPU");
      const file = findDrills(name)[0] ?? expect.fail("no such drill");
      const options = { sample: { casesMax: 12, seed: "threads" } };
      const summary = await withWorkers({ kind: "drill", file, options }, (team) => {
        const share: SearchOptions["share"] = async (index, inAll, play) => {
          const own = await play(index);
          let theirs: PlayedCase | undefined = own;
          while (theirs === own) theirs = await team.share?.(index, inAll, () => setImmediate(own));
          expect(theirs).to.deep.equal(own);
          return own;
        };
        return rehearseDrill(file, { node: unshown, bosh: unshown }, { ...options, share });
      });
      expect(summary.cases).to.equal(12);
    });
});
