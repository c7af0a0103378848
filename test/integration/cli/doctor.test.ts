// Runs `quorate doctor` on the simulated nodes of a stack. Causes are tested in test/causes and on real nodes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { expectLines } from "../../cli/expect-lines";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { expectWording } from "../../wording";

describe("quorate doctor on a stack", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;

  before(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
  });
  after(() => site?.project.remove());

  const doctor = (...words: readonly string[]) => site.project.run("doctor", ...words);

  it("checks the declared nodes before the first up", async () => {
    const { exitCode, output } = await doctor("--stack", "prod");
    expect(exitCode, output).to.equal(0);
    expectLines(output, "3 nodes");
  });

  it("checks the nodes of the named or selected stack", async () => {
    expect((await site.project.up()).exitCode).to.equal(0);
    for (const words of [["--stack", "prod"], []]) {
      const { exitCode, output } = await doctor(...words);
      expect(exitCode, output).to.equal(0);
      expectLines(output, "3 nodes");
    }
    await site.inject({ kind: "service-stopped", node: "cp-1", service: "kubelet" });
    const { exitCode, output } = await doctor();
    expect(exitCode, output).to.equal(2);
    expect(output).to.match(/cp-1.*kubelet/);
  });

  it("names the cause of a simulated fault", async () => {
    await site.inject({ kind: "member-fault", node: "cp-2", fault: { kind: "disk-full", node: "cp-2" } });
    const { exitCode, output } = await doctor("--json");
    const { findings } = JSON.parse(output) as { findings: readonly { where: string; code?: string }[] };
    expect(exitCode, output).to.equal(2);
    expect(findings.map(({ where, code }) => `${where} ${code}`)).to.include("cp-2 disk-full");
  });

  it("writes a report and a bundle", async () => {
    const { output } = await doctor("--report", "night.html", "--bundle", "night.tgz", "--anonymous");
    expectLines(output, "night.tgz");
    const page = fs.readFileSync(path.join(site.project.folder, "night.html"), "utf8");
    expect(page).to.contain("Node health check").and.contain("cp-1: ").and.contain("Do this first");
    expect(fs.existsSync(path.join(site.project.folder, "night.tgz"))).to.equal(true);
  });

  it("refuses nodes from more than one source", async () => {
    const { exitCode, output } = await doctor("--stack", "prod", "--node", "cp-0=cp-0");
    expect(exitCode, output).to.equal(1);
    expectWording(output);
  });

  it("suggests --node when the cluster of --kubeconfig cannot be queried", async () => {
    const { exitCode, output } = await doctor("--kubeconfig", path.join(site.project.folder, "none"));
    expect(exitCode, output).to.equal(1);
    // The reason depends on whether kubectl is installed.
    expect(output).to.contain("could not list the control-plane nodes").and.contain("--node <name>=<host>");
  });
});
