// Runs the kubeadm stack in a simulated world under the real Pulumi CLI and the embedded engine. Each continues from the other's state.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import type { Fault } from "../../../src/simulator";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import type { Project } from "../lab/project";
import { waitUntil } from "../lab/wait-until";
import { needPulumi } from "./pulumi-cli";

const misspelled: Fault = {
  kind: "manifest-set",
  node: "cp-1",
  fileName: "kube-scheduler.yaml",
  path: ["spec", "containers", 0, "command", 0],
  value: "kube-schedulerrrr",
};
const drift = /"kube-schedulerrrr"\s+=>\s+"kube-scheduler"/;

/** Returns the PIDs of the plugin processes that run from a project's directory. */
function pluginsOf(folder: string): readonly string[] {
  return fs
    .readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => {
      try {
        return fs.readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(path.join(folder, "dist/provider"));
      } catch {
        return false; // The process has exited.
      }
    });
}

describe("the kubeadm stack under the Pulumi CLI and the embedded engine", function () {
  this.timeout(600_000);
  let project: Project;

  let inject: SimulatedControlPlane["inject"];
  const pulumi = (...args: readonly string[]) => project.startPulumi(args).ended;

  before(async function () {
    needPulumi(this);
    ({ project, inject } = createSimulatedControlPlane("both"));
  });
  after(() => project?.remove());

  it("shows the drift and the plan in the CLI's first preview", async () => {
    await inject(misspelled);
    expect((await pulumi("stack", "init", "both")).exitCode).to.equal(0);
    const { exitCode, output } = await pulumi("preview", "--diff");
    expect(exitCode, output).to.equal(0);
    expect(output).to.contain(
      'cp-1: kube-scheduler: spec.containers[0].command[0]: "kube-schedulerrrr" => "kube-scheduler"',
    );
    expect(output).to.contain("1. cp-1: write /etc/kubernetes/manifests/kube-scheduler.yaml (the old file is archived");
  });

  it("shows no changes in the embedded engine after the CLI created it", async () => {
    const up = await pulumi("up", "--yes", "--skip-preview");
    expect(up.exitCode, up.output).to.equal(0);
    const preview = await project.preview("--expect-no-changes");
    expect(preview.exitCode, preview.output).to.equal(0);
  });

  it("shows nested drift in the CLI, which the embedded engine repairs from the CLI's state", async () => {
    await inject(misspelled);
    const shown = await pulumi("preview", "--diff");
    expect(shown.output).to.match(drift);
    const refused = await pulumi("preview", "--expect-no-changes");
    expect(refused.exitCode, refused.output).to.be.greaterThan(0);
    const up = await project.up();
    expect(up.exitCode, up.output).to.equal(0);
    const preview = await pulumi("preview", "--expect-no-changes");
    expect(preview.exitCode, preview.output).to.equal(0);
  });

  it("repairs the reachable nodes with the CLI, and a powered-off node later with the embedded engine", async () => {
    await inject(misspelled, { ...misspelled, node: "cp-2" }, { kind: "power-lost", node: "cp-2" });
    const shown = await pulumi("preview");
    expect(shown.output).to.contain("node cp-2 is unreachable");
    const up = await pulumi("up", "--yes", "--skip-preview");
    expect(up.exitCode, up.output).to.be.greaterThan(0);
    expect(up.output).to.contain("node cp-2 is unreachable");
    await inject({ kind: "power-back", node: "cp-2" });
    const preview = await project.preview();
    expect(preview.output).to.match(drift).and.not.to.contain("cp-1: kube-scheduler");
    expect((await project.up()).exitCode).to.equal(0);
    expect((await pulumi("preview", "--expect-no-changes")).exitCode).to.equal(0);
  });

  it("continues after the CLI was killed during an up, once `pulumi cancel` has released the lock", async () => {
    await inject(misspelled);
    const killed = project.startPulumi(["up", "--yes", "--skip-preview"]);
    await waitUntil("the up to start", async () => /updating/.test(killed.output()));
    killed.child.kill("SIGKILL");
    await killed.ended;
    await waitUntil("the plugin to exit", async () => pluginsOf(project.folder).length === 0);
    const refused = await pulumi("up", "--yes", "--skip-preview");
    expect(refused.output).to.contain("pulumi cancel");
    expect((await pulumi("cancel", "--yes")).exitCode).to.equal(0);
    const next = await pulumi("up", "--yes", "--skip-preview");
    expect(next.exitCode, next.output).to.equal(0);
    const preview = await project.preview("--expect-no-changes");
    expect(preview.exitCode, preview.output).to.equal(0);
  });

  it("writes a state that each engine refreshes and the CLI destroys", async () => {
    expect((await project.run("refresh", "--stack", "both", "--yes")).exitCode).to.equal(0);
    expect((await pulumi("refresh", "--yes")).exitCode).to.equal(0);
    const destroyed = await pulumi("destroy", "--yes");
    expect(destroyed.exitCode, destroyed.output).to.equal(0);
  });
});
