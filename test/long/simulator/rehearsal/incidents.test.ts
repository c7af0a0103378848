// Rehearses the plans for the real incidents that the drills are based on: every case for small clusters, and a sample for large
// foundations.

import { expect } from "chai";
import { findDrills } from "../../../../src/simulator/drill";
import { rehearseDrill, type ShowSteps } from "../../../../src/simulator/rehearsal/rehearse-drill";
import { fullRunOnly, testSeed } from "../../../matrix";
import { expectWording } from "../../../wording";

const show: ShowSteps = {
  node: ({ kind }) => ({ title: kind }),
  bosh: ({ kind }) => ({ title: kind }),
};

// A foundation has thousands of cases. This many are sampled with the commit's seed.
const drawnCases = 60;

describe("the rehearsal of the real incidents", function () {
  this.timeout(600_000);

  const drills = [
    "pks-lost-job-directory",
    "pks-lost-etcd-data",
    "broken-static-pods",
    "three-of-five-members-lost",
    "zone-outage",
  ].flatMap((name) => findDrills(name));

  for (const file of drills) {
    const isLarge = file.kind === "cloud-foundry";
    it(`proves the plan: ${file.name}${isLarge ? ", on a sample of cases" : ""}`, async () => {
      const options = isLarge ? { sample: { casesMax: drawnCases, seed: testSeed } } : {};
      const { kind, words, cases, effects } = await rehearseDrill(file, show, options);
      expect(kind, words.join("\n")).to.equal("proved");
      expect(effects).not.to.deep.equal([]);
      expect(cases).to.be.above(effects.length);
    });
  }

  const large = drills.filter(({ kind }) => kind === "cloud-foundry");
  for (const file of fullRunOnly("rehearsals of whole foundations", large)) {
    it(`proves the plan in every case: ${file.name}`, async () => {
      const { kind, words, cases } = await rehearseDrill(file, show);
      expect(kind, words.join("\n")).to.equal("proved");
      expect(cases).to.be.above(1000);
    });
  }

  it("runs the same cases for the same seed, and reports the seed", async () => {
    const [file] = findDrills("pks-lost-job-directory");
    if (file === undefined) throw new Error("drill not found");
    const sample = { casesMax: 12, seed: "twice" };
    const once = await rehearseDrill(file, show, { sample });
    expect(await rehearseDrill(file, show, { sample })).to.deep.equal(once);
    expect(once.cases).to.equal(12);
    expectWording(once.words.filter((line) => line.includes(sample.seed)));
  });
});
