// States written with `@pulumi/command` 4.5.0, under the embedded engine. test/real/clis/acceptance-checks.test.ts uses the Pulumi CLI.

import { expect } from "chai";
import { ChecksProject } from "../../engine/fixture/checks-project";

describe("a state that names version 4.5.0 of the command provider", function () {
  this.timeout(120_000);
  let project: ChecksProject;
  beforeEach(() => {
    project = new ChecksProject();
    project.useOldState();
    expect(project.providerVersions()).to.deep.equal(["4.5.0"]);
  });
  afterEach(() => project.remove());

  it("moves to the installed version in an up, with no change reported and no command run again", async () => {
    const { id } = project.resources()["after-service"] ?? {};
    const { result, problems } = await project.run("up");
    expect(result, problems.join()).to.include({ succeeded: true, hasChanges: false });
    expect(project.takeRuns()).to.deep.equal([]);
    expect(project.providerVersions()).to.deep.equal([require("@pulumi/command/package.json").version]);
    expect(project.resources()["after-service"])
      .to.include({ id })
      .and.deep.include({ replaceOnChanges: ["triggers[*]"] });
  });

  it("runs each check once when a trigger changes in the first up", async () => {
    project.trigger("repaired");
    const { result, problems } = await project.run("up");
    expect(result.succeeded, problems.join()).to.equal(true);
    expect(project.takeRuns()).to.deep.equal(["service", "push"]);
    expect(project.resources()).to.not.have.property("default_4_5_0");
  });

  for (const target of ["after", "after-service", "after-push"]) {
    it(`keeps the old provider for the other checks in an up that targets ${target}`, async () => {
      const { result, problems } = await project.run("up", { targets: [target] });
      expect(result.succeeded, problems.join()).to.equal(true);
      expect(project.resources()).to.have.property("default_4_5_0");
      expect((await project.run("up")).result).to.include({ succeeded: true, hasChanges: false });
      expect(project.resources()).to.not.have.property("default_4_5_0");
      expect(project.takeRuns()).to.deep.equal([]);
    });
  }

  it("names a released plugin after a refresh, which runs no command", async () => {
    expect((await project.run("refresh")).result).to.include({ succeeded: true, hasChanges: false });
    expect(project.providerVersions()).to.deep.equal(["1.2.1"]);
    expect(project.takeRuns()).to.deep.equal([]);
  });

  it("is destroyed", async () => {
    expect((await project.run("destroy")).result.succeeded).to.equal(true);
    expect(project.resources()).to.deep.equal({});
  });
});
