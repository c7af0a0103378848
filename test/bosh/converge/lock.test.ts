// The holder of a deployment's lock may change the deployment, so a step that waited for the lock is planned again.
import { expect } from "chai";
import { convergeBosh } from "../../../src/bosh/converge/round";
import { instanceName } from "../../../src/bosh/deployment";
import type { DirectorAccess } from "../../../src/bosh/director-access";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { pksDeploymentName as deployment } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import type { SimulatedInstance } from "../../../src/bosh/simulated/world";
import { expectWording } from "../../wording";
import { practiceClients } from "../simulated/practice-clients";
import { practiceDirector } from "../simulated/practice-director";

/** Calls `contest` just before each change request, so that another operator can take the lock first. */
function contestedAccess(director: SimulatedDirector, contest: (time: number) => void) {
  const asked: string[] = [];
  const access = accessDirectly(director);
  const changeInstance: DirectorAccess["changeInstance"] = (deployment, change, onProgress) => {
    asked.push(`${change.action} ${instanceName(change.instance)}`);
    contest(asked.length);
    return access.changeInstance(deployment, change, onProgress);
  };
  return { asked, access: Object.assign(Object.create(access) as DirectorAccess, { changeInstance }) };
}

describe("a change that must wait for the deployment lock", () => {
  let director: SimulatedDirector;
  beforeEach(() => {
    director = practiceDirector();
  });

  const lastOf = (group: string) =>
    director.deployment(deployment).instances.findLast((instance) => instance.group === group) ??
    expect.fail(`no ${group}`);

  function recreateByHand(instance: SimulatedInstance): void {
    const change = { instance, action: "recreate", isHard: false, isUnresponsiveIgnored: false } as const;
    director.startSingleChange(deployment, change, { user: "colleague", contextId: "" });
  }

  /** Converges with a failing process that a restart does not fix, so its instance must be recreated. */
  async function up(troubled: SimulatedInstance, process: string, contest: (time: number) => void) {
    const failing = troubled.vm?.processes.find(({ name }) => name === process) ?? expect.fail(`no ${process}`);
    Object.assign(failing, { state: "failing" });
    const { asked, access } = contestedAccess(director, contest);
    const reach = practiceClients(director, access);
    const waits: string[] = [];
    const result = await convergeBosh({
      ...reach,
      instances: {
        observeMonit: (...request) => reach.instances.observeMonit(...request),
        probeVms: (...request) => reach.instances.probeVms(...request),
        restartProcess: async () => {},
      },
      clock: director.clock,
      declaration: {
        deployment,
        quorumGroups: [{ group: "master", hasEtcd: true }],
        mustRun: [],
        isMassRecovery: false,
      },
      planner: planBoshDeployment,
      onEvent: (event) => {
        if (event.kind === "step-ended" && event.outcome.kind === "waited") waits.push(event.outcome.message);
      },
    });
    return { result, asked, waits };
  }

  it("is skipped when the lock holder has repaired the instance", async () => {
    const worker = lastOf("worker");
    let colleagueTaskId = 0;
    const { result, asked, waits } = await up(worker, "kubelet", (time) => {
      if (time > 1) return;
      recreateByHand(worker);
      colleagueTaskId = director.tasks.list()[0]?.id ?? 0;
    });
    expect(asked).to.deep.equal([`recreate ${instanceName(worker)}`]);
    expect(waits).to.have.length(1);
    expect(waits[0]).to.contain(`task ${colleagueTaskId}`);
    expectWording(waits);
    expect([result.failures, result.plan.blockers, result.plan.steps]).to.deep.equal([[], [], []]);
    expect(result.attempts.filter(({ step }) => step.kind === "recreateInstance")).to.deep.equal([]);
  });

  it("is blocked when another voter went down during the wait", async () => {
    const master = lastOf("master");
    const cid = master.vm?.cid;
    const { result, asked } = await up(master, "kube-apiserver", (time) => {
      const other = director.deployment(deployment).instances.find(({ group }) => group === "master");
      if (time > 1 || other?.vm === undefined) return;
      recreateByHand(lastOf("worker"));
      other.vm.isAgentAlive = false;
      for (const process of other.vm.processes) Object.assign(process, { state: "failing" });
    });
    expect(asked).to.have.length(1);
    expect(master.vm?.cid).to.equal(cid);
    const blocker = result.plan.blockers.find(({ where }) => where === instanceName(master));
    expect(blocker?.reason).to.equal("quorum-would-be-lost");
    expectWording(blocker?.message);
  });

  it("is made after the wait when it is still needed", async () => {
    const worker = lastOf("worker");
    const cid = worker.vm?.cid;
    const { result, asked } = await up(worker, "kubelet", (time) => {
      if (time <= 3) recreateByHand(lastOf("master"));
    });
    expect(asked).to.have.length(4);
    expect([result.failures, result.plan.blockers]).to.deep.equal([[], []]);
    expect(worker.vm?.cid).not.to.equal(cid);
  });

  it("fails the run when other tasks keep taking the lock", async () => {
    const { result, asked } = await up(lastOf("worker"), "kubelet", () => recreateByHand(lastOf("master")));
    expect(asked).to.have.length(11);
    expect(result.failures.join()).to.match(/is locked, .*: task \d+ holds the lock;/);
  });
});
