// A Cloud Foundry zone outage test: a zone with 16 VMs loses power and gets it back, and a cloud check recovers the VMs.
import { expect } from "chai";
import type { BoshDeploymentDeclaration } from "../../../src/bosh/bosh-plan";
import { observeResurrectionOf } from "../../../src/bosh/converge/resurrection";
import { convergeBosh } from "../../../src/bosh/converge/round";
import { estimateRecoveryMs } from "../../../src/bosh/estimate";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { planResurrection } from "../../../src/bosh/plan/resurrection";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { cfDeployment, cfDeploymentName as deployment } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import { cutZonePower, restoreZonePower } from "../../../src/bosh/simulated/world";
import type { TaskEvent } from "../../../src/bosh/task";
import { practiceClients } from "./practice-clients";
import { practiceDirector, servePractice, startMs } from "./practice-director";

const declaration: BoshDeploymentDeclaration = {
  deployment,
  quorumGroups: [
    { group: "mysql", hasEtcd: false },
    { group: "diego_database", hasEtcd: false },
  ],
  mustRun: [],
  isMassRecovery: true,
};

const minute = 60_000;

function outage(): SimulatedDirector {
  const director = practiceDirector({ isResurrectorDeployed: true, deployments: [cfDeployment(startMs)] });
  director.clock.advance(5 * minute);
  cutZonePower(director.world, "az2");
  director.clock.advance(25 * minute);
  restoreZonePower(director.world, "az2");
  return director;
}

async function recover(
  director: SimulatedDirector,
  onProgress?: (event: TaskEvent) => void,
  reach = practiceClients(director),
) {
  return convergeBosh({
    ...reach,
    clock: director.clock,
    declaration,
    planner: planBoshDeployment,
    ...(onProgress === undefined ? {} : { onProgress }),
  });
}

async function jobStates(director: SimulatedDirector): Promise<ReadonlySet<string | undefined>> {
  const listing = await accessDirectly(director).observeInstances(deployment);
  return new Set(listing.kind === "listed" ? listing.instances.map(({ jobState }) => jobState) : []);
}

describe("a zone that loses power and comes back", () => {
  it("recovers 16 unresponsive VMs with one trial and one task for the rest, with progress for each, in about the recorded time", async () => {
    const director = outage();
    const finished: string[] = [];
    const since = director.clock.nowMs();
    const result = await recover(director, (event) => {
      if (event.kind === "progress" && event.stage === "Applying problem resolutions" && event.state === "finished")
        finished.push(event.task);
    });
    expect([result.failures, result.plan.steps, result.plan.blockers]).to.deep.equal([[], [], []]);
    const resolved = finished.filter((task) => !task.endsWith(": Skip for now"));
    expect(resolved.map((task) => task.endsWith(": Reboot VM"))).to.deep.equal(Array(16).fill(true));
    expect(director.tasks.list().filter(({ description }) => description === "apply resolutions")).to.have.length(2);
    const tookMs = director.clock.nowMs() - since;
    expect(tookMs).to.be.within(estimateRecoveryMs(Array(16).fill({ group: "any", isReboot: true })), 32 * minute);
    expect(await jobStates(director)).to.deep.equal(new Set(["running"]));
  });

  it("does not list VMs before they are rebooted, as the outage report advises", async () => {
    const director = outage();
    await recover(director);
    const descriptions = [...director.tasks.list()].reverse().map(({ description }) => description);
    expect(descriptions.indexOf("retrieve vm-stats")).to.be.greaterThan(descriptions.lastIndexOf("apply resolutions"));
  });

  it("finds 0 problems in a second scan", async () => {
    const director = outage();
    await recover(director);
    const scan = await accessDirectly(director).scanProblems(deployment);
    expect(scan.kind === "scanned" && scan.problems).to.deep.equal([]);
  });

  it("chooses the right resolution for each missing or unresponsive VM, over HTTPS", async () => {
    const director = outage();
    const gone = director
      .deployment(deployment)
      .instances.filter(({ zone, group }) => zone === "az2" && group === "diego_cell");
    for (const { vm } of gone) if (vm !== undefined) vm.existsInIaas = false;
    const { served, access } = await servePractice(director, { client: { pollMs: 30_000 } });
    const finished: string[] = [];
    const result = await recover(
      director,
      (event) => {
        if (event.kind === "progress" && event.stage === "Applying problem resolutions" && event.state === "finished")
          finished.push(event.task);
      },
      practiceClients(director, access),
    );
    await served.close();
    expect(result.failures).to.deep.equal([]);
    expect(finished.filter((task) => task.endsWith(": Recreate VM and wait for processes to start"))).to.have.length(3);
    expect(finished.filter((task) => task.endsWith(": Reboot VM"))).to.have.length(13);
    expect(await jobStates(director)).to.deep.equal(new Set(["running"]));
  });

  it("resolves one VM of a quorum group at a time, and the others in a later round", async () => {
    const director = outage();
    const [first, second] = director
      .deployment(deployment)
      .instances.filter(({ group, zone }) => group === "mysql" && zone !== "az2");
    if (first?.vm !== undefined) first.vm.isAgentAlive = false;
    const perTask: number[] = [];
    let mysqls = 0;
    const result = await recover(director, (event) => {
      if (event.kind !== "progress" || event.stage !== "Applying problem resolutions" || event.state !== "started")
        return;
      if (event.index === 1) mysqls = 0;
      if (event.task.includes("'mysql/") && !event.task.endsWith(": Skip for now")) mysqls += 1;
      perTask.push(mysqls);
    });
    expect(result.failures).to.deep.equal([]);
    expect(Math.max(...perTask)).to.equal(1);
    expect(second?.vm?.isAgentAlive).to.equal(true);
    expect(await jobStates(director)).to.deep.equal(new Set(["running"]));
  });

  it("deletes nothing while the zone has no power, reports the zone as down, and recovers once power is back", async () => {
    const director = outage();
    cutZonePower(director.world, "az2");
    const cids = () => director.deployment(deployment).instances.map(({ vm }) => vm?.cid);
    const before = cids();
    const result = await recover(director);
    expect(result.plan.blockers.map(({ reason }) => reason)).to.deep.equal(["zone-down"]);
    expect(director.world.operations.filter(({ task }) => task.user !== "hm")).to.have.length(1);
    expect(cids()).to.deep.equal(before);
    expect(director.configs.latest({ type: "resurrection" })).to.deep.equal([]);
    restoreZonePower(director.world, "az2");
    await recover(director);
    expect(await jobStates(director)).to.deep.equal(new Set(["running"]));
  });

  it("shows the switched-off resurrector as drift, and none after it was turned on", async () => {
    const director = outage();
    director.isResurrectionOn = false;
    const access = accessDirectly(director);
    const declared = { isOn: true, configs: [] };
    expect(planResurrection(declared, await observeResurrectionOf([], { director: access })).drifts).to.deep.equal([
      { kind: "switch", isOn: false, wantedOn: true },
    ]);
    await access.setResurrection(true);
    expect(planResurrection(declared, await observeResurrectionOf([], { director: access })).drifts).to.deep.equal([]);
  });
});
