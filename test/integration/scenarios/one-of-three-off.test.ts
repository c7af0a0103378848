// One of three simulated nodes is powered off while the others are broken. Runs end to end through the command line.

import { expect } from "chai";
import { openWorldFile } from "../../../src/simulator";
import type { Project } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { misspeltScheduler } from "../../simulator/worlds";

describe("manifest drift: one node off (3 nodes)", function () {
  this.timeout(180_000);
  let project: Project;

  let world: string;
  let inject: SimulatedControlPlane["inject"];
  const drift = (node: string) =>
    new RegExp(
      `${node}[^\\n]*: kube-scheduler: spec\\.containers\\[0\\]\\.command\\[0\\]: "kube-schedulerrrr" => "kube-scheduler"`,
    );

  before(async () => {
    ({ project, world, inject } = createSimulatedControlPlane("three"));
    await project.initStack("three");
    const up = await project.up();
    expect(up.exitCode, up.output).to.equal(0);
    await inject(misspeltScheduler("cp-0"), misspeltScheduler("cp-1"), misspeltScheduler("cp-2"), {
      kind: "power-lost",
      node: "cp-2",
    });
  });
  after(() => project?.remove());

  it("shows the drift of two nodes, reports the third as unreachable, and exits with 4", async () => {
    const { exitCode, output } = await project.preview("--expect-no-changes");
    expect(exitCode, output).to.equal(4);
    expect(output).to.match(drift("cp-0")).and.match(drift("cp-1"));
    expect(output).not.to.match(drift("cp-2"));
    expect(output).to.match(/Unreachable:\n.*node cp-2 is unreachable/);
  });

  it("repairs two nodes, names the third, and exits non-zero", async () => {
    const { exitCode, output } = await project.up();
    expect(exitCode, output).to.be.greaterThan(0);
    expect(output).to.contain("node cp-2 is unreachable");
    const { nodes } = openWorldFile(world).read();
    for (const name of ["cp-0", "cp-1"])
      expect(JSON.stringify(nodes[name]?.manifests)).not.to.contain("kube-schedulerrrr");
    expect(JSON.stringify(nodes["cp-2"]?.manifests)).to.contain("kube-schedulerrrr");
  });

  it("plans and repairs only the third node when it is back", async () => {
    await inject({ kind: "power-back", node: "cp-2" });
    const preview = await project.preview();
    expect(preview.output).to.match(drift("cp-2"));
    expect(preview.output).not.to.match(drift("cp-0"));
    expect(preview.output).not.to.match(drift("cp-1"));
    const up = await project.up();
    expect(up.exitCode, up.output).to.equal(0);
    const again = await project.preview("--expect-no-changes");
    expect(again.exitCode, again.output).to.equal(0);
  });
});
