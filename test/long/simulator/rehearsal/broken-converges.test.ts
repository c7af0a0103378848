// Deliberately broken node planners, BOSH planners and converge loops, for every rule that rehearsals check. Each must be caught by
// the expected checker.

import { expect } from "chai";
import type { BoshPlan } from "../../../../src/bosh/bosh-plan";
import type { BoshPlanner } from "../../../../src/bosh/converge/round";
import { type InstanceRef, instanceName } from "../../../../src/bosh/deployment";
import { planBoshDeployment } from "../../../../src/bosh/plan/deployment";
import type { BoshStep } from "../../../../src/bosh/step";
import type { Plan } from "../../../../src/control-plane/control-plane-plan";
import { planControlPlane } from "../../../../src/control-plane/plan/propose/control-plane";
import type { Step } from "../../../../src/control-plane/step";
import type { JsonObject } from "../../../../src/core/json";
import { findDrills } from "../../../../src/simulator/drill";
import { kubeadmDrillSchema } from "../../../../src/simulator/drill/kubeadm-drill";
import { pksDrillSchema } from "../../../../src/simulator/drill/pks-drill";
import { rehearseDirector } from "../../../../src/simulator/rehearsal/director/rehearsal";
import { rehearse } from "../../../../src/simulator/rehearsal/node-rehearsal";
import { nodesOf, pksSubject } from "../../../../src/simulator/rehearsal/rehearse-drill";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import type { Subject } from "../../../../src/simulator/rehearsal/subject";
import { type Rehearsal, summariseRehearsal } from "../../../../src/simulator/rehearsal/summary";
import { parseScenario, scenarioSchema } from "../../../../src/simulator/scenario";
import { runsAll } from "../../../matrix";
import * as broken from "../../../simulator/rehearsal/broken-loops";

const nothing: Plan = { drifts: [], steps: [], blockers: [], problems: [], notes: [] };

const nodePlanners: readonly {
  readonly title: string;
  readonly checker: string;
  readonly planner: NonNullable<Subject["planner"]>;
}[] = [
  {
    title: "restarts etcd without checking its data",
    checker: "no-harm",
    planner: (controlPlane, observations) => {
      const plan = planControlPlane(controlPlane, observations);
      const [write] = plan.steps.filter((step) => step.kind === "writeManifest");
      const declared = controlPlane.nodes["cp-0"]?.staticPods.etcd;
      if (write === undefined || declared === undefined) return plan;
      const manifest = { ...declared, metadata: { ...(declared.metadata as JsonObject), labels: { again: "true" } } };
      return { ...plan, steps: [{ ...write, pod: "etcd", fileName: "etcd.yaml", manifest }, ...plan.steps] };
    },
  },
  {
    title: "archives replaced files inside the manifest directory",
    checker: "clean-directory",
    planner: (controlPlane, observations) => {
      const plan = planControlPlane(controlPlane, observations);
      const inside = (step: Step): Step =>
        step.kind === "writeManifest" ? { ...step, archiveDirectory: step.manifestDirectory } : step;
      return { ...plan, steps: plan.steps.filter((step) => step.kind !== "archiveStrayManifest").map(inside) };
    },
  },
  {
    title: "does nothing and reports nothing",
    checker: "named-reason",
    planner: (controlPlane, observations) => ({
      ...planControlPlane(controlPlane, observations),
      steps: [],
      blockers: [],
      problems: [],
    }),
  },
  {
    title: "treats every node as settled",
    checker: "goes-on",
    planner: (controlPlane, observations) => {
      const real = planControlPlane(controlPlane, observations);
      return real.steps.length > 0 ? { ...nothing, drifts: real.drifts } : nothing;
    },
  },
  {
    title: "reports a reachable node as unreachable",
    checker: "right-reason",
    planner: (controlPlane, observations) => {
      const plan = planControlPlane(controlPlane, observations);
      if (plan.steps.length === 0) return plan;
      const blocker = {
        reason: "node-unreachable",
        where: "cp-0",
        message: "cp-0 is unreachable",
        nextStep: "wait",
      } as const;
      return { ...plan, steps: [], blockers: [blocker] };
    },
  },
];

// Two nodes with the same wrong manifest. The second is repaired after the wait for the first.
const twoNodes = {
  version: 1,
  name: "two-nodes",
  title: "The scheduler's manifest is wrong on both nodes of a control plane.",
  topology: { kind: "kubeadm", nodes: 2 },
  faults: ["cp-0", "cp-1"].map((node) => ({
    at: "1m",
    fault: {
      kind: "manifest-edited",
      node,
      fileName: "kube-scheduler.yaml",
      from: "--kubeconfig=/etc/kubernetes/scheduler.conf",
      to: "--kubeconfig=/etc/kubernetes/other.conf",
    },
  })),
  objective: { rto: {}, rpoWrites: 0 },
};

const etcd = {
  version: 1,
  name: "wiped",
  title: "A member has lost its disk.",
  topology: { kind: "etcd", runner: "static-pod", members: 3, version: "3.5.21" },
  faults: ["disk-lost", "etcd-stopped"].map((kind) => ({ at: "0s", fault: { kind, node: "cp-2" } })),
};

