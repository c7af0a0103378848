import { expect } from "chai";
import { cfDeployment } from "../../../src/bosh/simulated/scenarios";
import { AppInstance, type DiegoNow } from "../../../src/simulator/drill/foundation/apps";
import { foundationTable } from "../../../src/simulator/drill/foundation/drill";
import { chooseParameters } from "../../../src/simulator/drill/parts";

const cells = cfDeployment(0).instances.filter(({ group }) => group === "diego_cell");
const [lost, ...others] = cells;
const healthy: Omit<DiegoNow, "nowMs"> = { cells: others, hasAuctioneer: true, isBlobstoreUp: true };

/** Returns an app instance whose cell was just lost, and a function that advances time and reports whether it is running. */
function instance() {
  const app = new AppInstance("shop", lost, chooseParameters(foundationTable, {}), 0);
  let nowMs = 1000;
  const wait = (seconds: number, now: Partial<DiegoNow> = {}) => {
    for (let second = 0; second < seconds; second += 1) {
      app.pass({ nowMs, ...healthy, ...now });
      nowMs += 1000;
    }
    return app.why === "";
  };
  return { app, wait };
}

describe("an app instance whose cell is lost", () => {
  it("runs on another cell after the presence TTL, a convergence, an auction and a start", () => {
    const { wait } = instance();
    expect([wait(9), wait(15 + 30 + 5 + 35)]).to.deep.equal([false, true]);
  });

  for (const [what, now] of [
    ["the blobstore", { isBlobstoreUp: false }],
    ["an auctioneer", { hasAuctioneer: false }],
    ["a cell", { cells: [] }],
  ] as const)
    it(`waits for ${what}`, () => {
      const { wait } = instance();
      expect([wait(600, now), wait(120)]).to.deep.equal([false, true]);
    });

  it("does not move back when its old cell returns", () => {
    const { wait } = instance();
    wait(200);
    expect([wait(10, { cells }), wait(1)]).to.deep.equal([true, true]);
  });
});
