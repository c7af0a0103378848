// One "yes" at a terminal replaces a kubeadm node, although most steps are planned only once the new machine has its certificates.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { converge } from "../../../src/control-plane/converge/round";
import { withHold } from "../../../src/control-plane/plan/hold";
import { plannedSteps } from "../../../src/control-plane/plan/report/planned-steps";
import { AgreedPlan } from "../../../src/control-plane/plan/scope/agreed-plan";
import { stepKey } from "../../../src/core/planned-step";
import { memoryWorld } from "../../../src/simulator";
import { runUp } from "../../../src/simulator/rehearsal/subject";
import { ChangingCluster } from "./member-changes";

describe("an approved replacement of a kubeadm node", () => {
  for (const isDead of [true, false])
    it(`is finished in one run when the old node is ${isDead ? "dead" : "healthy"}`, async () => {
      const cluster = await ChangingCluster.ofKubeadm(3);
      if (isDead) cluster.inject("power-lost", "cp-2");
      cluster.retire("cp-2");
      cluster.add("cp-3");
      const steps = plannedSteps(cluster.plan());
      const shownNodes = steps.filter(({ changesNode }) => changesNode).map(({ where }) => where);
      const agreed = new AgreedPlan({ shown: steps.map(stepKey), shownNodes, isAgreed: true });
      const approved: typeof converge = (options) =>
        converge({
          ...options,
          planner: async (...given) => {
            const plan = await options.planner(...given);
            return withHold(plan, agreed.judge(plan));
          },
        });
      const subject = { controlPlane: cluster.controlPlane, lastRevision: 1000, converge: approved };
      const { result } = await runUp(subject, memoryWorld(cluster.world));
      expect(result?.failures).to.deep.equal([]);
      expect(result && isSettled(result.plan)).to.equal(true);
    });
});
