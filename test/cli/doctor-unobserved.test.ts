// `quorate doctor --deployment` when the director refuses or fails a read: an all-clear needs evidence.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { cfDeployment, cfDeploymentName, pksDeploymentName } from "../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import { breakFluentd, practiceDirector, startMs } from "../bosh/simulated/practice-director";
import { DirectorOperator } from "./director-operator";

describe("quorate doctor with an incomplete view of a deployment", function () {
  this.timeout(120_000);
  let operator: DirectorOperator;
  let director: SimulatedDirector;

  const doctor = (deployment = cfDeploymentName, ...more: readonly string[]) =>
    operator.result("doctor", "--deployment", deployment, ...more);
  const failing = (pattern: RegExp, status: number, body = "") => ({
    faultFor: (_method: string, url: string) =>
      pattern.test(url) ? ({ kind: "status", status, body, isProcessed: false } as const) : undefined,
  });

  beforeEach(() => {
    operator = new DirectorOperator();
    director = practiceDirector({ deployments: [cfDeployment(startMs)], hasHostKeys: false });
  });
  afterEach(() => operator.close());

  it("counts the instances of a healthy Cloud Foundry", async () => {
    await operator.connect(director);
    expect(await doctor()).to.include({ verdict: "No fault on 43 instances.", exitCode: 0 });
  });

  it("judges every instance with bosh.read, and has one note on what it could not read", async () => {
    await operator.connect(director, ["bosh.read"]);
    const { verdict, exitCode, findings } = await doctor();
    expect(verdict).to.equal("No fault found on 43 instances; the notes list what the director did not show.");
    expect(exitCode).to.equal(0);
    expect(findings).to.have.lengthOf(1);
    expect(findings[0]?.cause).to.match(/could not read the problems.*could not read whether the resurrector is on/);
  });

  it("exits with 4 when a read that it needs is refused, and says so in the report too", async () => {
    const refusal = JSON.stringify({ code: 600000, description: "Require one of the scopes: bosh.admin" });
    await operator.connect(director, undefined, failing(/^\/tasks\?/, 401, refusal));
    const { verdict, exitCode, findings } = await doctor(cfDeploymentName, "--report", "night.html");
    expect(verdict).to.equal(`No instance was checked; not observed: the instances of ${cfDeploymentName}.`);
    expect(exitCode).to.equal(4);
    expect(findings.map(({ code }) => code)).to.deep.equal(["not-observed"]);
    const report = fs.readFileSync(path.join(operator.home, "night.html"), "utf8");
    expect(report).to.contain("No instance was checked").and.to.contain("Require one of the scopes");
  });

  it("exits with 5 when a read that it needs fails", async () => {
    await operator.connect(director, undefined, failing(/format=full/, 400));
    const { verdict, exitCode } = await doctor();
    expect(verdict).to.match(/^No instance was checked; not observed: /);
    expect(exitCode).to.equal(5);
  });

  it("exits with 5 when the director is too busy to ask the agents", async () => {
    const task = { state: "queued", description: "create deployment", deployment: "other", user: "admin" };
    const queued = JSON.stringify([1, 2, 3].map((id) => ({ ...task, id })));
    await operator.connect(director, undefined, failing(/^\/tasks\?.*state=queued/, 200, queued));
    const { verdict, exitCode, nodes, findings } = await doctor();
    expect(verdict).to.equal(`No instance was checked; not observed: the agents of ${cfDeploymentName}.`);
    expect(exitCode).to.equal(5);
    expect(nodes.filter(({ isUnobserved }) => isUnobserved)).to.have.lengthOf(43);
    expect(findings[0]?.cause).to.equal("the agents were not asked, because 3 tasks are waiting on the director");
  });

  it("lists stopped and ignored instances, and does not judge them", async () => {
    const [ignored, stopped] = director.deployment(cfDeploymentName).instances.filter(({ group }) => group === "uaa");
    Object.assign(ignored ?? {}, { isIgnored: true });
    Object.assign(stopped ?? {}, { state: "stopped" });
    await operator.connect(director);
    const { out, code } = await operator.run("doctor", "--deployment", cfDeploymentName);
    expect(out).to.contain(`   -  uaa/${ignored?.id}  ignored (bosh ignore)`);
    expect(out).to.contain(`   -  uaa/${stopped?.id}  stopped on purpose`);
    expect(out).to.contain("No fault on 41 instances; not checked: 1 stopped, 1 ignored.");
    expect(code).to.equal(0);
  });

  describe("of PKS masters with bosh.read", () => {
    beforeEach(() => {
      director = practiceDirector({ hasHostKeys: false });
    });

    it("shows the director's view, says that etcd was not observed, and leaves no shell user on record", async () => {
      await operator.connect(director, ["bosh.read"]);
      const { out, code } = await operator.run("doctor", "--deployment", pksDeploymentName);
      expect(out).to.match(/\? {2}master-0 +running according to its agent; etcd not observed/);
      expect(out).to.contain("No fault found on 4 instances; not observed: etcd on master-0, master-1, master-2");
      expect(out).not.to.match(/credentials|cannot be reached/);
      expect(code).to.equal(5);
      const folder = path.join(operator.home, "xdg/quorate/bosh-shells");
      expect(fs.existsSync(folder) ? fs.readdirSync(folder) : []).to.deep.equal([]);
    });

    it("reports the fault that the director sees on a master", async () => {
      breakFluentd(director);
      await operator.connect(director, ["bosh.read"]);
      const { exitCode, nodes } = await doctor(pksDeploymentName);
      expect(nodes.filter(({ health }) => health === "partial").map(({ detail }) => detail)).to.deep.equal([
        "failing: fluentd unknown",
      ]);
      expect(exitCode).to.equal(2);
    });
  });
});
