// The declared addresses of real members reach the wrong member. The cluster is healthy, so nothing may be changed.

import { expect } from "chai";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { severalDown } from "../../consents";
import { LoopbackNodes } from "./loopback-nodes";
import { converge, readKeys, writeKeys } from "./loopback-run";
import { leaderOf } from "./real-fault";
import { useEtcd } from "./use-etcd";

const names = ["cp-0", "cp-1", "cp-2"];

describe("a healthy real etcd cluster", function () {
  this.timeout(240_000);
  const etcd = useEtcd("3.5");
  let nodes: LoopbackNodes | undefined;
  afterEach(async () => {
    await nodes?.close();
    nodes = undefined;
  });

  it("keeps its three voters when an address reaches another member or cluster, or two addresses are swapped", async () => {
    const lab = await LoopbackNodes.start(etcd());
    nodes = lab;
    writeKeys(lab);
    const { peerUrl } = lab.cluster.member("guest");
    lab.cluster.start("guest", { cluster: `guest=${peerUrl}`, token: "another" });
    await lab.cluster.untilServing(["guest"]);
    const members = lab.members("cp-1");
    const leader = leaderOf(lab);
    const [one = "", other = ""] = names.filter((name) => name !== leader);
    const routes = [
      [[one, leader]],
      [[one, other]],
      [[leader, one]],
      [[one, "guest"]],
      [
        [one, other],
        [other, one],
      ],
    ];
    for (const wrong of routes as [string, string][][]) {
      lab.routes.clear();
      for (const [name, to] of wrong) lab.routes.set(name, to);
      const { ran, plan } = await converge(lab, {}, { consents: severalDown() }, 5);
      const context = `${JSON.stringify(wrong)}: ${plan.assessment.clusterState.summary}`;
      expect(ran, context).to.deep.equal([]);
      const named = plan.blockers
        .filter(({ reason }) => reason === "etcd-endpoint-misrouted")
        .map(({ where }) => where);
      expect(named, context).to.deep.equal(wrong.map(([name]) => name).sort());
    }
    lab.routes.clear();
    expect(planEtcd(await lab.input()).assessment.clusterState.kind).to.equal("healthy");
    expect(lab.members("cp-1")).to.deep.equal(members);
    for (const name of names) expect(readKeys(lab, name)).to.contain("value-49");
  });
});
