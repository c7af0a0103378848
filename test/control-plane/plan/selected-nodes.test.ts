// Advice under `--node` repeats the selection.

import { expect } from "chai";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { observeNode } from "../../../src/simulator";
import { edited, Site } from "./changes/site";

describe("a printed consent under --node", () => {
  it("selects the node that it is about too", async () => {
    const site = await Site.adopted();
    site.onEach((node) => edited(node, "kube-apiserver", "--allow-privileged=true", "--oidc-client-id=a"));
    const { controlPlane, recorded } = site;
    const observations = site.nodes.map((node) => observeNode(site.world, node, controlPlane));
    const history = { ...recorded, backups: [] };
    const { blockers } = planOnce({ controlPlane, observations, history, onlyNodes: ["cp-1"] });
    const selections = blockers.map(({ where, nextStep }) => [where, /up (.*) --accept/.exec(nextStep)[1]]);
    expect(Object.fromEntries(selections)).to.deep.equal({
      "cp-0": "--node cp-1 --node cp-0",
      "cp-1": "--node cp-1",
      "cp-2": "--node cp-1 --node cp-2",
    });
  });
});
