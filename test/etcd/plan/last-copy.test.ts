// Tests the rescue of data that only the running members still have.

import { expect } from "chai";
import { injectFault } from "../../../src/simulator";
import { Site } from "../../control-plane/plan/changes/site";
import { expectWording } from "../../wording";

const onMember = (kind: string, node: string) => ({ kind: "member-fault", node, fault: { kind, node } });

describe("members that run on deleted files", () => {
  async function siteWith(count: 1 | 3, wiped: readonly string[], ...others: readonly object[]): Promise<Site> {
    const site = await Site.adopted(count);
    site.world = [...wiped.map((node) => onMember("etcd-data-wiped", node)), ...others].reduce(injectFault, site.world);
    return site;
  }

  for (const nodes of [["cp-0"], ["cp-0", "cp-1", "cp-2"]])
    it(`get a snapshot on this machine if they are all ${nodes.length} [guard: lose-last-running-copy]`, async () => {
      const site = await siteWith(nodes.length, nodes);
      const before = site.preview().blockers;
      const { applied, plan, failures } = await site.up();
      expect([applied.map(({ kind }) => kind), failures]).to.deep.equal([
        ["etcdSaveSnapshot", "etcdCollectSnapshot"],
        [],
      ]);
      const [{ file }] = site.world.etcd.backups;
      expect(plan.blockers[0].nextActions[0]).to.deep.include({ kind: "restore", source: { kind: "snapshot", file } });
      expectWording([...before, ...plan.blockers].map(({ message, nextStep }) => `${message}\n${nextStep}`));
    });

  it("save a snapshot themselves if the only member with files is down", async () => {
    const site = await siteWith(3, ["cp-0", "cp-1"], { kind: "power-lost", node: "cp-2" });
    expect(site.preview().steps.map(({ kind }) => kind)).to.include("etcdSaveSnapshot");
  });
});
