// The plan shows the waits that `up` makes after it starts a kubelet.

import { expect } from "chai";
import { holdUnrelatedToUndo } from "../../../src/control-plane/plan/undo/unrelated";
import { type Step, subjectOf } from "../../../src/control-plane/step";
import { advance, injectFault, memoryWorld } from "../../../src/simulator";
import { planOf, runUp } from "../../../src/simulator/rehearsal/subject";
import { etcdDeclaration, kubeadmDeclaration, kubeadmWorld } from "../../simulator/worlds";

const keyOf = (step: Step) => `${step.kind} ${step.node} ${subjectOf(step)}`;

const stoppedKubelets = () =>
  advance(
    ["cp-1", "cp-2"].reduce(
      (world, node) => injectFault(world, { kind: "service-stopped", node, service: "kubelet" }),
      kubeadmWorld(3),
    ),
    5,
  );

describe("a plan that starts kubelets", () => {
  for (const [name, declare] of [
    ["without", () => kubeadmDeclaration(3)],
    ["with", () => etcdDeclaration({}, 3)],
  ] as const)
    it(`lists every step and wait of \`up\`, in the same order, ${name} a declared etcd`, async () => {
      const subject = { controlPlane: declare(), lastRevision: 1000 };
      const holder = memoryWorld(stoppedKubelets());
      const shown = planOf(subject, holder.read()).steps.map(keyOf);
      const taken = new Set<string>();
      await runUp(subject, holder, {
        onEvent: (event) => {
          if (event.kind === "step-started" || event.kind === "waiting") taken.add(keyOf(event.step));
        },
      });
      expect([...taken]).to.include("waitForPod cp-1 etcd.yaml");
      expect(shown.filter((key) => taken.has(key))).to.deep.equal([...taken]);
    });

  it("leaves no wait in an undo, which starts no kubelet", () => {
    const plan = planOf({ controlPlane: kubeadmDeclaration(3), lastRevision: 1000 }, stoppedKubelets());
    expect(
      holdUnrelatedToUndo(plan, { restarts: [], blockers: [], manifests: [], files: [], fileNodes: [] }).steps,
    ).to.deep.equal(plan.steps);
  });
});
