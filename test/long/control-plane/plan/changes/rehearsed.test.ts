// A rehearsal copies nodes whose versions differ from the declared ones, and proves the plan that `up` would run.

import { expect } from "chai";
import { observeNode } from "../../../../../src/simulator";
import { rehearseLive } from "../../../../../src/simulator/rehearsal/live-subject";
import { encrypted, newTags, Site } from "../../../../control-plane/plan/changes/site";
import { misspeltScheduler } from "../../../../simulator/worlds";

async function rehearse({ world, nodes, controlPlane, recorded }: Site) {
  const observations = nodes.map((node) => observeNode(world, node, controlPlane));
  const input = { controlPlane, observations, history: { ...recorded, backups: [] } };
  const result = await rehearseLive(input, { sample: { casesMax: 12, seed: "versions" } });
  if (result.kind === "not-copied") expect.fail(result.differences.join("\n"));
  expect(result.rehearsal.failures.map(({ violations }) => violations)).to.deep.equal([]);
  return result.rehearsal;
}

describe("the rehearsal", function () {
  this.timeout(240_000);

  it("of a declared upgrade passes", async () => {
    const site = await Site.adopted();
    site.declareVersions(newTags);
    expect([...(await rehearse(site)).steps]).to.include.members([
      "etcdSaveSnapshot",
      "etcdStartMember",
      "writeManifest",
    ]);
  });

  it("of a repair with an outdated declaration passes", async () => {
    const site = await Site.adopted();
    site.onEach((node) => ({ kind: "owner-upgraded", node, etcd: newTags.etcd }));
    site.onEach(encrypted);
    site.inject(misspeltScheduler("cp-1"));
    expect([...(await rehearse(site)).steps]).to.include("writeManifest");
  });
});
