import { expect } from "chai";
import fc from "fast-check";
import { nextCheckMs, parseEvery } from "../../src/watch/schedule";
import { propertyParameters } from "../property/parameters";
import { expectError } from "../wording";

describe("parseEvery", () => {
  it("reads seconds, minutes, hours and days", () => {
    expect(["10s", "15m", "2h", "7d"].map(parseEvery)).to.deep.equal([10, 900, 7200, 604_800]);
  });

  it("refuses an invalid duration, and one that is too short or too long", () => {
    for (const text of ["", "15", "m", "0m", "1.5h", "15 m", "9s", "8d", "-5m", "5w"])
      expect(() => parseEvery(text), text)
        .to.throw()
        .with.property("code", "input");
    expectError(() => parseEvery("9s"), "input");
  });
});

describe("nextCheckMs", () => {
  it("is the next multiple of the interval after now, counted from the first check", async () => {
    const whole = { min: 0, max: 1_000_000 };
    await fc.assert(
      fc.property(fc.integer(whole), fc.integer({ min: 10, max: 9999 }), fc.integer(whole), (first, every, passed) => {
        const next = nextCheckMs(first, every, first + passed);
        expect((next - first) % (every * 1000)).to.equal(0);
        expect(next - (first + passed)).to.be.within(1, every * 1000);
      }),
      propertyParameters("next check"),
    );
  });
});
