// Runs the BOSH stacks through the command line against a simulated director.
// It has no hosts to log in to, so monit and etcd are tested in the lab.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { systemClock } from "../../../src/adapters/system-clock";
import { type ServedPractice, servePracticeDirector } from "../../../src/bosh/simulated/practice";
import { cfDeploymentName, pksBrokenMaster, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { expectLines } from "../../cli/expect-lines";
import { InProcessProject } from "../../cli/in-process";

const secret = "not-a-secret";
const authentication = { kind: "basic", client: "ops_manager", secret } as const;
const broken = `master/${pksBrokenMaster.id}`;

describe("the stacks behind a BOSH director", function () {
  this.timeout(600_000);
  let project: InProcessProject;
  let practice: ServedPractice;
  let encrypted: unknown;

  const begin = async (scenario: string, config: Readonly<Record<string, unknown>>) => {
    const wall = systemClock();
    practice = await servePracticeDirector({ scenario, port: 0, authentication, wall, speed: 300, seed: "cli" });
    project = new InProcessProject("site");
    declare(config);
    await project.initStack("site");
    await project.succeed("config", "set", "--stack", "site", "--secret", "quorate:clientSecret", secret);
    encrypted = stored().config["quorate:clientSecret"];
  };
  const configFile = () => path.join(project.folder, "stacks/Pulumi.site.yaml");
  const stored = () =>
    parse(fs.readFileSync(configFile(), "utf8")) as { readonly config: Readonly<Record<string, unknown>> };
  const declare = (config: Readonly<Record<string, unknown>>) => {
    const director = {
      environment: `https://127.0.0.1:${practice.served.port}`,
      client: authentication.client,
      caCert: practice.caCertificate,
    };
    const entries = Object.entries({ director, monitorIntervalSeconds: 1, ...config }).map(([key, value]) => [
      `quorate:${key}`,
      value,
    ]);
    const kept = encrypted === undefined ? {} : { "quorate:clientSecret": encrypted };
    const before = fs.existsSync(configFile()) ? stored() : {};
    fs.writeFileSync(configFile(), stringify({ ...before, config: { ...kept, ...Object.fromEntries(entries) } }));
  };
  const expectExit = async (end: Promise<{ exitCode: number | null; output: string }>, code: number) => {
    const { exitCode, output } = await end;
    expect(exitCode, output).to.equal(code);
    return output;
  };
  const starts = () => practice.served.requests.filter(({ status }) => status === 302 || status === 303);
  const stateText = () =>
    fs
      .readdirSync(path.join(project.folder, "state"), { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".json"))
      .map((name) => fs.readFileSync(path.join(project.folder, "state", name), "utf8"))
      .join();

  afterEach(async () => {
    encrypted = undefined;
    project?.remove();
    await practice?.served.close();
  });

  describe("pks, after a master lost its fluentd job directory", () => {
    const pks = { topology: "pks", deployment: pksDeploymentName, masters: "controller", quorumGroups: ["master"] };

    const acceptance = [
      { name: "service", command: "cat answer", expect: ["^service/wordpress +LoadBalancer", "Running"] },
    ];

    beforeEach(() => begin("pks-lost-job-directory", pks));

    it("fails if etcd is down and the program has no ControlPlane [guard: handover-without-control-plane]", async () => {
      const masters = practice.director
        .deployment(pksDeploymentName)
        .instances.filter(({ group }) => group === "master");
      for (const { vm } of masters.slice(1)) vm.processes.find(({ name }) => name === "etcd").state = "failing";
      const { exitCode, output } = await project.up();
      expect(exitCode, output).to.be.greaterThan(0);
      expect(output).to.contain("etcd is not running on").and.to.contain("quorate init DIR --deployment");
      expect(practice.director.world.operations).to.deep.equal([]);
    });

    it("names the failing process, keeps all VMs while no shell can be opened, and checks the service once it runs", async () => {
      const answer = path.join(project.folder, "answer");
      fs.writeFileSync(answer, "pod/a Running\n");
      declare({ ...pks, acceptance: acceptance.map((check) => ({ ...check, command: `cat ${answer}` })) });
      const before = practice.director.deployment(pksDeploymentName).instances.map(({ vm }) => vm?.cid);
      const { exitCode, output: preview } = await project.preview("--expect-no-changes");
      expect(exitCode, preview).to.be.greaterThan(0);
      expectLines(
        preview,
        `${broken}: failing: fluentd unknown`,
        `restart fluentd on ${broken}`,
        /delete-vm/,
        /meltdown/,
      );
      expect(preview).to.match(/recreate.*delete-vm master_service-instance-/);
      const writes = practice.served.requests.filter(({ method, url }) => method !== "GET" && !url.endsWith("/ssh"));
      expect(writes).to.deep.equal([]);
      const shut = await project.up();
      expect(shut.exitCode, shut.output).to.be.greaterThan(0);
      expect(shut.output).to.contain(`could not restart fluentd on ${broken}, so the repair will not escalate: `);
      const { instances } = practice.director.deployment(pksDeploymentName);
      expect(instances.map(({ vm }) => vm?.cid)).to.deep.equal(before);
      const fluentd = instances
        .find(({ id }) => id === pksBrokenMaster.id)
        ?.vm?.processes.find(({ name }) => name === "fluentd");
      Object.assign(fluentd ?? expect.fail("no fluentd"), { state: "running", hasJobDirectory: true });
      const failed = await project.up();
      expect(failed.exitCode, failed.output).to.be.greaterThan(0);
      expect(practice.director.configs.latest({ type: "resurrection" })).to.deep.equal([]);
      expect(practice.director.isResurrectionOn).to.equal(true);
      expectLines(failed.output, /check service: .*\^service\/wordpress/);
      fs.appendFileSync(answer, "service/wordpress   LoadBalancer 10.100.200.121\n");
      await expectExit(project.up(), 0);
      await expectExit(project.preview("--expect-no-changes"), 0);
      expect(stateText() + preview + shut.output + failed.output).not.to.contain(secret);
    });

    it("recreates a master whose VM was deleted by hand, without logging in to any instance", async () => {
      const { director } = practice;
      const master = director.instance(pksDeploymentName, pksBrokenMaster.group, pksBrokenMaster.id);
      director.startDeleteVm(master.vm?.cid ?? "", { user: "operator", contextId: "" });
      director.clock.advance(60_000);
      expect(master.vm).to.equal(undefined);
      await expectExit(project.up(), 0);
      expect(new Set(master.vm?.processes.map(({ state }) => state))).to.deep.equal(new Set(["running"]));
    });

    it("reports all config errors at once", async () => {
      declare({ topology: "pks", nodes: { a: {} }, acceptance: [{ name: "A B", command: "" }], colour: "blue" });
      const { exitCode, output } = await project.preview();
      expect(exitCode).to.be.greaterThan(0);
      for (const part of ["quorate:acceptance.0.name", "quorate:acceptance.0.command", "colour"])
        expect(output).to.contain(part);
      declare({ topology: "pks", nodes: { a: {}, b: { instance: "x" } } });
      const again = (await project.preview()).output;
      expectLines(again, "quorate:nodes.a: ", /quorate:deployment: .*quorate:nodes\.b/);
    });
  });

  describe("cloud-foundry, after a zone outage", () => {
    const cf = {
      topology: "cloud-foundry",
      deployment: cfDeploymentName,
      foundation: { zones: ["az1", "az2", "az3"], release: "2.4", blobstore: { kind: "external" } },
    };

    beforeEach(() => begin("zone-outage", cf));

    it("turns the resurrector on, reboots 15 unresponsive VMs and recreates a missing one", async () => {
      practice.director.isResurrectionOn = false;
      const lost = practice.director
        .deployment(cfDeploymentName)
        .instances.find(({ zone, group }) => zone === "az2" && group === "router");
      if (lost?.vm === undefined) throw new Error("az2 has no router");
      lost.vm.existsInIaas = false;
      declare({ ...cf, massRecovery: "az2 of 3:41" });
      const preview = await expectExit(project.preview(), 0);
      expectLines(preview, /^1\. director: .*resurrector on/, "external-load-balancer: ", /meltdown.* \d+ of \d+ VMs/);
      expect(starts()).to.deep.equal([]);
      const up = await expectExit(project.up(), 0);
      expect(practice.director.isResurrectionOn).to.equal(true);
      expect(up).to.match(/resolving 1 problem \(1 by reboot\); expected to take about \d+ minutes/);
      expect(up.match(/^ +task \d+: Applying problem resolutions/gm)).to.have.length(16);
      expect(up.match(/: Reboot VM/g)).to.have.length(15);
      expect(up).to.match(/Recreate VM/);
      const poweredOff = practice.director
        .deployment(cfDeploymentName)
        .instances.filter(({ vm }) => vm?.isPoweredOn !== true);
      expect(poweredOff).to.deep.equal([]);
      expect(starts().filter(({ url }) => /\/(vms|logs)/.test(url))).to.deep.equal([]);
      practice.director.isResurrectionOn = false;
      const drift = await project.preview("--diff", "--expect-no-changes");
      expect(drift.exitCode).to.be.greaterThan(0);
      expect(drift.output).to.match(/enabled\s*: false => true/);
      expect(preview).to.contain("scan for unresponsive");
      expect(drift.output).not.to.contain("scan for unresponsive");
    });

    it("changes nothing when a mandatory rule is violated", async () => {
      declare({
        ...cf,
        foundation: { ...cf.foundation, mandatory: ["zone-spread"] },
        massRecovery: "az2 of 3:41",
        resurrection: false,
      });
      const { exitCode, output } = await project.up();
      expect(exitCode, output).to.be.greaterThan(0);
      expect(output).to.contain("zone-spread: Doppler Server");
      expect(starts()).to.deep.equal([]);
    });
  });
});
