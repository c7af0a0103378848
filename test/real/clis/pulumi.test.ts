// Runs a stack alternately with the real Pulumi CLI and the embedded engine.

import { spawnSync } from "node:child_process";
import { expect } from "chai";
import { quorate } from "../../conformance/in-process";
import { readStep } from "../../conformance/recording";
import { prepare } from "../../conformance/scenarios";
import { Workspace } from "../../conformance/workspace";
import { needPulumi } from "./pulumi-cli";

describe("the Pulumi CLI and the embedded engine", function () {
  this.timeout(300_000);

  it("continue from each other's state", async function () {
    needPulumi(this);
    const workspace = new Workspace("basic", "recorded");
    try {
      const step = readStep("basic", "03-up-first");
      prepare(workspace, "basic", step);
      workspace.write("state/.pulumi/stacks/demo/prod.json", step.before);
      const pulumi = (...args: readonly string[]) =>
        spawnSync("pulumi", [...args, "--stack", "prod", "--non-interactive"], {
          cwd: workspace.project,
          env: { ...workspace.env, PULUMI_SKIP_UPDATE_CHECK: "true" },
          encoding: "utf8",
        });
      const first = pulumi("up", "--yes", "--skip-preview");
      expect(first.status, first.stdout + first.stderr).to.equal(0);
      expect(await quorate(workspace, ["preview", "--stack", "prod", "--expect-no-changes"])).to.include("exit code 0");
      expect(await quorate(workspace, ["up", "--stack", "prod", "--yes", "--skip-preview"])).to.include("exit code 0");
      const second = pulumi("preview", "--expect-no-changes");
      expect(second.status, second.stdout + second.stderr).to.equal(0);
    } finally {
      workspace.remove();
    }
  });
});
