import { expect } from "chai";
import { thisHolder } from "../../src/bosh/director/pause-holder";
import { pauseConfigName, pauseRules, renderPause, renderRules } from "../../src/bosh/resurrection";
import { accessDirectly } from "../../src/bosh/simulated/direct-access";
import {
  cfDeployment,
  cfDeploymentName,
  pksBrokenMaster,
  pksDeployment,
  pksDeploymentName,
} from "../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import { deploy, restartDuring } from "../../src/bosh/simulated/situations";
import { cutZonePower, restoreZonePower } from "../../src/bosh/simulated/world";
import type { JsonObject } from "../../src/core/json";
import { boshDeploymentResource } from "../../src/provider/bosh/deployment";
import { Masters } from "../../src/provider/bosh/masters";
import type { OpenBosh } from "../../src/runs/open/bosh";
import { practiceClients } from "../bosh/simulated/practice-clients";
import { breakFluentd, instanceOf, practiceDirector, startMs } from "../bosh/simulated/practice-director";
import { expectWording } from "../wording";
import { openPractice } from "./practice-provider";
import { PulumiCalls } from "./pulumi-calls";

const type = "BoshDeployment";
const broken = `master/${pksBrokenMaster.id}`;
const cid = "master_service-instance-56c19cfc-d5d7-4e11-aee2-78c81f4e7ad4_934905729598";
const masters = ["9b8ad6e0-a438-4033-9767-46c586fb4771", "8cdf6298-e50a-4dc3-997b-b7e14502cc57", pksBrokenMaster.id];
const etcd = {
  runner: { kind: "monit" },
  members: Object.fromEntries(
    masters.map((id, index) => [
      id,
      {
        name: id,
        peerUrl: `https://master-${index}.etcd.cfcr.internal:2380`,
        clientUrl: `https://master-${index}.etcd.cfcr.internal:2379`,
      },
    ]),
  ),
};

