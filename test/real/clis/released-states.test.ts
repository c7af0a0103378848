// The Pulumi CLI and the embedded engine take turns on the stack that each release stored.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { advance, injectFault, openWorldFile } from "../../../src/simulator";
import { runInProcess } from "../../cli/in-process";
import { copySite, releases, repository, type Site } from "../../compat/site";
import { misspeltScheduler } from "../../simulator/worlds";
import { expectExit } from "../lab/project";
import { needPulumi } from "./pulumi-cli";

/** Two screens of a terminal with 50 lines. */
const diffLinesMax = 100;

describe("both engines on a released state", function () {
  this.timeout(900_000);
  let site: Site;
  before(function () {
    needPulumi(this);
  });
  afterEach(() => site?.remove());

  function pulumi(...args) {
    const env = { ...site.env, PULUMI_SKIP_UPDATE_CHECK: "true" };
    const end = spawnSync("pulumi", [...args, "-s", "prod", "--non-interactive"], {
      cwd: site.directory,
      env,
      encoding: "utf8",
    });
    return expectExit({ exitCode: end.status, signal: end.signal, output: end.stdout + end.stderr }, 0);
  }
  const quorate = async (...args) =>
    expectExit(await runInProcess(site.directory, site.env, [...args, "-s", "prod"]), 0);
  const inject = (fault) =>
    openWorldFile(site.path("world.json")).change((world) => ({
      world: advance(injectFault(world, fault), 400),
      result: undefined,
    }));

  for (const release of releases) {
    it(`show and repair drift in turn, starting from ${release}`, async () => {
      site = copySite(release);
      fs.symlinkSync(path.join(repository, "dist"), site.path("dist"));
      // The release left this scheduler broken. Mend it by hand, so that the CLI sees the untouched state of a healthy cluster.
      await inject({ ...misspeltScheduler("cp-1"), value: "kube-scheduler" });
      pulumi("preview", "--expect-no-changes");

      await inject(misspeltScheduler("cp-0"));
      const shown = pulumi("preview", "--diff");
      expect(shown).to.contain('"kube-schedulerrrr" => "kube-scheduler"');
      expect(shown.split("\n").length, shown).to.be.at.most(diffLinesMax);
      pulumi("up", "--yes", "--skip-preview");
      await quorate("preview", "--expect-no-changes");

      await inject(misspeltScheduler("cp-2"));
      const { resources } = JSON.parse(await quorate("up", "--yes", "--json"));
      expect(resources.filter(({ operation }) => operation === "update")).to.have.length(1);
      pulumi("preview", "--expect-no-changes");
    });
  }
});
