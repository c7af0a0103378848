// Compares plans from incomplete probe output with the plan from the complete output.

import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { propertyTimeoutMs } from "../../property/parameters";
import { type Cut, CutJudge, cutsOf, lateSections } from "../../readers/cuts";
import { kubeadmProbes, podProbes, type RecordedProbe, unitProbes } from "../../readers/recorded-probes";

function expectNeverHealthier(look: RecordedProbe, cuts: Iterable<Cut>): void {
  const judge = new CutJudge(look);
  const found: string[] = [];
  for (const cut of cuts) for (const why of judge.findHealthier(cut)) found.push(`${cut.node}, ${cut.place}: ${why}`);
  expect(found.slice(0, 20)).to.deep.equal([]);
}

describe("a probe's output", function () {
  this.timeout(propertyTimeoutMs);
  // Static pods are slow to parse, so a normal run uses only one of those cases.
  const drawn = chooseCases(
    "late sections of a probe",
    [...podProbes, ...kubeadmProbes],
    ({ runner }) => runner ?? "none",
  );

  for (const look of [...unitProbes, ...drawn])
    it(`never looks healthier when one section times out (${look.name})`, () => {
      expectNeverHealthier(look, lateSections(look));
    });

  for (const look of chooseCases(
    "cuts of a probe",
    [...unitProbes, ...kubeadmProbes],
    ({ runner }) => runner ?? "none",
  ))
    it(`never looks healthier when truncated at any byte (${look.name})`, () => {
      expectNeverHealthier(look, cutsOf(look));
    });
});