describe("the BoshDeployment resource", function () {
  this.timeout(60_000);
  let director: SimulatedDirector;
  let link: Masters;
  let practice: Awaited<ReturnType<typeof openPractice>>;
  let reach: ReturnType<typeof practiceClients>;

  const begin = async (over: SimulatedDirector, isPulumi = false) => {
    director = over;
    practice = await openPractice(
      director,
      (openDirector) => {
        const openBosh: OpenBosh = async ({ director: access }) => {
          const way = openDirector(access);
          await way.observeDirector();
          reach = practiceClients(director, way);
          const isHolderAlive = ({ pid }: { readonly pid: number }) => pid === process.pid;
          return {
            reach: { ...reach, isHolderAlive },
            clock: director.clock,
            leftUsers: () => [],
            removeLeftUsers: async () => [],
          };
        };
        link = new Masters();
        return boshDeploymentResource(openBosh, link);
      },
      isPulumi,
    );
  };
  const declare = async (change: JsonObject = {}): Promise<JsonObject> => {
    const declared = {
      director: practice.access,
      deployment: pksDeploymentName,
      quorumGroups: { master: { etcd } },
      ...change,
    };
    const { inputs, failures } = await practice.provider.check(type, declared);
    expect(failures).to.deep.equal([]);
    return inputs;
  };
  const create = async (inputs: JsonObject) => (await practice.provider.create(type, inputs, false)).properties;
  const paths = async (recorded: JsonObject, inputs: JsonObject) =>
    (await practice.provider.diff(type, recorded, inputs)).paths;
  const writes = () => practice.served.requests.filter(({ method }) => method !== "GET");
  const configNames = () => director.configs.latest({ type: "resurrection" }).map(({ name }) => name);
  const linesWith = (pattern: RegExp) =>
    practice
      .text()
      .split("\n")
      .filter((line) => pattern.test(line));

  afterEach(() => practice.close());

  describe("on a PKS cluster", () => {
    beforeEach(() => begin(practiceDirector()));

    it("adopts a healthy deployment without a change, and then shows no difference", async () => {
      const inputs = await declare();
      const outputs = await create(inputs);
      const read = await practice.provider.read(type, inputs, outputs);
      expect(await paths(read.inputs, inputs)).to.deep.equal([]);
      expect(writes()).to.deep.equal([]);
      expect((outputs.status as JsonObject)[broken]).to.equal("running");
      expect(practice.text()).to.equal("");
    });

    it("previews the fault and the plan, with the command and reason for each step, and changes nothing", async () => {
      breakFluentd(director);
      await practice.provider.create(type, await declare(), true);
      const text = practice.text();
      expect(text).to.contain("not monitored - restart pending").and.contain("/var/vcap/jobs/fluentd/bin/ctl");
      expect(text).to.contain(`bosh -n -d ${pksDeploymentName} delete-vm ${cid}`);
      expect(text).to.contain(`bosh -n -d ${pksDeploymentName} start --no-converge ${broken}`);
      expectWording(text);
      expect(writes()).to.deep.equal([]);
    });

    it("shows a risk in the preview, and takes its ID from the input accept", async () => {
      const instance = director.deployment(pksDeploymentName).instances.find(({ group }) => group === "worker");
      restartDuring(director, "Creating VM");
      await accessDirectly(director).changeInstance(pksDeploymentName, {
        instance,
        action: "recreate",
        scope: "one-instance",
      });
      director.clock.advance(600_000);
      deploy(director, pksDeploymentName);
      await practice.provider.create(type, await declare(), true);
      const [id] = /unexplained-stop-\w+/.exec(practice.text()) ?? expect.fail(practice.text());
      const outputs = await create(await declare({ accept: [id] }));
      expect(outputs.status[`worker/${instance.id}`]).to.equal("running");
      expect(linesWith(/^accepted risk: /)).to.have.length(1);
      expect(linesWith(/accepts nothing/)).to.be.empty;
    });

    it("reports an instance that is down as a difference in every refresh", async () => {
      const inputs = await declare();
      const pulumi = new PulumiCalls(practice.provider, type, inputs);
      await pulumi.up();
      expect(await pulumi.refresh()).to.deep.equal({ paths: [], reasons: [] });
      breakFluentd(director);
      expect((await pulumi.refresh()).paths).not.to.be.empty;
      expect((await pulumi.refresh()).paths).to.deep.equal(["problems"]);
    });

    it("reports a failing process as an unhealthy resource, with a diff at the path of the process", async () => {
      const inputs = await declare();
      const outputs = await create(inputs);
      breakFluentd(director);
      const failed = await practice.failure(practice.provider.read(type, inputs, outputs));
      expect(failed?.reasons.join()).to.contain("fluentd not monitored - restart pending");
      expect(failed?.refreshBeforeUpdate).to.equal(true);
      expect(await paths(failed?.inputs ?? {}, inputs)).to.deep.equal([`troubles["${broken}"].fluentd`]);
    });

    for (const isScanned of [true, false])
      it(`detects an unmounted disk ${isScanned ? "from the director's problem list" : "before any scan"}, and mounts it, with a reboot if needed`, async () => {
        const inputs = await declare();
        const outputs = await create(inputs);
        const worker = director.deployment(pksDeploymentName).instances.find(({ group }) => group === "worker");
        const [disk] = worker?.disks ?? [];
        if (worker === undefined || disk === undefined) return expect.fail("the worker has no disk");
        Object.assign(disk, { isMounted: false, isPlaceHeld: true });
        if (isScanned) await accessDirectly(director).scanProblems(pksDeploymentName);
        const failed = await practice.failure(practice.provider.read(type, inputs, outputs));
        expect(await paths(failed?.inputs ?? {}, inputs)).to.deep.equal([`troubles["worker/${worker.id}"]`]);
        expect(failed?.reasons.join()).to.contain(
          isScanned
            ? `Record shows that disk '${disk.cid}' should be mounted on ${worker.vm?.cid}. However it is currently: Not mounted in any VM`
            : `worker/${worker.id}`,
        );
        expectWording(failed?.reasons);
        const repaired = await create(inputs);
        expect((repaired.status as JsonObject)[`worker/${worker.id}`]).to.equal("running");
        expect(disk.isMounted).to.equal(true);
        expect(practice.text()).to.match(/target is busy.*reboot/s);
        expectWording(linesWith(/target is busy|reboot/));
      });

    it("repairs it, reports each step, and leaves nothing to do and no pause", async () => {
      breakFluentd(director);
      const inputs = await declare();
      const outputs = await create(inputs);
      expect((outputs.status as JsonObject)[broken]).to.equal("running");
      expect(instanceOf(director, "master", pksBrokenMaster.id).vm?.cid).not.to.equal(cid);
      expect(reach.quorum.snapshots).to.deep.equal([3]);
      expect([configNames(), director.isResurrectionOn]).to.deep.equal([[], true]);
      expectWording(linesWith(new RegExp(cid)));
      const read = await practice.provider.read(type, inputs, outputs);
      expect(await paths(read.inputs, inputs)).to.deep.equal([]);
    });

    it("defers a destructive step on a master while its peers' etcd is down, reports it as drift, and runs it later", async () => {
      breakFluentd(director);
      const inputs = await declare();
      const peers = masters.slice(0, 2).map((id) => {
        const process = instanceOf(director, "master", id).vm?.processes.find(({ name }) => name === "etcd");
        return process ?? expect.fail(`master/${id} has no etcd`);
      });
      for (const process of peers) Object.assign(process, { state: "failing", isStuck: true });
      await practice.provider.create(type, inputs, true);
      expect(practice.text()).to.contain("deferred (quorum-would-be-lost)");
      const outputs = await create(inputs);
      expect((outputs.putOff as readonly string[]).join())
        .to.contain(broken)
        .and.contain("ControlPlane that declares etcd");
      expectWording(outputs.putOff as readonly string[]);
      const read = await practice.failure(practice.provider.read(type, inputs, outputs));
      expect(await paths(read.inputs, inputs)).to.include(`troubles["${broken}"].fluentd`);
      expect(instanceOf(director, "master", pksBrokenMaster.id).vm?.cid).to.equal(cid);
      for (const process of peers) Object.assign(process, { state: "running", isStuck: false, hasJobDirectory: true });
      const repaired = await create(inputs);
      expect(repaired.putOff).to.deep.equal([]);
      expect(instanceOf(director, "master", pksBrokenMaster.id).vm?.cid).not.to.equal(cid);
    });

    it("hands a deferred repair to the ControlPlane, which finishes it after etcd's under the node's name", async () => {
      breakFluentd(director);
      const member = instanceOf(director, "master", masters[0]).vm.processes.find(({ name }) => name === "etcd");
      member.state = "failing";
      const state = { inputs: {}, outputs: {}, reasons: [] };
      const ignored = [];
      const controlPlane = link.controlPlane({
        read: async () => state,
        converge: async (_inputs, { ignoreChanges }) => {
          ignored.push(ignoreChanges);
          member.state = "running";
          return state;
        },
      });
      const inputs = { etcd, nodes: { "master-2": { access: { deployment: pksDeploymentName, instance: broken } } } };
      await controlPlane.read(inputs, { recorded: {} });
      const { handover } = await create(await declare());
      expect(director.world.operations).to.deep.equal([]);
      const { outputs, reasons } = await controlPlane.converge(inputs, { recorded: {} });
      expect([outputs.finishedHandovers, reasons]).to.deep.equal([[handover], []]);
      expect(ignored).to.deep.equal([['nodes["master-2"].services["fluentd"]'], undefined]);
      expect(director.world.operations.map(({ kind }) => kind)).to.deep.equal(["delete", "create"]);
      expect(practice.text()).to.contain(`delete the VM ${cid} of master-2`);
    });

    it("refuses a destructive step on a master while the director ignores a peer whose etcd is broken", async () => {
      breakFluentd(director);
      const inputs = await declare();
      const [first] = masters;
      const quiet = instanceOf(director, "master", first ?? "");
      const etcdOf = quiet.vm?.processes.find(({ name }) => name === "etcd");
      Object.assign(etcdOf ?? {}, { state: "failing", isStuck: true });
      Object.assign(quiet, { isIgnored: true });
      const failed = await practice.failure(practice.provider.create(type, inputs, false));
      expect(failed?.reasons.join("\n")).to.match(/\d of 3 voters/);
      expectWording(failed?.reasons);
      expect(director.tasks.list().some(({ description }) => description.startsWith("delete vm"))).to.equal(false);
      await practice.provider.create(type, inputs, true);
      expect(practice.text()).to.contain("blocked (quorum-would-be-lost)");
    });

    it("shows a pause that a killed run left behind as a difference, and removes it", async () => {
      const inputs = await declare();
      const outputs = await create(inputs);
      const pause = pauseConfigName(pksDeploymentName);
      const content = renderRules(pauseRules(pksDeploymentName));
      await accessDirectly(director).writeConfig(pause, content, "0");
      const read = await practice.provider.read(type, inputs, outputs);
      expect(await paths(read.inputs, inputs)).to.deep.equal(["troubles.resurrector"]);
      await create(inputs);
      expect(configNames()).to.deep.equal([]);
    });

    it("changes nothing while another run on this machine holds the pause", async () => {
      breakFluentd(director);
      const name = pauseConfigName(pksDeploymentName);
      const content = renderPause(pksDeploymentName, { ...thisHolder, sinceMs: startMs });
      await accessDirectly(director).writeConfig(name, content, "0");
      const failed = await practice.failure(practice.provider.create(type, await declare(), false));
      expect(failed?.reasons[0]).to.contain(`process ${thisHolder.pid} on ${thisHolder.host}`);
      expect(configNames()).to.deep.equal([name]);
      expect(instanceOf(director, "master", pksBrokenMaster.id).vm?.cid).to.equal(cid);
    });

    it("stops after the running step when cancelled, resumes the resurrector, and reports the cancellation", async () => {
      breakFluentd(director);
      const inputs = await declare();
      const creating = practice.failure(practice.provider.create(type, inputs, false));
      await untilPaused();
      await practice.provider.cancel();
      const failed = await creating;
      expectWording(failed?.reasons[0]);
      expect(configNames()).to.deep.equal([]);
    });

    it("reports a partial update with the declared inputs if the director goes down during the repair", async () => {
      breakFluentd(director);
      const inputs = await declare();
      const creating = practice.failure(practice.provider.create(type, inputs, false));
      await untilPaused();
      await practice.stopDirector();
      const failed = await creating;
      expect(failed?.reasons.join()).to.contain("127.0.0.1");
      expect(failed?.inputs).to.deep.equal(inputs);
    });

    it("reports every invalid input with its path, and rejects an address as an instance", async () => {
      const { failures } = await practice.provider.check(type, {
        director: practice.access,
        deployment: "a b",
        mustRun: ["172.28.3.4", broken],
        massRecovery: "x",
        quorumGroups: { master: { etcd: { ...etcd, members: { "master-0": etcd.members[masters[0] ?? ""] ?? {} } } } },
        troubles: { a: "b" },
      });
      const text = failures.map(({ reason }) => reason).join("\n");
      for (const path of ["deployment", "mustRun[0]", "massRecovery", "troubles"])
        expect(text, path).to.match(new RegExp(`^${path.replace(/[[\].]/g, "\\$&")}`, "m"));
      expect(text).to.match(/^quorumGroups.master.etcd.members\["master-0"\]: /m);
      expectWording(text);
      expect(text).not.to.contain("mustRun[1]");
    });

    const untilPaused = async (): Promise<void> => {
      while (configNames().length === 0) await new Promise((resolve) => setImmediate(resolve));
    };
  });

  it("previews a zone outage in a few lines that start with its cause, and ends the repair with a verdict", async () => {
    await begin(practiceDirector({ deployments: [cfDeployment(startMs)] }), true);
    const program = await declare({ deployment: cfDeploymentName, quorumGroups: {} });
    const pulumi = new PulumiCalls(practice.provider, type, program);
    await pulumi.up();
    pulumi.takeLog();
    cutZonePower(director.world, "az2");
    await pulumi.preview();
    const preview = pulumi.takeLog();
    expectWording(preview);
    expect(preview.split("\n")[1]).to.contain("(zone-down)");
    expect(preview.split("\n")).to.have.length.below(24);
    restoreZonePower(director.world, "az2");
    expect(await pulumi.up()).to.deep.equal([]);
    expectWording(pulumi.takeLog().split("\n").slice(-1));
  });

  describe("on a Cloud Foundry foundation after a zone outage", () => {
    beforeEach(async () => {
      await begin(practiceDirector({ deployments: [cfDeployment(startMs), pksDeployment(startMs)] }));
      cutZonePower(director.world, "az2");
      restoreZonePower(director.world, "az2");
    });
    const declareCf = (change: JsonObject = {}) =>
      declare({ deployment: cfDeploymentName, quorumGroups: { mysql: {} }, ...change });

    it("recovers 16 VMs with a line for each, scans before it lists instances, and runs once for each outage name", async () => {
      const inputs = await declareCf({ massRecovery: "az2 10:25" });
      const outputs = await create(inputs);
      const text = practice.text();
      expect(text).to.match(/\b1 problem\b[\s\S]*\b15 problems.*\b25 minutes/);
      expectWording(linesWith(/minutes/));
      expect(text.match(/^task \d+: Applying problem resolutions \(\d+ of 1[56]\)/gm)).to.have.length(16);
      const listing = practice.served.requests.findIndex(({ url }) => url.includes("format=full"));
      const answers = practice.served.requests.findIndex(
        ({ method, url }) => method === "PUT" && url.endsWith("/problems"),
      );
      expect(answers).to.be.within(0, listing - 1);
      expect(Object.values(outputs.status as JsonObject).filter((state) => state !== "running")).to.deep.equal([]);
      expect(outputs.recoveredOutage).to.equal("az2 10:25");
      const before = writes().length;
      const read = await practice.provider.read(type, inputs, outputs);
      expect(await paths(read.inputs, inputs)).to.deep.equal([]);
      expect(writes()).to.have.length(before);
    });

    it("previews an outage without contacting any agent and without a scan", async () => {
      await practice.provider.create(type, await declareCf({ massRecovery: "az2 10:25" }), true);
      expect(practice.text()).to.match(/each of 43 instances: reboot[\s\S]*\b97 s/);
      expectWording(practice.text());
      expect(practice.text()).to.contain(`bosh -d ${cfDeploymentName} cloud-check`);
      expect(writes()).to.deep.equal([]);
      expect(director.tasks.list()).to.deep.equal([]);
    });
  });
});
