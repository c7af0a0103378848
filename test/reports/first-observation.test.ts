// A run reports as repaired what its own first observation found broken.

import { expect } from "chai";
import { firstObservation, resourceRunsOf } from "../../src/reports/text/up/resources";

describe("the first observation of a run", () => {
  const began = (phase: string) => ({ kind: "began", phase, wallMs: 0, atMs: 0 });
  const seen = (atMs: number) => ({ kind: "seen", atMs });
  const firstOf = (...record) => firstObservation(resourceRunsOf({ records: [record], startedAtMs: 0 })[0]).atMs;

  it("is the repair's, because the refresh compares the nodes with the previous declaration", () => {
    expect(firstOf(began("refresh"), seen(1), began("repair"), seen(2), seen(3))).to.equal(2);
  });

  it("is the refresh's if the repair has none", () => {
    expect(firstOf(began("refresh"), seen(1), began("repair"))).to.equal(1);
  });
});
