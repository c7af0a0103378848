// A run makes only the repairs that were approved. Faults that appear later are left for the next run.
import { expect } from "chai";
import { convergeBosh } from "../../../src/bosh/converge/round";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { pksDeploymentName as deployment, pksBrokenMaster } from "../../../src/bosh/simulated/scenarios";
import { expectWording } from "../../wording";
import { practiceClients } from "../simulated/practice-clients";
import { breakFluentd, practiceDirector } from "../simulated/practice-director";

describe("an approved repair", () => {
  it("reports an instance that fails during the run as blocked, and repairs it in the next run", async () => {
    const director = practiceDirector();
    breakFluentd(director);
    const declaration = {
      deployment,
      quorumGroups: [{ group: "master", hasEtcd: true }],
      mustRun: [],
      isMassRecovery: false,
    };
    const worker = director.deployment(deployment).instances.find(({ group }) => group === "worker");
    const kubelet = worker?.vm?.processes.find(({ name }) => name === "kubelet") ?? expect.fail("no kubelet");
    const up = () =>
      convergeBosh({
        ...practiceClients(director),
        clock: director.clock,
        declaration,
        planner: planBoshDeployment,
        onEvent: (event) => {
          if (event.kind === "step-started" && event.step.kind === "takeEtcdSnapshot") kubelet.state = "failing";
        },
      });
    const first = await up();
    expect(first.plan.blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([
      ["not-agreed", `worker/${worker?.id}`],
    ]);
    expectWording(first.plan.blockers.map(({ message }) => message));
    expect([kubelet.state, director.configs.latest({ type: "resurrection" })]).to.deep.equal(["failing", []]);
    const touched = first.attempts.flatMap(({ step }) => ("instance" in step ? [step.instance.id] : []));
    expect([...new Set(touched)]).to.deep.equal([pksBrokenMaster.id]);
    const second = await up();
    expect([second.plan.blockers, second.failures, kubelet.state]).to.deep.equal([[], [], "running"]);
  });
});
