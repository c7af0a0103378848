// When systemd runs etcd, the installed binary determines the version.

import { expect } from "chai";
import { planOnce } from "../../../../src/control-plane/plan/planner";
import { noHistory } from "../../../../src/control-plane/plan/propose/etcd";
import { controlPlane, observed, seen } from "../../../builders";
import { declare, membership, nodeNames, stopped, voterEtcd, wiped } from "../../../etcd/plan/builders";

function planWith(server: string, hasData: boolean) {
  const nodes = nodeNames(3);
  const cluster = membership(nodes);
  const observations = nodes.map((node) => {
    const voter = voterEtcd(cluster, node);
    const broken = stopped(hasData ? voter : wiped(voter));
    const etcd = node === "cp-0" ? { ...broken, tools: { ...broken.tools, server } } : voter;
    return observed(node, [], { etcd: seen(etcd) });
  });
  const declared = { ...controlPlane(nodes, []), etcd: declare(3, "systemd") };
  return planOnce({ controlPlane: declared, observations, history: noHistory });
}

describe("a member whose installed etcd has an older minor version than the cluster", () => {
  for (const hasData of [true, false])
    it(`is not ${hasData ? "started" : "replaced"}, unlike a member with a newer version`, () => {
      const { steps, blockers } = planWith("3.3.27", hasData);
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason, nextActions }) => [reason, nextActions])).to.deep.equal([
        ["etcd-downgrade", [{ kind: "fix-node", node: "cp-0", problem: "tools" }]],
      ]);
      expect(planWith("3.5.99", hasData).steps.map(({ kind }) => kind)).to.contain("etcdStartMember");
    });
});
