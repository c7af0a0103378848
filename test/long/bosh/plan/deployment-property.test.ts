// Rules that every plan must satisfy. Each rule has a checker, and a deliberately broken planner that the same search must catch.

import { expect } from "chai";
import fc from "fast-check";
import { planBoshDeployment } from "../../../../src/bosh/plan/deployment";
import type { BoshStep } from "../../../../src/bosh/step";
import { masters } from "../../../bosh/plan/builders";
import { acceptingSeveral, checkers, keepsRule, type Planner } from "../../../bosh/plan/deployment-rules";
import { expectHolds, propertyTimeoutMs, runProperty, searchParameters } from "../../../property/parameters";

function without(...kinds: readonly BoshStep["kind"][]): Planner {
  return (declaration, observation) => {
    const plan = planBoshDeployment(declaration, observation);
    return { ...plan, steps: plan.steps.filter(({ kind }) => !kinds.includes(kind)) };
  };
}

function mapped(change: (step: BoshStep) => BoshStep): Planner {
  return (declaration, observation) => {
    const plan = planBoshDeployment(declaration, observation);
    return { ...plan, steps: plan.steps.map(change) };
  };
}

const broken: Readonly<Record<string, readonly Planner[]>> = {
  "one master at a time": [
    (declaration, observation) => {
      const plan = planBoshDeployment(declaration, observation);
      return {
        ...plan,
        steps: plan.steps.flatMap((step) => ("instance" in step ? [step, { ...step, instance: masters[0] }] : [step])),
      };
    },
  ],
  "no master that may vote is disrupted if quorum would be lost or is unknown": [
    (declaration, observation) =>
      planBoshDeployment(
        { ...declaration, quorumGroups: [{ group: "master", hasEtcd: false }] },
        { ...observation, quorums: new Map() },
      ),
    (declaration, observation) => planBoshDeployment(acceptingSeveral(declaration, observation), observation),
  ],
  "a snapshot is stored before a master's VM is deleted": [without("takeEtcdSnapshot")],
  "the resurrector is paused for disruptive steps and resumed afterwards": [
    without("pauseResurrection"),
    without("waitForMonitor"),
    without("resumeResurrection"),
  ],
  "healthy, stopped, ignored and errand instances are not changed": [
    (declaration, observation) =>
      planBoshDeployment(declaration, {
        ...observation,
        placements: observation.placements.map((placed) => ({ ...placed, expectsVm: true })),
      }),
    (declaration, observation) =>
      planBoshDeployment(declaration, {
        ...observation,
        instances: observation.instances?.map((listed) => ({
          ...listed,
          isIgnored: false,
          jobState: listed.isIgnored ? "failing" : listed.jobState,
          processes: listed.isIgnored ? [{ name: "fluentd", state: "failing" }] : listed.processes,
        })),
      }),
  ],
  "a pause that was left is undone first": [without("undoPause")],
  "a VM is created only for an instance that has none": [without("deleteVm")],
  "the VM deleted is the one observed": [
    mapped((step) => (step.kind === "deleteVm" ? { ...step, vmCid: "vm-of-last-week" } : step)),
  ],
  "a process without its job directory is not restarted": [
    (declaration, observation) => planBoshDeployment(declaration, { ...observation, monit: new Map() }),
  ],
  "an instance with a failing etcd is not changed": [
    (declaration, observation) => {
      const instances = observation.instances?.map((listed) => ({
        ...listed,
        processes: listed.processes.map((process) => ({ ...process, name: `${process.name} of old` })),
      }));
      const { diagnoses } = planBoshDeployment(declaration, observation);
      return { ...planBoshDeployment(declaration, { ...observation, instances }), diagnoses };
    },
  ],
};

const numRuns = 1_500;

describe("planBoshDeployment, for every observation", function () {
  this.timeout(propertyTimeoutMs);

  for (const [rule, checker] of Object.entries(checkers)) {
    it(`keeps the rule: ${rule}`, () => expectHolds(keepsRule(rule, checker, planBoshDeployment), { numRuns }));

    for (const [position, planner] of (broken[rule] ?? []).entries()) {
      it(`is caught breaking the rule: ${rule} (${position + 1})`, async () => {
        const { inputs, check } = keepsRule(rule, checker, planner);
        const parameters = searchParameters(`planBoshDeployment: wrong in ${rule} ${position}`, { numRuns });
        expect((await runProperty(fc.property(inputs, check), parameters)).failed).to.equal(true);
      });
    }
  }

  it("has a broken planner for every rule", () => expect(Object.keys(broken)).to.deep.equal(Object.keys(checkers)));
});
