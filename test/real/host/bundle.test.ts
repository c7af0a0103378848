// Tests the offline archive. It must preview and repair on a machine that has ssh but no network, Node.js or npm.

import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { demoNodes } from "../../../src/cli/demo/project";
import { writeProject } from "../../../src/project/write-project";
import { createWorldFile, injectFault } from "../../../src/simulator";
import { kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";
import { skip } from "../../skip";

const repository = path.resolve(__dirname, "../../..");

describe("the archive for machines without a network", function () {
  this.timeout(600_000);
  let folder = "";
  before(function () {
    if (process.getuid?.() !== 0) skip(this, "creating a network namespace requires root");
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-bundle-test-"));
    execFileSync(process.execPath, [path.join(repository, "bin/bundle.js"), folder], { stdio: "pipe" });
    const [archive = ""] = fs.readdirSync(folder);
    execFileSync("tar", ["--extract", "--file", path.join(folder, archive), "--directory", folder]);
  });
  after(() => fs.rmSync(folder, { recursive: true, force: true }));

  /** Runs quorate in a new network namespace, with loopback down and only a few programs on PATH. */
  function quorate(project: string, ...words: readonly string[]) {
    const placeOf = (name: string) => execFileSync("which", [name], { encoding: "utf8" }).trim();
    const programs = path.join(folder, "programs");
    if (!fs.existsSync(programs)) {
      fs.mkdirSync(programs);
      for (const name of ["sh", "dirname", "readlink", "ssh"]) fs.symlinkSync(placeOf(name), path.join(programs, name));
    }
    const { status, stdout, stderr } = spawnSync(
      placeOf("unshare"),
      ["--net", path.join(folder, "quorate/quorate"), ...words],
      {
        cwd: project,
        encoding: "utf8",
        env: { PATH: programs, HOME: project, PULUMI_CONFIG_PASSPHRASE: "", TERM: "dumb" },
      },
    );
    return { status, output: `${stdout}${stderr}` };
  }

  it("repairs a misspelled manifest from a user's own program", () => {
    const project = path.join(folder, "site");
    fs.mkdirSync(project);
    fs.symlinkSync(path.join(folder, "quorate/node_modules"), path.join(project, "node_modules"));
    const world = path.join(project, "world.json");
    createWorldFile(world, injectFault(kubeadmWorld(), misspeltScheduler("cp-0")));
    writeProject(project);
    const nodes = demoNodes.map(({ name, address }) => [
      name,
      { access: { kind: "simulated", world }, values: { address } },
    ]);
    const config = {
      "quorate:topology": "kubeadm",
      "quorate:manifests": "../node_modules/quorate/stacks/demo/manifests",
      "quorate:nodes": Object.fromEntries(nodes),
    };
    fs.writeFileSync(path.join(project, "stacks/Pulumi.prod.yaml"), stringify({ config }));
    for (const words of [
      ["stack", "init", "prod"],
      ["up", "--yes"],
      ["preview", "--expect-no-changes"],
    ]) {
      const { status, output } = quorate(project, ...words);
      expect(status, output).to.equal(0);
      if (words[0] === "up") expect(output).to.contain('"kube-schedulerrrr" => "kube-scheduler"');
    }
  });
});
