// A state that holds something else than the declaration: a refresh, or an up that was cut off, has recorded the faults of a node.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import type { Fault } from "../../src/simulator";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "./simulated-control-plane";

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
    await site.project.succeed("stack", "init", "prod");
    expect((await site.project.up()).exitCode).to.equal(0);
    await site.inject(setCommand("kube-schedulerrrr"));
    expect((await site.project.run("refresh", "--stack", "prod", "--yes")).exitCode).to.equal(2);
  });
  afterEach(() => site?.project.remove());

  it("finds nothing amiss once somebody has mended the node by hand", async () => {
    await site.inject(setCommand("kube-scheduler"));
    const { exitCode, output } = await site.project.preview("--expect-no-changes");
    expect(exitCode, output).to.equal(0);
    expect(output).to.contain("All 3 nodes are as declared").and.not.to.contain("kube-schedulerrrr");
    const up = await site.project.up();
    expect(up.exitCode, up.output).to.equal(0);
  });

  it("finds what is amiss as long as it is, and up mends it", async () => {
    const { exitCode, output } = await site.project.preview();
    expect(exitCode, output).to.equal(0);
    expect(output).to.contain(`"kube-schedulerrrr" => "kube-scheduler"`);
    expect((await site.project.up()).output).to.contain("All 3 nodes are as declared; cp-0 repaired.");
  });

  it("is no all-clear for a second refresh, nor where the program fails", async () => {
    const again = await site.project.run("refresh", "--stack", "prod", "--yes", "--skip-preview");
    expect([again.exitCode, again.output.includes("2 of 3 nodes are as declared")], again.output).to.deep.equal([
      2,
      true,
    ]);
    await site.project.succeed("config", "set", "quorate:toplogy", "x", "--stack", "prod");
    const failed = await site.project.preview();
    expect(failed.output).to.contain("It failed: ").and.contain("cp-0 is not").and.not.contain("all 3 nodes");
    await site.inject(setCommand("kube-scheduler"));
    expect((await site.project.run("refresh", "--stack", "prod", "--yes", "--skip-preview")).exitCode).to.equal(0);
    expect((await site.project.preview()).output).to.match(/\nIt failed: [^;]*\.\n/);
  });

  it("does not say that it would repair what destroy forgets", async () => {
    for (const [word, words] of [
      ["would be", ["--preview-only"]],
      ["is", ["--yes", "--skip-preview"]],
    ] as const) {
      const { exitCode, output } = await site.project.run("destroy", "--stack", "prod", ...words);
      expect(exitCode, output).to.equal(0);
      expect(output).to.match(
        new RegExp(`\nWhat is recorded of 1 resource ${word} forgotten; the nodes stay as they are.\n$`),
      );
      expect(output).not.to.contain("up would take");
      expect(output.includes("nodes, BOSH deployments and backups are not touched")).to.equal(word === "is");
    }
    expect(await site.project.succeed("history", "--stack", "prod")).to.contain("is forgotten; the nodes stay");
  });

  it("finds nothing amiss where the declaration has come to say what the node has", async () => {
    await site.inject(setCommand("kube-scheduler"));
    expect((await site.project.up()).exitCode).to.equal(0);
    const file = path.join(site.project.folder, "stacks/demo/manifests/kube-scheduler.yaml");
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace("--bind-address=127.0.0.1", "--v=2"));
    for (const node of ["cp-0", "cp-1", "cp-2"])
      await site.inject({ ...setCommand("--v=2"), node, path: ["spec", "containers", 0, "command", 3] } as Fault);
    const { exitCode, output } = await site.project.preview("--expect-no-changes");
    expect([exitCode, output.includes("All 3 nodes are as declared")], output).to.deep.equal([0, true]);
  });
});