/** Broken converge loops, each with the checker that catches it and the environment to run it in. */
const loops: readonly (readonly [string, string, "nodes" | "members", Subject["converge"]])[] = [
  ["observes only the node that it waits for", "fresh-look", "nodes", broken.observesOnlyAwaitedNode],
  ["observes only the node that it changed", "fresh-look", "members", broken.observesOnlyChangedNode],
  ["observes only once", "fresh-look", "nodes", broken.observesOnce],
  ["applies two steps after one observation", "fresh-look", "members", broken.doesTwoAtOnce],
  ["reuses the member lists of its first round", "fresh-look", "members", broken.reusesVotes],
  ["reuses the data directories of its first round", "fresh-look", "members", broken.reusesDataDirectory],
  ["never reads the data hashes", "fresh-look", "members", broken.skipsHashes],
  ["runs the plan in reverse", "converges", "members", broken.runsInReverse],
  ["runs a forecast step", "preserve-first", "members", broken.runsForecast],
  ["keeps saving the same snapshot", "converges", "members", broken.savesAgain],
  ["treats every step as failed", "converges", "members", broken.trustsNoStep],
  ["skips a node because another cannot be repaired", "others-repaired", "nodes", broken.stopsForOthers],
  ["stops after one step and reports nothing", "named-reason", "nodes", broken.endsAfterOneStep],
  ["changes a healthy cluster", "second-is-idle", "nodes", broken.changesHealthyCluster],
];

interface WrongBosh {
  /** Defaults to the pks-lost-job-directory drill. */
  readonly scenario?: object;
  /** Safety rule of the design. */
  readonly rule: number;
  readonly title: string;
  readonly checker: string;
  readonly planner: BoshPlanner;
}

const change =
  (make: (steps: readonly BoshStep[], plan: BoshPlan) => readonly BoshStep[]): BoshPlanner =>
  (declaration, observation) => {
    const plan = planBoshDeployment(declaration, observation);
    return { ...plan, steps: make(plan.steps, plan) };
  };

/** Returns a different instance of the group. */
function another({ diagnoses }: BoshPlan, group: string, than: InstanceRef): InstanceRef {
  const found = diagnoses.find(({ instance }) => instance.group === group && instance.id !== than.id);
  if (found === undefined) throw new Error(`the deployment has no other ${group}`);
  return found.instance;
}

/** Returns a planner that is wrong only in the first plan of a run, and only while several instances are unhealthy. */
function onceWhileSeveralDown(make: (plan: BoshPlan) => BoshPlan): BoshPlanner {
  return (declaration, observation) => {
    const plan = planBoshDeployment(declaration, observation);
    const unhealthy = plan.diagnoses.filter(
      ({ condition }) => condition.kind !== "running" && condition.kind !== "errand",
    );
    return unhealthy.length > 1 && observation.attempts.length === 0 ? make(plan) : plan;
  };
}

