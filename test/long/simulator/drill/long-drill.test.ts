// Drills that last many simulated hours.

import { expect } from "chai";
import { stringify } from "yaml";
import { cfSize } from "../../../../src/bosh/simulated/scenarios";
import { timeText } from "../../../../src/core/duration";
import { openDrills, playDrill } from "../../../../src/simulator/drill";

describe("a drill of a large foundation", function () {
  this.timeout(120_000);

  it("waits five hours for its fault, and follows a five-hour recovery to the end", async () => {
    const head = { name: "long", title: "A zone of 200 cells is lost" };
    const text = stringify({
      ...head,
      version: 1,
      source: "a test",
      topology: {
        kind: "cloud-foundry",
        directorZone: "az3",
        groups: { ...cfSize.groups, diego_cell: [200, 200, 200] },
      },
      faults: [
        { at: "5h", fault: { kind: "zone-power-lost", zone: "az2" } },
        { at: "5h5m", fault: { kind: "zone-power-back", zone: "az2" } },
      ],
      operator: [{ at: "5h10m", action: { kind: "quorate-up" } }],
      objective: { rto: {}, rpoWrites: 0 },
    });
    const [drill] = openDrills(
      { ...head, kind: "cloud-foundry", text, path: "long.yaml" },
      { isScripted: true, parameters: {}, seed: undefined },
    );
    const { isRecovered, seconds, steps } = await playDrill(drill ?? expect.fail("no drill"));
    expect(isRecovered).to.equal(true);
    expect(seconds).to.be.above(10 * 3600);
    expect([...new Set(steps.map(({ outcome }) => outcome))]).to.deep.equal(["done"]);
  });

  it("shows more than 24 elapsed hours when there is no start time", () => {
    expect([timeText(25 * 3600, undefined), timeText(25 * 3600, "10:00")]).to.deep.equal(["+25:00:00", "11:00:00"]);
  });
});
