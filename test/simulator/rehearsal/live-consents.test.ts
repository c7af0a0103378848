// A plan that needs a consent by ID can be rehearsed, although the risk has another ID on the copy of the nodes.

import { expect } from "chai";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { withRestore } from "../../../src/control-plane/plan/restore/request";
import { advance } from "../../../src/simulator/advance";
import { episodeSchema } from "../../../src/simulator/episode/script";
import { createSite, observeSite, type Site, withEtcdFault } from "../../../src/simulator/episode/site";
import { injectFault } from "../../../src/simulator/faults";
import { rehearseLive, summariseLive } from "../../../src/simulator/rehearsal/live-subject";

function siteOf(topology: object): Site {
  return createSite(episodeSchema.parse({ version: 1, name: "a", title: "A", topology, events: [] }));
}

async function expectProved(site: Site, kind: string, backups: NonNullable<Site["world"]["etcd"]>["backups"] = []) {
  const input = {
    controlPlane: site.controlPlane,
    observations: observeSite(site),
    history: { lastRevision: 1000, backups },
  };
  const risks = planOnce(input).blockers.flatMap((blocker) => blocker.risks ?? []);
  expect(risks.map((risk) => risk.kind)).to.include(kind);
  const controlPlane = { ...site.controlPlane, accept: risks.map(({ id }) => id) };
  const live = await rehearseLive({ ...input, controlPlane }, { sample: { casesMax: 6, seed: "consents" } });
  const summary = summariseLive("a", "A", live);
  expect(summary.kind, summary.words.join("\n")).to.equal("proved");
}

describe("the rehearsal of a plan with an accepted risk", () => {
  it("passes for the revert of a version", async () => {
    const site = siteOf({ kind: "kubeadm", nodes: 1, declaresEtcd: true });
    const upgraded = injectFault(advance(site.world, 77), {
      kind: "owner-upgraded",
      node: "cp-0",
      kubernetes: "v1.33.13",
    });
    await expectProved({ ...site, world: advance(upgraded, 180) }, "revert-setting");
  });

  it("passes for a restore over newer data", async () => {
    const site = siteOf({ kind: "etcd", runner: "systemd", members: 3 });
    const snapshot = { file: "/backups/old.db", sha256: "a".repeat(64), revision: 900 };
    const controlPlane = withRestore(site.controlPlane, { name: "old", source: { kind: "snapshot", ...snapshot } });
    const world = ["cp-1", "cp-2"].reduce(
      (next, node) => withEtcdFault(next, { kind: "etcd-data-damaged", node }),
      site.world,
    );
    await expectProved({ ...site, world, controlPlane }, "discard-data", [{ ...snapshot, takenAtSeconds: 0 }]);
  });
});
