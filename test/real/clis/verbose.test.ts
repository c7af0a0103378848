// The verbose log and the note of destroy under the real Pulumi CLI.

import { spawnSync } from "node:child_process";
import { expect } from "chai";
import { createSimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { expectExit } from "../lab/project";

describe("QUORATE_VERBOSE under the Pulumi CLI", function () {
  this.timeout(600_000);

  it("shows the provider's log among the diagnostics; destroy says that nodes are not touched", async function () {
    if (spawnSync("pulumi", ["version"]).status !== 0) {
      console.log("    skipped: no pulumi on PATH");
      this.skip();
    }
    const { project } = createSimulatedControlPlane("verbose");
    const pulumi = async (...words: readonly string[]) => expectExit(await project.startPulumi(words).ended, 0);
    try {
      await project.succeed("stack", "init", "verbose");
      Object.assign(project.environment, { QUORATE_VERBOSE: "1" });
      expect(await pulumi("up", "--yes", "--skip-preview")).to.match(/verbose: .* < cp-0: manifests: 4; containers: /);
      expect(await pulumi("destroy", "--yes", "--skip-preview")).to.contain("backups are not touched");
    } finally {
      project.remove();
    }
  });
});
