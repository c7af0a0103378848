// Tests the verbose log and the note that destroy prints under the real Pulumi CLI.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { packageRoot } from "../../../src/core/package-root";
import { simulatedFleet } from "../../cli/simulated-fleet";
import { createSimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { expectExit } from "../lab/project";
import { needPulumi } from "./pulumi-cli";

describe("QUORATE_VERBOSE under the Pulumi CLI", function () {
  this.timeout(600_000);

  before(function () {
    needPulumi(this);
  });

  it("shows the provider's log in the diagnostics, and notes that destroy changes no nodes", async () => {
    const { project } = createSimulatedControlPlane("verbose");
    const pulumi = async (...words: readonly string[]) => expectExit(await project.startPulumi(words).ended, 0);
    try {
      await project.succeed("stack", "init", "verbose");
      Object.assign(project.environment, { QUORATE_VERBOSE: "1" });
      expect(await pulumi("up", "--yes", "--skip-preview")).to.match(/verbose: .* < cp-0: manifests: 4; containers: /);
      expect(await pulumi("destroy", "--yes", "--skip-preview")).to.contain("backups are not changed");
    } finally {
      project.remove();
    }
  });

  it("reaches standard error with fleet --verbose, and stays out of the JSON result", () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-verbose-"));
    try {
      const { cwd, env } = simulatedFleet(folder, ["seoul"], 1);
      const program = path.join(packageRoot, "bin/quorate.js");
      const options = { cwd, env: { ...process.env, ...env }, encoding: "utf8" } as const;
      const fleet = (...words: readonly string[]) => spawnSync(process.execPath, [program, "fleet", ...words], options);
      expect(fleet("init").status).to.equal(0);
      for (const engine of ["pulumi", "embedded"]) {
        const { stdout, stderr } = fleet("preview", "--engine", engine, "--json", "--verbose");
        expect(stderr, stdout).to.match(/^verbose: .* < cp-0: manifests: 4; /m);
        expect(JSON.parse(stdout)).to.include({ exitCode: 0 });
        expect(stdout).not.to.contain("verbose: ");
      }
    } finally {
      fs.rmSync(folder, { recursive: true, force: true });
    }
  });
});
