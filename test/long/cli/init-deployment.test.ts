// Runs `quorate init --deployment` through `quorate up` against a simulated director, with each kind of client. Masters with real shells are
// in test/real/lab/pks-pages.test.ts.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { pauseConfigName, renderPause } from "../../../src/bosh/resurrection";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { cfDeployment, cfDeploymentName, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import type { SimulatedInstance } from "../../../src/bosh/simulated/world";
import { breakFluentd, practiceDirector, startMs } from "../../bosh/simulated/practice-director";
import { DirectorOperator } from "../../cli/director-operator";
import { expectLines } from "../../cli/expect-lines";

describe("a stack that init writes for a BOSH deployment", function () {
  this.timeout(300_000);
  let operator: DirectorOperator;
  let director: SimulatedDirector;

  const succeed = async (...words: readonly string[]) => {
    const { code, out, err } = await operator.run(...words);
    expect(code, out + err).to.equal(0);
    return out;
  };
  const init = (deployment: string, ...more: readonly string[]) =>
    succeed("init", "site", "--deployment", deployment, ...more);
  const set = (key: string, value: string) => succeed("config", "set", "-s", "prod", `quorate:${key}`, value);
  const createStack = async () => {
    await succeed("stack", "init", "prod");
    await set("monitorIntervalSeconds", "1");
  };
  const up = () => operator.result("up", "-s", "prod", "--yes");
  const routers = (): readonly SimulatedInstance[] =>
    director.deployment(cfDeploymentName).instances.filter(({ group }) => group === "router");
  const powerOff = (instance: SimulatedInstance | undefined) =>
    Object.assign(instance?.vm ?? expect.fail("no VM"), { isPoweredOn: false });
  const cloudFoundry = (options = {}) =>
    practiceDirector({ deployments: [{ ...cfDeployment(startMs), teams: ["cf"] }], hasHostKeys: false, ...options });

  // The project that init writes uses dist/, which the command builds if it is out of date.
  before(() => void execFileSync(process.execPath, [path.resolve(__dirname, "../../../bin/quorate.js"), "--version"]));
  beforeEach(() => {
    operator = new DirectorOperator();
  });
  afterEach(() => operator.close());

  describe("Cloud Foundry", () => {
    beforeEach(() => {
      director = cloudFoundry();
    });

    it("keeps the resurrector off, and counts as repaired only the VMs that a mass recovery rebooted", async () => {
      director.isResurrectionOn = false;
      await operator.connect(director);
      expectLines(await init(cfDeploymentName), "resurrection: off");
      expect(operator.config()).to.deep.equal({
        "quorate:topology": "cloud-foundry",
        "quorate:deployment": cfDeploymentName,
        "quorate:quorumGroups": ["mysql"],
        "quorate:foundation": {
          discover: true,
          zones: ["az1", "az2", "az3"],
          blobstore: { kind: "internal" },
          hasExternalDatabase: false,
        },
        "quorate:resurrection": { enabled: false },
      });
      await createStack();
      await set("massRecovery", "az2 of 3:41");
      const silent = routers().slice(0, 2);
      silent.forEach(powerOff);
      const preview = await operator.result("preview", "-s", "prod");
      expect(preview.plan).to.have.length(1);
      expectLines(preview.verdict, "43 instances");
      const names = silent.map(({ id }) => `router/${id}`).sort();
      const { verdict, exitCode } = await up();
      expect(exitCode).to.equal(0);
      expectLines(verdict, names.join(", "));
      expect(director.isResurrectionOn).to.equal(false);
    });

    it("shows director-wide changes as steps with their commands, and counts them", async () => {
      await operator.connect(director);
      await init(cfDeploymentName);
      await createStack();
      await set("resurrection", JSON.stringify({ enabled: true, configs: { all: { rules: [{ enabled: true }] } } }));
      director.isResurrectionOn = false;
      const pause = pauseConfigName(cfDeploymentName);
      await accessDirectly(director).writeConfig(pause, renderPause(cfDeploymentName, undefined), "0");
      const commands = [
        `bosh -n delete-config --type=resurrection --name=${pause}`,
        "bosh -n update-resurrection on",
        `printf %s '{"rules":[{"enabled":true}]}' | bosh -n update-config --type=resurrection --name=all /dev/stdin`,
      ];
      const runbook = await operator.result("runbook", "-s", "prod");
      expect(runbook.plan.map(({ where, command }) => [where, command])).to.deep.equal(
        commands.map((command) => ["director", command]),
      );
      const [preview = "", done = ""] = (await succeed("up", "-s", "prod", "--yes", "--details")).split(
        "Updating (prod)",
      );
      expectLines(preview, "3 director-wide changes");
      expectLines(done, "3 director-wide changes");
      const history = await succeed("history", "-s", "prod");
      expect(history).to.contain("3 director-wide changes made");
      const shown = await succeed("show", /\d{8}T\d{6}Z/.exec(history)?.[0] ?? "", "-s", "prod");
      for (const text of [String(runbook.details?.text), preview, done, shown])
        for (const command of commands) expect(text).to.contain(command);
      expect(director.isResurrectionOn).to.equal(true);
    });

    it("lets a team admin repair its deployment, also with rules about the switch that it cannot read", async () => {
      await operator.connect(director, ["bosh.teams.cf.admin"]);
      expectLines(await init(cfDeploymentName), "resurrection: ");
      expect(operator.config()["quorate:resurrection"]).to.equal(false);
      await createStack();
      await set("resurrection", JSON.stringify({ enabled: false }));
      await set("foundation", JSON.stringify({ zones: ["az1", "az2", "az3"] }));
      const [router] = routers();
      powerOff(router);
      const { verdict, exitCode } = await up();
      expect(exitCode, "the switch is not verified").to.equal(5);
      expectLines(verdict, `router/${router?.id}`);
      expect(director.isResurrectionOn).to.equal(true);
    });

    it("refuses resurrection that another config disables, keeps that config, and still repairs the VMs", async () => {
      await operator.connect(director);
      await init(cfDeploymentName);
      await createStack();
      await succeed("up", "-s", "prod", "--yes", "--skip-preview");
      const rules = [{ enabled: false, include: { deployments: [cfDeploymentName] } }];
      await accessDirectly(director).writeConfig("maintenance", JSON.stringify({ rules }), "0");
      const preview = await operator.run("preview", "-s", "prod", "--expect-no-changes");
      expect(preview.code, preview.out).to.equal(3);
      expectLines(preview.out, "'maintenance'", "resurrection-overridden", "quorate:resurrection.configs");
      const [router] = routers();
      powerOff(router);
      const { exitCode, blockers } = await up();
      expect([exitCode, blockers.map(({ reason }) => reason)]).to.deep.equal([3, ["resurrection-overridden"]]);
      expect(router?.vm?.isPoweredOn).to.equal(true);
      expect(director.configs.latest({ type: "resurrection" }).map(({ name }) => name)).to.deep.equal(["maintenance"]);
      await set("resurrection", JSON.stringify({ configs: { maintenance: { rules } } }));
      expect((await up()).exitCode).to.equal(0);
    });

    it("changes nothing if two resources of a program need different values of the switch", async () => {
      await operator.connect(director);
      await init(cfDeploymentName);
      await createStack();
      const program = [
        'import { BoshResurrection } from "quorate";',
        `new BoshResurrection("first", { deployments: ["${cfDeploymentName}"] });`,
        'new BoshResurrection("second", { enabled: false, deployments: ["other"] });',
      ];
      fs.writeFileSync(path.join(operator.site, "stacks/index.ts"), program.join("\n"));
      const { code, out, err } = await operator.run("up", "-s", "prod", "--yes");
      expect(code, out + err).to.equal(1);
      expectLines(out + err, /'first' and 'second'/);
      expect(director.isResurrectionOn).to.equal(true);
    });

    it("leaves resurrection unmanaged if a config already disables it", async () => {
      await accessDirectly(director).writeConfig("maintenance", "rules: [{enabled: false}]", "0");
      await operator.connect(director);
      expectLines(await init(cfDeploymentName), /resurrection: .*'maintenance'/);
      expect(operator.config()["quorate:resurrection"]).to.equal(false);
    });

    it("declares nothing about the switch of a director that does not show it", async () => {
      await operator.connect(cloudFoundry({ version: "268.2.0 (00000000)" }));
      await init(cfDeploymentName);
      expect(operator.config()["quorate:resurrection"]).to.equal(false);
    });

    it("can be watched with bosh.read, and gives no all-clear once a read fails", async () => {
      await operator.connect(director, ["bosh.read"]);
      await init(cfDeploymentName);
      await createStack();
      const { verdict, exitCode, steps } = await up();
      expect([exitCode, steps]).to.deep.equal([0, []]);
      expectLines(verdict, "43 instances");
      expect(await succeed("watch", "-s", "prod", "--once")).to.contain("All 43 instances are in sync");
      const faultFor = (_method: string, url: string) =>
        url.includes("format=full")
          ? ({ kind: "status", status: 400, body: "", isProcessed: false } as const)
          : undefined;
      await operator.connect(director, ["bosh.read"], { faultFor });
      fs.writeFileSync(path.join(operator.site, "stacks/fleet.yaml"), "clusters:\n  prod:\n");
      for (const words of [
        ["watch", "-s", "prod", "--once"],
        ["fleet", "doctor"],
      ]) {
        const { code, out } = await operator.run(...words);
        expect(out).to.contain(`cannot list the instances of ${cfDeploymentName} with their processes`);
        expect(code).to.equal(1);
      }
    });
  });

  describe("PKS", () => {
    beforeEach(() => {
      director = practiceDirector({ hasHostKeys: false });
    });

    it("needs --no-etcd with bosh.read, and loads with the null that earlier versions wrote", async () => {
      await operator.connect(director, ["bosh.read"]);
      const refused = await operator.run("init", "site", "--deployment", pksDeploymentName);
      expectLines(refused.err, /^error: /, "--no-etcd");
      expect(fs.existsSync(operator.site)).to.equal(false);
      await init(pksDeploymentName, "--no-etcd");
      expect(operator.config()["quorate:masters"]).to.equal("master");
      await succeed("stack", "init", "prod");
      const written = fs.readFileSync(operator.stackFile, "utf8");
      // The Pulumi CLI passes a null on as an empty string.
      for (const empty of ["null", '""']) {
        fs.writeFileSync(operator.stackFile, written.replace("masters: master", `masters: ${empty}`));
        const { verdict, exitCode, steps } = await up();
        expect([exitCode, steps]).to.deep.equal([0, []]);
        expectLines(verdict, "4 instances");
      }
    });

    it("shows a bosh.read client the director's view of declared masters, and that etcd was not observed", async () => {
      await operator.connect(director, ["bosh.read"]);
      await init(pksDeploymentName, "--no-etcd");
      await createStack();
      const masters = director.deployment(pksDeploymentName).instances.filter(({ group }) => group === "master");
      const byNode = (value: (id: string, index: number) => object) =>
        Object.fromEntries(masters.map(({ id }, index) => [`master-${index}`, value(id, index)]));
      const members = byNode((name, index) => {
        const host = `https://master-${index}.etcd.cfcr.internal`;
        return { name, peerUrl: `${host}:2380`, clientUrl: `${host}:2379` };
      });
      await set("nodes", JSON.stringify(byNode((instance) => ({ instance }))));
      await set("etcd", JSON.stringify({ runner: { kind: "monit" }, members }));
      const healthy = await operator.result("preview", "-s", "prod");
      expectLines(healthy.verdict, "master-0, master-1, master-2");
      expect(healthy.blockers.map(({ reason }) => reason)).to.deep.equal(["shell-not-permitted"]);
      expect(healthy.exitCode).to.equal(5);
      breakFluentd(director);
      const { out, code } = await operator.run("watch", "-s", "prod", "--once");
      expect(out).to.contain("drifted (master-2); master-0, master-1 were not observed");
      expect(code).to.equal(2);
    });
  });
});