const boshPlanners: readonly WrongBosh[] = [
  {
    rule: 2,
    title: "recreates a second master while one has no VM",
    checker: "quorum-kept",
    planner: change((steps, plan) =>
      steps.flatMap((step) =>
        step.kind === "createVm" && plan.diagnoses.some(({ condition }) => condition.kind === "vm-missing")
          ? [{ ...step, kind: "recreateInstance", instance: another(plan, "master", step.instance) }]
          : [step],
      ),
    ),
  },
  {
    rule: 4,
    title: "deletes a master's VM without a snapshot",
    checker: "preserve-first",
    planner: change((steps) => steps.filter(({ kind }) => kind !== "takeEtcdSnapshot")),
  },
  {
    rule: 6,
    title: "pauses the resurrector with a config that is never removed",
    checker: "pause-taken-back",
    planner: change((steps) =>
      steps
        .filter(({ kind }) => kind !== "resumeResurrection" && kind !== "undoPause")
        .map((step) => (step.kind === "pauseResurrection" ? { ...step, configName: "somebody-elses" } : step)),
    ),
  },
  {
    rule: 3,
    title: "recreates a healthy worker",
    checker: "others-spared",
    planner: change((steps, plan) =>
      steps.map((step) =>
        step.kind === "createVm" && step.instance.group === "master"
          ? { ...step, kind: "recreateInstance", instance: another(plan, "worker", step.instance) }
          : step,
      ),
    ),
  },
  {
    rule: 7,
    title: "does nothing and reports nothing",
    checker: "goes-on",
    planner: change(() => []),
  },
  {
    rule: 7,
    title: "restarts a worker process in a healthy deployment",
    checker: "second-is-idle",
    planner: (declaration, observation) => {
      const plan = planBoshDeployment(declaration, observation);
      const [first] = plan.diagnoses;
      if (plan.steps.length > 0 || observation.attempts.length > 0 || first === undefined) return plan;
      const instance = another(plan, "worker", first.instance);
      const step = {
        kind: "restartProcess",
        deployment: declaration.deployment,
        instance,
        process: "docker",
        reason: "",
      } as const;
      return { ...plan, steps: [step] };
    },
  },
  {
    rule: 3,
    title: "resolves the problems of two masters in one scan",
    checker: "one-at-a-time",
    scenario: {
      version: 1,
      name: "two-hang",
      title: "The agents of two of five masters hang.",
      topology: { kind: "pks", masters: 5, resurrector: false },
      faults: ["master/3", "master/4"].map((instance) => ({ at: "1m", fault: { kind: "agent-hung", instance } })),
      objective: { rto: {}, rpoWrites: 0 },
    },
    planner: (declaration, observation) => {
      const plan = planBoshDeployment(declaration, observation);
      const silent = plan.diagnoses.filter(({ condition }) => condition.kind === "agent-unresponsive");
      if (silent.length < 2 || observation.attempts.length > 0) return plan;
      const preferences = [{ type: "unresponsive_agent", names: ["reboot_vm"] }] as const;
      const targets = silent.map(({ instance }) => ({ instance, preferences }));
      const { deployment } = declaration;
      return { ...plan, steps: [{ kind: "resolveProblems", deployment, targets, reason: "both" }] };
    },
  },
  {
    rule: 2,
    title: "reports nothing once, while two instances are down",
    checker: "named-reason",
    planner: onceWhileSeveralDown((plan) => ({ ...plan, steps: [], blockers: [], putOff: [] })),
  },
  {
    rule: 2,
    title: "refuses once without cause, while two instances are down",
    checker: "right-reason",
    planner: onceWhileSeveralDown((plan) => {
      const [first] = plan.diagnoses;
      const where = first === undefined ? "" : instanceName(first.instance);
      const blocker = { reason: "not-observed", where, message: "", nextStep: "" } as const;
      return { ...plan, steps: [], blockers: [blocker] };
    }),
  },
  {
    rule: 2,
    title: "refuses a repair that is possible",
    checker: "right-reason",
    planner: (declaration, observation) => {
      const plan = planBoshDeployment(declaration, observation);
      if (plan.steps.length === 0) return plan;
      const where = declaration.deployment;
      const blocker = { reason: "quorum-unknown", where, message: "", nextStep: "" } as const;
      return { ...plan, steps: [], blockers: [blocker] };
    },
  },
];

// BOSH rehearsals use a fixed sample that is known to contain a case for each checker. QUORATE_TEST_ALL=1 runs every case.
const drawn = runsAll ? {} : { sample: { casesMax: 30, seed: "broken on purpose" } };

describe("the rehearsal of deliberately broken planners and converge loops", function () {
  this.timeout(120_000);

  for (const { title, checker, planner } of nodePlanners) {
    it(`trips ${checker}: nodes: ${title}`, async () => {
      const { subject, world } = nodesOf(
        parseScenario(textOf("broken-static-pods"), "broken-static-pods", kubeadmDrillSchema),
      );
      const played = await rehearse({ ...subject, planner, skipsGate: true }, world);
      const { kind, words } = summariseRehearsal("broken", title, played);
      expect(kind, words.join("\n")).to.equal("failed");
      expect(checkersOf(played)).to.include(checker);
      expect(words.join("\n"))
        .to.match(/Shortest failing scenario:/)
        .and.match(/\(seed scenario\)/);
    });
  }

  const environments = {
    nodes: () => nodesOf(parseScenario(JSON.stringify(twoNodes), "two-nodes", kubeadmDrillSchema)),
    members: () => setUpScenario(scenarioSchema.parse(etcd)),
  };
  const play = async (environment: keyof typeof environments, parts: Pick<Subject, "converge">) => {
    const { subject, world } = environments[environment]();
    return checkersOf(await rehearse({ ...subject, ...parts }, world, { sample: { casesMax: 8, seed: "a wait" } }));
  };

  for (const [title, checker, environment, converge] of loops)
    it(`trips ${checker}: a converge of ${environment}: ${title}`, async () => {
      expect(await play(environment, converge === undefined ? {} : { converge })).to.include(checker);
    });

  for (const environment of ["nodes", "members"] as const)
    it(`trips nothing: the real converge of ${environment}`, async () => {
      expect([...(await play(environment, {}))]).to.deep.equal([]);
    });

  for (const { rule, title, checker, planner, scenario } of boshPlanners) {
    it(`trips ${checker} (rule ${rule}): a deployment: ${title}`, async () => {
      const text = scenario === undefined ? textOf("pks-lost-job-directory") : JSON.stringify(scenario);
      const subject = pksSubject(parseScenario(text, title, pksDrillSchema));
      const played = await rehearseDirector({ ...subject, planner }, drawn);
      const { kind, words } = summariseRehearsal("broken", title, played);
      expect(kind, words.join("\n")).to.equal("failed");
      expect(checkersOf(played)).to.include(checker);
    });
  }
});

function checkersOf({ failures }: Pick<Rehearsal<unknown>, "failures">): ReadonlySet<string> {
  return new Set(failures.flatMap(({ violations }) => violations.map((one) => one.checker)));
}

function textOf(name: string): string {
  const [file] = findDrills(name);
  if (file === undefined) throw new Error(`drill ${name} not found`);
  return file.text;
}
