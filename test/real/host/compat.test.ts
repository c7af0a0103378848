// Runs the current commands on the sites that earlier releases wrote. The old state is previewed, repaired, refreshed and destroyed,
// and every command must keep its exit code and JSON fields.

import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { openWorldFile } from "../../../src/simulator";
import { argumentsOf, childProcessCases } from "../../compat/command-cases";
import { copySite, releases, releasesWith, repository, type Site } from "../../compat/site";
import { answerFacts, caseOf, expectNothingLost } from "../../compat/snapshot";

for (const release of releases) {
  describe(`the site that ${release} wrote`, function () {
    this.timeout(300_000);
    let site: Site;
    before(() => {
      site = copySite(release);
      // An unused recovery of an earlier release is drift, because its scripts have known defects.
      // test/compat/recovery-directory.test.ts covers that.
      if (release === releases.at(-1)) return;
      for (const marker of ["started", "finished"]) writeFileSync(site.path(`recovery/${marker}`), "");
    });
    after(() => site.remove());

    // Drills, rehearsals and doctor without a stack do not read the site, so they run only once.
    const cases = Object.entries(childProcessCases).filter(
      ([, line]) => release === releases[0] || /--stack/.test(line),
    );
    for (const [name, line] of cases) {
      it(`keeps the exit code and the JSON fields of ${name}`, () => {
        const { status, stdout, stderr } = run(site, line);
        expect(stdout, stderr).to.match(/^\{/).and.not.include("not-a-real-token");
        expectNothingLost(
          answerFacts(name, status ?? -1, stdout),
          (fact) => caseOf(fact) === name && appliesTo(site, fact),
        );
        if (name === "preview") expectOneUpdate(JSON.parse(stdout));
        if (name === "up") expectRepaired(site);
      });
    }

    if (!releasesWith("site/Pulumi.etcd.yaml").includes(release)) return;

    it("finds no change in the stack that declares etcd", () => {
      const { status, stdout, stderr } = run(site, "preview --stack etcd --expect-no-changes");
      expect(status, stdout + stderr).to.equal(0);
    });
  });
}

/** A preview's finding has these fields only if `up` cannot repair it. The first two sites have such a fault: no controller manager. */
function appliesTo(site: Site, fact: string): boolean {
  const needsCause = /^json (preview\S*|runbook) \.findings\[\]\.(code|nextStep):/.test(fact);
  return !needsCause || !existsSync(site.path("manifests/kube-controller-manager.yaml"));
}

function run(site: Site, line: string) {
  const words = [path.join(repository, "bin/quorate.js"), ...argumentsOf(line, site.directory)];
  return spawnSync(process.execPath, words, {
    cwd: site.directory,
    env: site.env,
    encoding: "utf8",
    maxBuffer: 2 ** 26,
  });
}

function expectOneUpdate({ changeSummary, config }: { changeSummary: object; config: object }): void {
  expect(changeSummary).to.deep.equal({ same: 1, update: 1 });
  expect(config).to.include({ "quorate:topology": "kubeadm", "site:token": "[secret]" });
}

function expectRepaired(site: Site): void {
  const { nodes, incidents } = openWorldFile(site.path("world.json")).read();
  expect(JSON.stringify(nodes["cp-1"]?.manifests)).to.include("kube-scheduler").and.not.include("kube-schedulerrrr");
  expect(incidents).to.deep.equal([]);
}
