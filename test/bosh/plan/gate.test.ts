// The gate stops the steps of a faulty remedy, and a consent covers one outage.
import { expect } from "chai";
import type { BoshPlan } from "../../../src/bosh/bosh-plan";
import { convergeBosh } from "../../../src/bosh/converge/round";
import { type InstanceRef, instanceName } from "../../../src/bosh/deployment";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { chooseRemedy } from "../../../src/bosh/plan/remedy";
import { remedyOf } from "../../../src/bosh/plan/remedy-parts";
import { rebootFirst } from "../../../src/bosh/resolution";
import { pksDeployment, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { type BoshStep, changedInstances } from "../../../src/bosh/step";
import { renderBlocker } from "../../../src/core/finding-text";
import { expectWording } from "../../wording";
import { practiceClients } from "../simulated/practice-clients";
import { practiceDirector, startMs } from "../simulated/practice-director";
import { declaration, deployment, type InstanceFault, masters, observe, worker } from "./builders";

const [, , master] = masters;
const common = { deployment, instance: master, reason: "the planner is faulty" };
const needless = {
  deletion: [
    { ...common, kind: "deleteVm", vmCid: "vm-master-03" },
    { ...common, kind: "createVm" },
  ],
  recreate: [{ ...common, kind: "recreateInstance" }],
  restart: [{ ...common, kind: "restartProcess", process: "kube-apiserver" }],
  reboot: [{ ...common, kind: "resolveProblems", targets: [{ instance: master, preferences: rebootFirst }] }],
} as const satisfies Record<string, readonly BoshStep[]>;

/** Returns a chooser that gives these steps to `owner`, whatever its condition. */
function faulty(steps: readonly BoshStep[], owner: InstanceRef = master): typeof chooseRemedy {
  const remedy = remedyOf([...steps, { ...common, kind: "waitForInstance", timeoutMs: 1000 }]);
  return (given, diagnosed, others) => (diagnosed.instance === owner ? remedy : chooseRemedy(given, diagnosed, others));
}

const reasonsOf = ({ blockers }: BoshPlan) => blockers.map(({ reason }) => reason);
const kindsOf = ({ steps }: BoshPlan) => steps.map(({ kind }) => kind);
const idsOf = ({ blockers }: BoshPlan) => [...new Set(blockers.flatMap(({ risks = [] }) => risks.map(({ id }) => id)))];

describe("the gate of a BOSH plan", () => {
  for (const [name, steps] of Object.entries(needless)) {
    it(`stops a needless ${name}, and leaves no snapshot, pause or wait [guard: bosh-gate]`, () => {
      const plan = planBoshDeployment(declaration, observe(), faulty(steps));
      expect([plan.steps, reasonsOf(plan)]).to.deep.equal([[], ["step-without-reason"]]);
      expectWording(plan.blockers.map((blocker) => renderBlocker(blocker)));
    });
  }

  it("stops a deletion that the instance's condition does not call for", () => {
    const kinds = ["fails", "silent", "stopped", "ignored", "starting", "unmounted"] as const;
    const faults: readonly InstanceFault[] = [...kinds.map((kind) => ({ kind })), { kind: "fails", process: "etcd" }];
    for (const fault of faults) {
      const plan = planBoshDeployment(declaration, observe(new Map([[master, fault]])), faulty(needless.deletion));
      expect([plan.steps, reasonsOf(plan)], fault.kind).to.deep.equal([[], ["step-without-reason"]]);
    }
  });

  it("keeps the other targets of a cloud check", () => {
    const plan = planBoshDeployment(
      declaration,
      observe(new Map([[worker, { kind: "silent" }]])),
      faulty(needless.reboot),
    );
    expect(plan.steps.flatMap(changedInstances)).to.deep.equal([worker]);
    expect(plan.blockers.map(({ where }) => where)).to.deep.equal([instanceName(master)]);
  });

  it("stops a remedy that deletes another instance's VM", () => {
    const plan = planBoshDeployment(
      declaration,
      observe(new Map([[worker, { kind: "silent" }]])),
      faulty(needless.deletion, worker),
    );
    expect([plan.steps, reasonsOf(plan)]).to.deep.equal([[], ["step-without-reason"]]);
  });

  it("removes the run's own pause when the last remedy is held", () => {
    const plan = planBoshDeployment(declaration, observe(new Map(), { isPauseOurs: true }), faulty(needless.recreate));
    expect(kindsOf(plan)).to.deep.equal(["resumeResurrection"]);
  });

  it("lets an accepted step run with its safeguards, but not while the quorum is unknown", () => {
    const choose = faulty(needless.deletion);
    const accept = idsOf(planBoshDeployment(declaration, observe(), choose));
    const plan = planBoshDeployment({ ...declaration, accept }, observe(), choose);
    expect(kindsOf(plan).slice(0, 4)).to.deep.equal([
      "takeEtcdSnapshot",
      "pauseResurrection",
      "waitForMonitor",
      "deleteVm",
    ]);
    expect(plan.accepted?.map(({ id }) => id)).to.deep.equal(accept);
    const unknown = planBoshDeployment({ ...declaration, accept }, observe(new Map(), { quorums: new Map() }), choose);
    expect([unknown.steps, reasonsOf(unknown), idsOf(unknown)]).to.deep.equal([[], ["quorum-unknown"], []]);
  });

  it("repairs three of seven masters with one consent, which does not cover their next outage", async () => {
    const director = practiceDirector({
      deployments: [pksDeployment(startMs - 3_600_000, { masters: 7, workers: 1 })],
    });
    const lost = director
      .deployment(pksDeploymentName)
      .instances.filter(({ group }) => group === "master")
      .slice(0, 3);
    const hangAgents = () => {
      for (const { vm } of lost) if (vm !== undefined) vm.isAgentAlive = false;
    };
    const up = (accept: readonly string[]) =>
      convergeBosh({
        ...practiceClients(director),
        clock: director.clock,
        declaration: { ...declaration, deployment: pksDeploymentName, accept },
        planner: planBoshDeployment,
      });
    hangAgents();
    const refused = await up([]);
    const accept = idsOf(refused.plan);
    expect([refused.attempts, accept.length]).to.deep.equal([[], 1]);
    const { plan, failures } = await up(accept);
    expect([plan.drifts, plan.blockers, failures]).to.deep.equal([[], [], []]);
    hangAgents();
    const next = await up(accept);
    expect([next.attempts, reasonsOf(next.plan)]).to.deep.equal([[], lost.map(() => "several-nodes-down")]);
  });
});
