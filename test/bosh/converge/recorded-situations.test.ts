// Repairs situations that were recorded on a real director, using the simulated director.

import { expect } from "chai";
import type { BoshDeploymentDeclaration } from "../../../src/bosh/bosh-plan";
import { observeBosh } from "../../../src/bosh/converge/observe";
import { convergeBosh } from "../../../src/bosh/converge/round";
import type { DirectorAccess } from "../../../src/bosh/director-access";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { pksDeploymentName as deployment } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import {
  deploy,
  leaveProblemOfDeletedInstance,
  recreatePhases,
  restartDuring,
  setUpdateBlock,
  startErrand,
} from "../../../src/bosh/simulated/situations";
import { jobState, nameOf, type SimulatedInstance } from "../../../src/bosh/simulated/world";
import { estimatePlanMs } from "../../../src/bosh/step";
import { renderBoshPlan } from "../../../src/bosh/text/plan-text";
import { troublesOf } from "../../../src/runs/state/bosh-troubles";
import { practiceClients } from "../simulated/practice-clients";
import { breakFluentd, practiceDirector } from "../simulated/practice-director";

const declared: BoshDeploymentDeclaration = {
  deployment,
  quorumGroups: [{ group: "master", hasEtcd: true }],
  mustRun: [],
  isMassRecovery: false,
};
const oldVersion = "268.2.0 (00000000)";

class Site {
  readonly director: SimulatedDirector;
  readonly worker: SimulatedInstance;
  readonly masters: readonly SimulatedInstance[];
  access: DirectorAccess;
  declaration = declared;

  constructor(options: Parameters<typeof practiceDirector>[0] = {}) {
    this.director = practiceDirector(options);
    const { instances } = this.director.deployment(deployment);
    this.worker = instances.find(({ group }) => group === "worker") ?? expect.fail("no worker");
    this.masters = instances.filter(({ group }) => group === "master");
    this.access = accessDirectly(this.director);
  }

  useScope(scope: string): void {
    this.director.deployment(deployment).teams = ["pks"];
    this.access = accessDirectly(this.director, { scopes: [scope] });
  }

  async preview() {
    const observation = await observeBosh(this.declaration, practiceClients(this.director, this.access));
    const plan = planBoshDeployment(this.declaration, observation);
    return { ...plan, troubles: troublesOf(this.declaration, observation, plan) };
  }

  async up(isCancelled = (_kinds: readonly string[]) => false) {
    const { director, access, declaration } = this;
    const kinds: string[] = [];
    const result = await convergeBosh({
      ...practiceClients(director, access),
      clock: director.clock,
      declaration,
      planner: planBoshDeployment,
      isCancelled: () => isCancelled(kinds),
      onEvent: (event) => event.kind === "step-ended" && kinds.push(event.step.kind),
    });
    return { ...result, kinds, reasons: result.plan.blockers.map(({ reason }) => reason) };
  }

  async repairs() {
    const result = await this.up();
    expect([result.failures, result.plan.blockers, result.plan.drifts]).to.deep.equal([[], [], []]);
    for (const { vm } of [this.worker, ...this.masters]) expect(vm && jobState(vm)).to.equal("running");
    return result.kinds;
  }

  /** Makes a process of the worker fail until it gets a new VM. */
  stickWorker(): void {
    Object.assign(this.worker.vm?.processes[0] ?? expect.fail("no process"), { state: "failing", isStuck: true });
  }

  /** Returns a function that lists the instances which were stopped, deleted, created or rebooted since. */
  watchOperations(): () => readonly string[] {
    const { operations } = this.director.world;
    const from = operations.length;
    return () => [...new Set(operations.slice(from).map(({ instance }) => nameOf(instance)))];
  }

  change(action: "start" | "stop" | "recreate"): Promise<unknown> {
    const change = { instance: this.worker, action, scope: "one-instance" };
    return accessDirectly(this.director).changeInstance(deployment, change as never);
  }
}

describe("a deploy that failed partway", () => {
  for (const version of ["283.1.6 (00000000)", oldVersion]) {
    it(`is not rolled back when a missing VM is created, at director ${version}`, async () => {
      const site = new Site({ version });
      deploy(site.director, deployment, { stemcellVersion: "2", failure: { instance: site.worker, at: "create-vm" } });
      const touched = site.watchOperations();
      expect(await site.repairs()).to.include(version === oldVersion ? "resolveProblems" : "createVm");
      expect(touched()).to.deep.equal([nameOf(site.worker)]);
    });

    it(`is not rolled back after a delete-vm of a master, at director ${version}`, async () => {
      const site = new Site({ version });
      deploy(site.director, deployment, { stemcellVersion: "2", failure: { instance: site.worker, at: "create-vm" } });
      await site.repairs();
      breakFluentd(site.director);
      const touched = site.watchOperations();
      expect(await site.repairs()).to.include("deleteVm");
      expect(touched()).to.have.length(1);
    });
  }

  it("leaves jobs stopped after a failed pre-start: they are started, and a second failure names `bosh start`", async () => {
    const site = new Site();
    deploy(site.director, deployment, { failure: { instance: site.worker, at: "pre-start" } });
    site.worker.failsAt = "pre-start";
    const { plan, kinds } = await site.up();
    expect(kinds).to.deep.equal(["startInstance"]);
    expect(plan.blockers.map(({ nextStep }) => nextStep).join()).to.contain(
      `start --no-converge ${nameOf(site.worker)}`,
    );
    site.worker.failsAt = undefined;
    await site.repairs();
  });
});

