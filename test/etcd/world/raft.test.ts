import { expect } from "chai";
import { memberData, worldNodes } from "../../../src/etcd/world/etcd-world";
import { isQuorate } from "../../../src/simulator/checkers/truth";
import { setUpScenario } from "../../../src/simulator/rehearsal/scenario-subject";
import { scenarioSchema } from "../../../src/simulator/scenario";

/** Returns the state of three members at revision 1000 after these faults. */
function stateAfter(...faults: readonly object[]) {
  const { etcd } = setUpScenario(
    scenarioSchema.parse({
      version: 1,
      name: "election",
      title: "An election.",
      topology: { kind: "etcd", runner: "systemd", members: 3, version: "3.5.9" },
      faults: faults.map((fault) => ({ at: "0s", fault })),
    }),
  ).world;
  if (etcd === undefined) throw new Error("the scenario has no etcd cluster");
  return {
    isQuorate: isQuorate(etcd),
    revisions: worldNodes(etcd).map((node) => memberData(node)?.revision),
    harm: etcd.harm.map(({ kind, node }) => `${kind} ${node}`),
  };
}

describe("a simulated election", () => {
  it("is won by the member with data when the other two joined without data", () => {
    const state = stateAfter({ kind: "disk-lost", node: "cp-2" }, { kind: "disk-lost", node: "cp-0" });
    expect(state).to.deep.equal({ isQuorate: true, revisions: [1000, 1000, 1000], harm: [] });
  });

  it("loses acknowledged writes when an empty member votes for an outdated one", () => {
    const state = stateAfter(
      { kind: "links-cut", node: "cp-2", peers: ["cp-0"] },
      { kind: "etcd-data-stale", node: "cp-2", revisions: 100 },
      { kind: "disk-lost", node: "cp-1" },
    );
    expect(state).to.deep.equal({ isQuorate: true, revisions: [1001, 900, 900], harm: ["writes-lost cp-2"] });
  });
});
