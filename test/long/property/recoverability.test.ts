// Compares the prediction for a healthy cluster with what happens when the outage is played in the simulator, to the end of the repair.

import { expect } from "chai";
import * as fc from "fast-check";
import { checkRecoverability } from "../../../src/control-plane/plan/recoverability/outage-plans";
import { recordOf } from "../../../src/etcd/plan/assess/cluster-identity";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { etcdRunnerNames } from "../../../src/etcd/runners";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import { nodeNames } from "../../etcd/plan/builders";
import { clusterOf, inputOf, type RunResult, runCluster, withFaults } from "../../etcd/plan/run-cluster";
import { propertyParameters, propertyTimeoutMs } from "../../property/parameters";

/** The faults that a healthy cluster hides. */
const hiddenFault = (node: string) =>
  fc.constantFrom<EtcdFault>(
    { kind: "etcd-flag-wins", node },
    { kind: "etcd-data-stays", node },
    { kind: "etcd-data-mounted", node },
    { kind: "disk-tight", node },
    { kind: "certificates", node, state: "lapsed" },
    { kind: "etcd-starts-late", node },
  );

const clusters = fc.constantFrom(2, 3, 3, 5).chain((count) =>
  fc.record({
    count: fc.constant(count),
    runner: fc.constantFrom(...etcdRunnerNames),
    version: fc.constantFrom("3.3.27", "3.4.23", "3.5.21", "3.6.5"),
    faults: fc.array(fc.constantFrom(...nodeNames(count)).chain(hiddenFault), { maxLength: 2 }),
  }),
);

const damage = (node: string): EtcdFault => ({ kind: "etcd-data-damaged", node });
const isRecovered = ({ plan, refusals }: RunResult) =>
  plan.assessment.clusterState.kind === "healthy" && refusals.length === 0;

describe("the predicted recoverability", function () {
  this.timeout(propertyTimeoutMs);

  it("agrees with the outcome of each outage", async () => {
    const property = fc.property(clusters, ({ count, runner, version, faults }) => {
      const nodes = nodeNames(count);
      const world = withFaults(clusterOf(runner, version, count), ...faults);
      const input = inputOf(world);
      const { assessment } = planEtcd(input);
      const history = { ...recordOf(input.etcd, assessment.quorum ?? expect.fail("no quorum")), backups: [] };
      const { obstacles, unchecked } = checkRecoverability(input, assessment);
      expect(unchecked).to.deep.equal([]);

      for (const node of count < 3 ? [] : nodes) {
        const run = runCluster(withFaults(world, damage(node)), { history });
        const isBlocked = obstacles.some(({ replacements }) => replacements.includes(node));
        // An expired certificate blocks another member's replacement only if its own member wins the election.
        const isUpToElection = faults.some((fault) => fault.kind === "certificates" && fault.node !== node);
        if (!isUpToElection) expect(isRecovered(run), `${node} is replaced: ${run.refusals}`).to.equal(!isBlocked);
      }

      const restores = nodes.map((node) => {
        const lost = withFaults(world, ...nodes.filter((other) => other !== node).map(damage));
        const restore = { name: "outage", source: { kind: "survivor", node } };
        return runCluster(lost, { history, declaration: { restore } });
      });
      const refusals = restores.flatMap((run) => run.refusals.slice(0, 1));
      const isBlocked = obstacles.some(({ blocksRestore }) => blocksRestore);
      expect(restores.every(isRecovered), `every restore finishes: ${refusals}`).to.equal(!isBlocked);
    });
    await fc.assert(property, propertyParameters("recoverability", { numRuns: 40 }));
  });
});
