// `quorate doctor --deployment` when the director refuses or fails a read: an all-clear needs evidence.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { cfDeployment, cfDeploymentName, pksDeploymentName } from "../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import { breakFluentd, practiceDirector, startMs } from "../bosh/simulated/practice-director";
import { expectWording } from "../wording";
import { DirectorOperator } from "./director-operator";
import { expectLines } from "./expect-lines";

describe("quorate doctor with an incomplete view of a deployment", function () {
  this.timeout(120_000);
  let operator: DirectorOperator;
  let director: SimulatedDirector;

  const doctor = (deployment = cfDeploymentName, ...more: readonly string[]) =>
    operator.result("doctor", "--deployment", deployment, ...more);
  const isAboutHealth = ({ kind = "" }) => !/^(rule-|foundation-layout)/.test(kind);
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
    const { verdict, exitCode, findings } = await doctor();
    expect([exitCode, findings.filter(isAboutHealth)]).to.deep.equal([0, []]);
    expectLines(verdict, "43 instances");
  });

  it("checks every instance with bosh.read, and has one note on what it could not read", async () => {
    await operator.connect(director, ["bosh.read"]);
    const { verdict, exitCode, findings } = await doctor();
    expectLines(verdict, "43 instances");
    expect(exitCode).to.equal(0);
    expect(findings.filter(isAboutHealth).map(({ kind }) => kind)).to.deep.equal(["director-partly-read"]);
    expectWording(findings[0]?.cause);
  });

  it("exits with 4 when a read that it needs is refused, and says so in the report too", async () => {
    const refusal = JSON.stringify({ code: 600000, description: "Require one of the scopes: bosh.admin" });
    await operator.connect(director, undefined, failing(/^\/tasks\?/, 401, refusal));
    const { verdict, exitCode, findings } = await doctor(cfDeploymentName, "--report", "night.html");
    expectLines(verdict, cfDeploymentName);
    expect(exitCode).to.equal(4);
    expect(findings.map(({ code }) => code)).to.deep.equal(["not-observed"]);
    const report = fs.readFileSync(path.join(operator.home, "night.html"), "utf8");
    expect(report).to.contain(verdict).and.to.contain("Require one of the scopes");
  });

  it("exits with 5 when a read that it needs fails", async () => {
    await operator.connect(director, undefined, failing(/format=full/, 400));
    const { verdict, exitCode } = await doctor();
    expectLines(verdict, cfDeploymentName);
    expect(exitCode).to.equal(5);
  });

  it("exits with 5 when the director is too busy to query the agents", async () => {
    const task = { state: "queued", description: "create deployment", deployment: "other", user: "admin" };
    const queued = JSON.stringify([1, 2, 3].map((id) => ({ ...task, id })));
    await operator.connect(director, undefined, failing(/^\/tasks\?.*state=queued/, 200, queued));
    const { verdict, exitCode, nodes, findings } = await doctor();
    expectLines(verdict, cfDeploymentName);
    expect(exitCode).to.equal(5);
    expect(nodes.filter(({ isUnobserved }) => isUnobserved)).to.have.lengthOf(43);
    expect(findings[0]?.kind).to.equal("agents-not-asked");
    expectWording(findings[0]?.cause);
  });

  it("lists stopped and ignored instances, and does not check them", async () => {
    const [ignored, stopped] = director.deployment(cfDeploymentName).instances.filter(({ group }) => group === "uaa");
    Object.assign(ignored ?? {}, { isIgnored: true });
    Object.assign(stopped ?? {}, { state: "stopped" });
    await operator.connect(director);
    const { out, code } = await operator.run("doctor", "--deployment", cfDeploymentName);
    expectLines(out, `-  uaa/${ignored?.id}  ignored`, `-  uaa/${stopped?.id}  stopped`, "41 instances");
    expect(code).to.equal(0);
  });

  describe("of PKS masters with bosh.read", () => {
    beforeEach(() => {
      director = practiceDirector({ hasHostKeys: false });
    });

    it("shows the director's view, says that etcd was not observed, and leaves no shell user on record", async () => {
      await operator.connect(director, ["bosh.read"]);
      const { out, code } = await operator.run("doctor", "--deployment", pksDeploymentName);
      expectLines(out, /\? {2}master-0 /, /4 instances.*master-0, master-1, master-2/);
      expect(out).not.to.match(/credentials|unreachable|could not reach|cannot be reached/);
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
