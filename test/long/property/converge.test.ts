import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { repairsAll, repairsOthers, settlesOrReports, survivesCrash } from "../../property/node-properties";
import { expectHolds, propertyTimeoutMs } from "../../property/parameters";
import { runInTrouble } from "../../property/runs";

// Each case simulates several minutes.
const numRuns = 25;

describe("converge, from any mix of faults", function () {
  this.timeout(propertyTimeoutMs);

  it("settles or reports a reason, loses nothing, does no harm, and is idempotent (1 to 5 nodes)", async () => {
    await expectHolds(settlesOrReports, { numRuns });
  });

  it("repairs every repairable fault (1 to 5 nodes)", async () => {
    await expectHolds(repairsAll, { numRuns });
  });

  it("fully repairs the other nodes while one node is down (3 to 5 nodes)", async () => {
    await expectHolds(repairsOthers, { numRuns });
  });

  it("converges after any crash between two effects, with nothing half-written (1 to 3 nodes)", async () => {
    await expectHolds(survivesCrash, { numRuns });
  });

  it("does nothing to a healthy control plane (1 to 5 nodes)", async () => {
    for (const size of [1, 2, 3, 4, 5]) {
      const { result } = await runInTrouble({ size, faults: [], seconds: 0 });
      expect(result.applied).to.deep.equal([]);
      expect(isSettled(result.plan)).to.equal(true);
    }
  });

  it("gives a reason for a kubelet that stays disabled, and for nodes that wait for another node's lock", async () => {
    const locked = { kind: "locked", node: "cp-1", holder: "kim", host: "jump-1", seconds: 3600 } as const;
    const disabled = { kind: "service-disabled", node: "cp-0", service: "kubelet" } as const;
    for (const other of [{ kind: "etcd-data-lost", node: "cp-0", state: "empty" } as const, locked])
      await settlesOrReports.check({ size: 3, faults: [other, disabled], seconds: 0 });
  });
});