describe("a cloud check", () => {
  it("warns in the plan that it runs post-deploy on every VM", async () => {
    const site = new Site();
    Object.assign(site.worker.vm ?? {}, { isAgentAlive: false });
    expect(renderBoshPlan(await site.preview(), [])).to.contain("runs post-deploy on every VM");
    const before = site.masters.map(({ postDeployRuns = 0 }) => postDeployRuns + 1);
    await site.repairs();
    expect(site.masters.map(({ postDeployRuns }) => postDeployRuns)).to.deep.equal(before);
  });

  it("is estimated by the manifest's max_in_flight, where the director follows it", async () => {
    const estimateOf = async (limit: number, version?: string) => {
      const site = new Site(version === undefined ? {} : { version });
      site.declaration = { ...declared, quorumGroups: [] };
      setUpdateBlock(site.director.deployment(deployment), { max_in_flight: limit });
      for (const { vm } of site.masters) Object.assign(vm ?? {}, { isAgentAlive: false });
      return estimatePlanMs((await site.preview()).steps.filter(({ kind }) => kind === "resolveProblems"));
    };
    expect(await estimateOf(1)).to.equal(3 * (await estimateOf(3)));
    expect(await estimateOf(3, oldVersion)).to.equal(await estimateOf(1));
  });

  it("that left problems on record does not blame the message bus for agents that were not queried", async () => {
    const site = new Site();
    for (const { vm } of site.masters.slice(0, 2)) Object.assign(vm ?? {}, { isAgentAlive: false });
    await site.access.scanProblems(deployment);
    site.declaration = { ...declared, isMassRecovery: true };
    expect((await site.preview()).causes).to.deep.equal([]);
  });
});

describe("a director that restarts during our recreate", () => {
  for (const phase of recreatePhases) {
    it(`does not leave the instance stopped on purpose: ${phase}`, async () => {
      const site = new Site();
      site.stickWorker();
      restartDuring(site.director, phase);
      const { plan, failures } = await site.up();
      const isRunning = site.worker.vm !== undefined && jobState(site.worker.vm) === "running";
      expect(plan.drifts.length + failures.length === 0).to.equal(isRunning);
      await site.repairs();
      expect(site.director.world.operations.map(({ kind }) => kind)).not.to.include("start-without-disk");
    });
  }

  async function interrupted(): Promise<Site> {
    const site = new Site();
    restartDuring(site.director, "Creating VM");
    await site.change("recreate");
    site.director.clock.advance(600_000);
    return site;
  }

  it("is detected by a later run, which finishes the recreate", async () => {
    const site = await interrupted();
    expect((await site.preview()).drifts.map(({ condition }) => condition.kind)).to.deep.equal(["left-stopped"]);
    expect(await site.repairs()).to.deep.equal(["startInstance", "waitForInstance"]);
  });

  it("is finished by deleting the VM if its disk was already detached", async () => {
    const site = new Site();
    restartDuring(site.director, "Deleting VM");
    await site.change("recreate");
    site.director.clock.advance(600_000);
    expect(await site.repairs())
      .to.include.members(["deleteVm", "createVm"])
      .and.not.to.include("recreateInstance");
  });

  it("pauses the resurrector again if the fault shows only after the pause was removed", async () => {
    const site = new Site({ isResurrectorDeployed: true });
    site.stickWorker();
    restartDuring(site.director, "Deleting VM");
    const { access } = site;
    let isListingDown = true;
    site.access = {
      ...access,
      observeInstances: async (name) => {
        const [timedOut] = await access.observeTasks(["timeout"]);
        if (timedOut === undefined || !isListingDown) return access.observeInstances(name);
        isListingDown = false;
        return { kind: "not-listed", outcome: { kind: "interrupted", task: timedOut, events: [], message: "timeout" } };
      },
    };
    const pauses = (await site.repairs()).filter((kind) => kind === "pauseResurrection" || kind === "waitForMonitor");
    expect(pauses).to.have.length(4);
  });

  it("gives no new VM to an instance that is stopped on purpose", async () => {
    const site = new Site();
    await site.change("stop");
    await site.access.deleteVm(site.worker.vm?.cid ?? "");
    expect((await site.up()).kinds).to.deep.equal([]);
    expect([site.worker.state, site.worker.vm]).to.deep.equal(["stopped", undefined]);
  });

  it("leaves no dead task to wait for", async () => {
    const site = new Site();
    restartDuring(site.director, "Creating VM");
    site.director.startSingleChange(
      deployment,
      { instance: site.worker, action: "recreate", isHard: true, isUnresponsiveIgnored: false },
      { user: "colleague", contextId: "" },
    );
    site.director.clock.advance(1_800_000);
    expect(await site.access.observeTasks(["processing"])).to.deep.equal([]);
  });

  it("leaves the instance alone once an operator has stopped it", async () => {
    const site = await interrupted();
    await site.change("stop");
    const { drifts, steps, blockers } = await site.preview();
    expect([drifts, steps, blockers]).to.deep.equal([[], [], []]);
  });

  it("asks the operator if a deploy came later", async () => {
    const site = await interrupted();
    deploy(site.director, deployment);
    expect((await site.up()).reasons).to.deep.equal(["stop-unexplained"]);
    site.declaration = { ...declared, mustRun: [site.worker] };
    await site.repairs();
  });

  it("starts the instance after a later deploy if that risk is accepted", async () => {
    const site = await interrupted();
    deploy(site.director, deployment);
    const risks = (await site.preview()).blockers.flatMap((blocker) => blocker.risks ?? []);
    expect(risks.map(({ kind }) => kind)).to.deep.equal(["unexplained-stop"]);
    site.declaration = { ...declared, accept: risks.map(({ id }) => id) };
    await site.repairs();
  });
});

