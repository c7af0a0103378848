// Checks that each invariant checker catches a deliberately broken planner.

import { expect } from "chai";
import type { Plan } from "../../src/control-plane/control-plane-plan";
import type { MakePlan } from "../../src/control-plane/converge/round";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import type { Step } from "../../src/control-plane/step";
import { type Fault, memoryWorld } from "../../src/simulator";
import { checkRun } from "../../src/simulator/checkers/repair";
import type { Violation } from "../../src/simulator/checkers/violation";
import { withNode } from "../../src/simulator/world";
import { kubeadmDeclaration } from "../simulator/worlds";
import { convergeOnce, runInTrouble, troubled } from "./runs";

const node = "cp-0";
const fileName = "kube-scheduler.yaml";
const typo = {
  kind: "manifest-set",
  node,
  fileName,
  path: ["spec", "containers", 0, "command", 0],
  value: "kube-schedulerrrr",
} as const;
const nothing: Plan = { drifts: [], steps: [], blockers: [], problems: [], notes: [] };
const startKubelet: Step = {
  kind: "startService",
  node,
  service: "kubelet",
  manager: "systemd",
  reason: "it must be running",
};

interface WrongPlanner {
  readonly title: string;
  readonly checker: Violation["checker"];
  readonly faults: readonly Fault[];
  readonly planner: MakePlan;
}

const wrongPlanners: readonly WrongPlanner[] = [
  {
    title: "starts the kubelet over an etcd data directory that is empty",
    checker: "no-harm",
    // The machine came up after its disk was replaced, and nothing starts the kubelet by itself.
    faults: [
      { kind: "service-paused", node, service: "kubelet" },
      { kind: "power-lost", node },
      { kind: "etcd-data-lost", node, state: "empty" },
      { kind: "service-broken", node, service: "kubelet", message: "disabled" },
      { kind: "power-back", node },
      { kind: "service-mended", node, service: "kubelet" },
    ],
    planner: (controlPlane, observations) => {
      const plan = planControlPlane(controlPlane, observations);
      const isDown = plan.drifts.some((drift) => drift.kind === "service-not-running" && drift.node === node);
      return isDown ? { ...plan, steps: [startKubelet] } : plan;
    },
  },
  {
    title: "archives the old manifest inside the manifest directory, where the kubelet runs it",
    checker: "clean-directory",
    faults: [typo],
    planner: (controlPlane, observations) => {
      const plan = planControlPlane(controlPlane, observations);
      const inside = (step: Step): Step =>
        step.kind === "writeManifest" ? { ...step, archiveDirectory: step.manifestDirectory } : step;
      return { ...plan, steps: plan.steps.filter((step) => step.kind !== "archiveStrayManifest").map(inside) };
    },
  },
  {
    title: "plans no steps and reports no problems",
    checker: "others-repaired",
    faults: [typo],
    planner: (controlPlane, observations) => ({
      ...planControlPlane(controlPlane, observations),
      steps: [],
      problems: [],
      blockers: [],
    }),
  },
  {
    title: "repairs no node while one node is down",
    checker: "others-repaired",
    faults: [typo, { kind: "power-lost", node: "cp-1" }],
    planner: (controlPlane, observations) => {
      const plan = planControlPlane(controlPlane, observations);
      return observations.some((one) => one.kind === "unreachable") ? { ...plan, steps: [], problems: [] } : plan;
    },
  },
  {
    title: "stops without a reason although drift remains",
    checker: "named-reason",
    faults: [typo],
    planner: (controlPlane, observations) => ({
      ...nothing,
      drifts: planControlPlane(controlPlane, observations).drifts,
    }),
  },
  {
    title: "restarts the kubelet of a healthy node on the second run",
    checker: "second-is-idle",
    faults: [],
    planner: (() => {
      let calls = 0;
      return (controlPlane, observations) => {
        calls += 1;
        const plan = planControlPlane(controlPlane, observations);
        // The first converge finds nothing to do, and the second gets a step.
        const step: Step = { ...startKubelet, kind: "restartService" };
        return calls === 2 ? { ...plan, steps: [step] } : plan;
      };
    })(),
  },
];

describe("a planner that is broken on purpose", () => {
  for (const { title, checker, faults, planner } of wrongPlanners) {
    it(`trips ${checker}: it ${title}`, async () => {
      const trouble = { size: 3, faults, seconds: 60 };
      const wrong = await runInTrouble(trouble, planner);
      expect(wrong.violations.map((violation) => violation.checker)).to.include(checker);
      expect((await runInTrouble(trouble)).violations, "the real planner with the same faults").to.deep.equal([]);
    });
  }
});

describe("a node access that is broken on purpose", () => {
  it("trips nothing-lost: it overwrites a manifest without archiving it", async () => {
    const controlPlane = kubeadmDeclaration(1);
    const before = troubled({ size: 1, faults: [typo], seconds: 60 });
    const holder = memoryWorld(before);
    const result = await convergeOnce(holder, controlPlane);
    const second = await convergeOnce(holder, controlPlane);
    if (result === undefined || second === undefined) throw new Error("the operator was killed unexpectedly");
    const run = { controlPlane, before, after: holder.read(), control: before, result, second };
    expect(checkRun(run)).to.deep.equal([]);
    const forgetful = withNode(run.after, node, { archive: {} });
    expect(checkRun({ ...run, after: forgetful }).map((violation) => violation.checker)).to.deep.equal([
      "nothing-lost",
    ]);
  });
});
