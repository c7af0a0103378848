// One consent covers the whole repair of several failed members, and no later outage.

import { expect } from "chai";
import { isSettled, type Plan } from "../../../src/control-plane/control-plane-plan";
import { severalDownRisk } from "../../../src/core/consent/risk";
import { testConsents } from "../../consents";
import { ChangingCluster } from "./member-changes";

const failed = ["cp-1", "cp-3", "cp-4"];
const reasonsOf = ({ blockers }: Plan) => blockers.map(({ reason }) => reason);

/** Runs an `up` that is refused, and accepts the risk that it prints. */
async function acceptRefusal(cluster: ChangingCluster): Promise<readonly string[]> {
  const refused = await cluster.up();
  expect(reasonsOf(refused)).to.deep.equal(["several-nodes-down"]);
  const accept = refused.blockers.flatMap(({ risks = [] }) => risks.map(({ id }) => id));
  cluster.controlPlane = { ...cluster.controlPlane, accept };
  return accept;
}

describe("a consent to repair several members", () => {
  for (const faults of [["etcd-stopped"], ["etcd-data-wiped", "etcd-killed"]] as const) {
    it(`lasts through the repair after ${faults[0]}, and does not cover the same outage again`, async () => {
      const cluster = await ChangingCluster.ofEtcd("systemd", 7);
      for (const fault of faults) cluster.inject(fault, ...failed);
      const accept = await acceptRefusal(cluster);
      expect(cluster.plan().accepted?.map(({ id }) => id)).to.deep.equal(accept);
      expect([isSettled(await cluster.up()), cluster.troubles]).to.deep.equal([true, []]);
      for (const fault of faults) cluster.inject(fault, ...failed);
      expect(reasonsOf(cluster.plan())).to.deep.equal(["several-nodes-down"]);
    });
  }

  it("applies to the rehearsal of the plan", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 5);
    cluster.inject("etcd-stopped", "cp-1", "cp-3");
    await acceptRefusal(cluster);
    const { cases, failures } = await cluster.rehearse(5);
    expect([cases > 0, failures]).to.deep.equal([true, []]);
  });

  it("does not cover a member that fails during the run", () => {
    const riskOf = (...members: string[]) => severalDownRisk({ cluster: "1", members, outage: members.join() });
    const first = riskOf(...failed);
    const consents = testConsents({ accept: [testConsents().name(first).id], lasting: { risks: [first], scopes: [] } });
    expect(consents.accepts(riskOf("cp-3", "cp-4"))).to.equal(true);
    expect(consents.accepts(riskOf("cp-2", "cp-4"))).to.equal(false);
  });
});
