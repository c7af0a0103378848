// Each way of installing, with a fresh home directory, followed by a repair with the installed package.

import * as fs from "node:fs";
import { expect } from "chai";
import { packageVersion } from "../../../src/core/package-root";
import { writeProject } from "../../../src/project/write-project";
import { Terminal } from "../../pages/terminal";
import { tutorial } from "../../pages/tutorial";
import { typePage } from "../../pages/typed-row";
import { packTarball, Workstation } from "../workstation";

const repaired = "All 3 nodes are in sync; repaired cp-0";

describe("installing the package", function () {
  this.timeout(15 * 60_000);
  let publisher: Workstation;
  let user: Workstation;
  let tarball: string | undefined;
  let gitUrl: string | undefined;
  const sources = {
    "the tarball": () => (tarball ??= packTarball(publisher.home)),
    "a git URL": () => (gitUrl ??= publisher.publishCheckout()),
  };

  before(() => {
    publisher = new Workstation();
  });
  beforeEach(() => {
    user = new Workstation();
  });
  afterEach(() => user.remove());
  after(() => publisher.remove());

  function expectComplete(folder: string): void {
    expect(fs.lstatSync(user.at(folder)).isDirectory()).to.equal(true);
    expect(fs.readdirSync(user.at(folder)))
      .to.include.members(["docs", "schemas"])
      .and.not.to.include("src");
    expect(fs.existsSync(user.at(`${folder}/dist/types/stacks/library.d.ts`))).to.equal(true);
  }

  /** Commits a new project with a broken cluster, and leaves only a clone of it, at another path. */
  function cloneProject(edit = "true"): string {
    writeProject(user.at("site"));
    user.declareBrokenCluster("site");
    user.run(`cd site && ${edit}`);
    user.commit("site");
    user.run("git clone -q site 'on call/clone' && rm -rf site");
    return "cd 'on call/clone'";
  }

  for (const [name, source] of Object.entries(sources)) {
    it(`from ${name}, globally: runs the demo`, () => {
      user.runOnline(`npm install -g ${source()}`);
      expectComplete(".local/lib/node_modules/quorate");
      expect(user.run("quorate --version").trim()).to.equal(packageVersion());
      expect(user.run("quorate demo")).to.contain(repaired);
    });

    it(`from ${name}, into a project: repairs from a clone after npm ci`, () => {
      user.runOnline(`mkdir site && cd site && npm install ${source()}`);
      expectComplete("site/node_modules/quorate");
      const enter = cloneProject();
      // A tarball was copied into the project, so the clone must not need the original.
      if (tarball !== undefined) fs.renameSync(tarball, `${tarball}.hidden`);
      try {
        user.runOnline(`${enter} && npm ci`);
      } finally {
        if (tarball !== undefined) fs.renameSync(`${tarball}.hidden`, tarball);
      }
      const quorate = "npx --no-install quorate";
      expect(user.run(`${enter} && ${quorate} stack init prod && ${quorate} up --yes`)).to.contain(repaired);
    });
  }

  describe("from the tarball, globally", () => {
    beforeEach(() => user.runOnline(`npm install -g ${sources["the tarball"]()}`));

    it("runs the tutorial", async () => {
      const terminal = new Terminal(user.home, { cwd: user.home, env: { HOME: user.home, PATH: user.env.PATH } });
      try {
        await typePage("docs/tutorial.md", tutorial, { terminal });
      } finally {
        await terminal.type(`rm -rf "\${PULUMI_HOME%/home}"`);
      }
    });

    it("keeps a clone working through npm ci and npm install, offline, and through pinning a version", () => {
      const enter = cloneProject();
      const loads = `node -e 'require("quorate"); require("@pulumi/pulumi")'`;
      for (const command of ["ci", "install", "ci", "prune"])
        user.run(`${enter} && npm ${command} --offline && ${loads}`);
      expect(user.run(`${enter} && git status --short`)).to.equal("");
      user.run(`${enter} && npm ci --offline --ignore-scripts`);
      expect(user.run(`${enter} && quorate stack init prod && quorate up --yes`)).to.contain(repaired);

      const installation = "find .local -type f | sort | cksum";
      const before = user.run(installation);
      user.runOnline(`${enter} && mkdir vendor && cp ${tarball} vendor && npm install ./vendor/*.tgz && npm ci`);
      expectComplete("on call/clone/node_modules/quorate");
      expect(user.run(installation)).to.equal(before);
      user.run(`rm -r .local && ${enter} && npx --no-install quorate preview --expect-no-changes`);
    });

    it("repairs a clone of a project from version 0.1.0 on first use", () => {
      const manifest = JSON.stringify({ name: "site", private: true, dependencies: { quorate: "^0.1.0" } });
      const enter = cloneProject(`rm .npmrc package-lock.json && echo '${manifest}' > package.json`);
      expect(user.run(`${enter} && quorate stack init prod`)).to.contain("removed the dependency quorate@^0.1.0");
      expect(user.run(`${enter} && npm ci --offline && quorate up --yes`)).to.contain(repaired);
    });
  });
});
