// The state differs from the declaration, because a refresh or an interrupted up has recorded a node's faults.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import type { Fault } from "../../../src/simulator";
import { expectLines } from "../../cli/expect-lines";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";

const setCommand = (value: string): Fault => ({
  kind: "manifest-set",
  node: "cp-0",
  fileName: "kube-scheduler.yaml",
  path: ["spec", "containers", 0, "command", 0],
  value,
});

describe("a preview after a refresh that recorded a fault", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;

  beforeEach(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
    expect((await site.project.up()).exitCode).to.equal(0);
    await site.inject(setCommand("kube-schedulerrrr"));
    expect((await site.project.run("refresh", "--stack", "prod", "--yes")).exitCode).to.equal(2);
  });
  afterEach(() => site?.project.remove());

  it("finds no drift after the node was fixed by hand", async () => {
    await site.inject(setCommand("kube-scheduler"));
    const { exitCode, output } = await site.project.preview("--expect-no-changes");
    expect(exitCode, output).to.equal(0);
    expect(output).not.to.contain("kube-schedulerrrr");
    expectLines(output, "3 nodes");
    const up = await site.project.up();
    expect(up.exitCode, up.output).to.equal(0);
  });

  it("shows the drift while it exists, and up repairs it", async () => {
    const { exitCode, output } = await site.project.preview();
    expect(exitCode, output).to.equal(0);
    expect(output).to.contain(`"kube-schedulerrrr" => "kube-scheduler"`);
    expectLines((await site.project.up()).output, /3 nodes.*cp-0/);
  });

  it("gives no all-clear in a second refresh, or when the program fails", async () => {
    const again = await site.project.run("refresh", "--stack", "prod", "--yes", "--skip-preview");
    expect(again.exitCode, again.output).to.equal(2);
    expectLines(again.output, "of 3 nodes");
    await site.project.succeed("config", "set", "quorate:toplogy", "x", "--stack", "prod");
    const failed = await site.project.preview();
    expect(failed.output).not.to.match(/all 3 nodes/i);
    expectLines(failed.output, /of 3 nodes.*cp-0/);
    await site.inject(setCommand("kube-scheduler"));
    expect((await site.project.run("refresh", "--stack", "prod", "--yes", "--skip-preview")).exitCode).to.equal(0);
    expectLines((await site.project.preview()).output, /^The run failed: [^;]*\.$/);
  });

  it("does not offer a repair during destroy", async () => {
    for (const [isPreview, words] of [
      [true, ["--preview-only"]],
      [false, ["--yes", "--skip-preview"]],
    ] as const) {
      const { exitCode, output } = await site.project.run("destroy", "--stack", "prod", ...words);
      expect(exitCode, output).to.equal(0);
      expectLines(output.trimEnd().split("\n").at(-1) ?? "", "1 resource");
      expect(output).not.to.contain("would take");
      expect(output.includes("nodes, BOSH deployments and backups are not changed")).to.equal(!isPreview);
    }
    expect(await site.project.succeed("history", "--stack", "prod")).to.contain("Removed 1 resource from the state");
  });

  it("finds no drift after the declaration was changed to match the nodes", async () => {
    await site.inject(setCommand("kube-scheduler"));
    expect((await site.project.up()).exitCode).to.equal(0);
    const file = path.join(site.project.folder, "stacks/demo/manifests/kube-scheduler.yaml");
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace("--bind-address=127.0.0.1", "--v=2"));
    for (const node of ["cp-0", "cp-1", "cp-2"])
      await site.inject({ ...setCommand("--v=2"), node, path: ["spec", "containers", 0, "command", 3] } as Fault);
    const { exitCode, output } = await site.project.preview("--expect-no-changes");
    expect(exitCode, output).to.equal(0);
    expectLines(output, "3 nodes");
  });
});