describe("another task that holds the lock", () => {
  it("does not hide an instance whose jobs are down", async () => {
    const site = new Site();
    site.stickWorker();
    startErrand(site.director, deployment, 900_000);
    site.director.clock.advance(1000);
    const { troubles, steps } = await site.preview();
    expect(Object.keys(troubles)).to.deep.equal([nameOf(site.worker)]);
    expect(steps.map(({ kind }) => kind)).to.deep.equal(["waitForTask"]);
    await site.repairs();
  });

  it("is reported as a difference when it prevents querying the agents", async () => {
    const site = new Site();
    for (let count = 0; count < 6; count += 1) startErrand(site.director, deployment, 900_000);
    expect((await site.preview()).troubles).to.have.property("agents");
  });
});

describe("data that the director does not return", () => {
  it("is a note when a stale problem causes a 500, and the repair continues", async () => {
    const site = new Site();
    leaveProblemOfDeletedInstance(site.director, deployment);
    Object.assign(site.worker.vm ?? {}, { isAgentAlive: false });
    expect((await site.preview()).notes.map(({ cause }) => cause).join()).to.contain("cck --report");
    await site.repairs();
    expect((await site.preview()).notes).to.deep.equal([]);
  });

  it("is two notes for bosh.read, whose preview shows the fault", async () => {
    const site = new Site();
    site.useScope("bosh.read");
    Object.assign(site.worker.vm ?? {}, { isAgentAlive: false });
    const { notes, drifts } = await site.preview();
    expect([notes.length, drifts.length]).to.deep.equal([2, 1]);
  });

  it("does not prevent a repair by a team admin, with the resurrector paused", async () => {
    const site = new Site({ isResurrectorDeployed: true });
    site.useScope("bosh.teams.pks.admin");
    site.stickWorker();
    expect(await site.repairs()).to.include.members(["pauseResurrection", "recreateInstance", "resumeResurrection"]);
  });

  it("gives a team admin the delete-vm command to pass to an admin, and continues after it", async () => {
    const site = new Site();
    site.useScope("bosh.teams.pks.admin");
    breakFluentd(site.director);
    const [blocker] = (await site.up()).plan.blockers;
    const [, cid = ""] = /delete-vm (\S+)`/.exec(blocker?.nextStep ?? "") ?? [];
    await accessDirectly(site.director).deleteVm(cid);
    await site.repairs();
  });
});

describe("an old director", () => {
  it("replaces one failing VM without a request for the whole deployment", async () => {
    const site = new Site({ version: oldVersion });
    site.stickWorker();
    const touched = site.watchOperations();
    expect(await site.repairs()).to.include.members(["deleteVm", "resolveProblems"]);
    expect(touched()).to.deep.equal([nameOf(site.worker)]);
    expect(site.director.tasks.list().filter(({ type }) => type === "update_deployment")).to.deep.equal([]);
  });

  it("is not asked to start an instance, because it would deploy to all", async () => {
    const site = new Site({ version: oldVersion });
    deploy(site.director, deployment, { failure: { instance: site.worker, at: "pre-start" } });
    const { kinds, reasons } = await site.up();
    expect([kinds, reasons]).to.deep.equal([[], ["needs-whole-deployment"]]);
  });

  it("is refused before version 268", async () => {
    const error = await new Site({ version: "267.8.0 (00000000)" }).preview().catch((thrown: unknown) => thrown);
    expect(error).to.include({ code: "unsupported" });
  });
});
