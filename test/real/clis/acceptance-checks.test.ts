// Tests `AcceptanceChecks` under the real Pulumi CLI and command plugin, alternating with the embedded engine.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { ChecksProject } from "../../engine/fixture/checks-project";
import { skip } from "../../skip";
import { hasPulumi } from "./pulumi-cli";

const { version } = require("@pulumi/command/package.json") as { readonly version: string };
const pluginFolder = `plugins/resource-command-v${version}`;
// The test runner changes HOME, and the CLI finds its directory through the account.
const pulumiHome = process.env.PULUMI_HOME ?? path.join(os.userInfo().homedir, ".pulumi");
const installedPlugin = path.join(pulumiHome, pluginFolder);

describe("AcceptanceChecks under the Pulumi CLI", function () {
  this.timeout(600_000);
  let project: ChecksProject;

  before(function () {
    if (hasPulumi() && fs.existsSync(installedPlugin)) return;
    skip(this, `needs pulumi on PATH and \`pulumi plugin install resource command ${version}\``);
  });
  beforeEach(() => {
    project = new ChecksProject();
    const folder = path.join(String(project.env.PULUMI_HOME), pluginFolder);
    fs.mkdirSync(folder, { recursive: true });
    fs.symlinkSync(path.join(installedPlugin, "pulumi-resource-command"), path.join(folder, "pulumi-resource-command"));
  });
  afterEach(() => project.remove());

  function pulumi(...args: readonly string[]) {
    const env = {
      ...project.env,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    };
    const argv = [...args, "--stack", "prod", "--non-interactive"];
    const { status, stdout, stderr } = spawnSync("pulumi", argv, { cwd: project.root, env, encoding: "utf8" });
    return { status, output: stdout + stderr };
  }
  function succeed(...args: readonly string[]): string {
    const { status, output } = pulumi(...args);
    expect(status, output).to.equal(0);
    return output;
  }
  const up = ["up", "--yes", "--skip-preview"];

  it("stops at a check that fails, and runs it again in the next up", () => {
    project.answer("no services");
    const failed = pulumi(...up);
    expect(failed.status).to.be.greaterThan(0);
    expect(failed.output).to.contain("check service: its output has no line that matches ^service/shop");
    expect(project.takeRuns()).to.deep.equal(["service"]);
    project.answer("service/shop LoadBalancer");
    succeed(...up);
    expect(project.takeRuns()).to.deep.equal(["service", "push"]);
    expect(succeed("stack", "output", "service")).to.equal("service/shop LoadBalancer\n");
  });

  it("shares a state with the embedded engine, and runs the checks again only when a trigger changes", async () => {
    succeed(...up);
    expect(project.takeRuns()).to.deep.equal(["service", "push"]);
    expect((await project.run("up")).result).to.include({ succeeded: true, hasChanges: false });
    project.trigger("first repair");
    expect((await project.run("up")).result).to.include({ succeeded: true, hasChanges: true });
    expect(project.takeRuns()).to.deep.equal(["service", "push"]);
    succeed(...up, "--expect-no-changes");
    expect(project.takeRuns()).to.deep.equal([]);
    project.trigger("second repair");
    succeed(...up);
    expect(project.takeRuns()).to.deep.equal(["service", "push"]);
  });

  describe("with a state that names version 4.5.0 of the provider", () => {
    beforeEach(() => project.useOldState());

    it("moves to the installed version in an up, and runs no check again", () => {
      succeed("preview", "--expect-no-changes");
      succeed(...up);
      expect(project.takeRuns()).to.deep.equal([]);
      expect(project.providerVersions()).to.deep.equal([version]);
    });

    it("replaces the checks after `quorate refresh`", async () => {
      expect((await project.run("refresh")).result.succeeded).to.equal(true);
      project.trigger("repaired");
      succeed(...up);
      expect(project.takeRuns()).to.deep.equal(["service", "push"]);
      expect(project.resources()).to.not.have.property("default_4_5_0");
    });

    it("refreshes, replaces and destroys with the plugin on PATH", () => {
      project.env.PATH = `${installedPlugin}${path.delimiter}${project.env.PATH}`;
      succeed("refresh", "--yes", "--skip-preview");
      project.trigger("repaired");
      succeed(...up);
      expect(project.takeRuns()).to.deep.equal(["service", "push"]);
      project.useOldState();
      succeed("destroy", "--yes", "--skip-preview");
      expect(project.resources()).to.deep.equal({});
    });
  });
});
