// Tests the offline archive. It must preview and repair on a machine that has ssh but no network, Node.js, npm or libatomic.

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

  const placeOf = (name: string) => spawnSync("which", [name], { encoding: "utf8" }).stdout.trim();

  /** Runs a command in new namespaces, with only loopback, without libatomic, and with only a few programs and `more` on PATH. */
  function offline(project: string, command: readonly string[], ...more: readonly string[]): string {
    const programs = path.join(folder, "programs");
    if (!fs.existsSync(programs)) {
      fs.mkdirSync(programs);
      for (const name of ["sh", "dirname", "readlink", "ssh"]) fs.symlinkSync(placeOf(name), path.join(programs, name));
    }
    const libraries = execFileSync("ldconfig", ["-p"], { encoding: "utf8" }).match(/\/\S+\/libatomic\.so\.1$/gm) ?? [];
    const hide = libraries.map((file) => `${placeOf("mount")} --bind /dev/null ${file}`);
    const script = [...hide, `${placeOf("ip")} link set lo up`, 'exec "$@"'].join(" && ");
    const { status, stdout, stderr } = spawnSync(
      placeOf("unshare"),
      ["--net", "--mount", "sh", "-c", script, "sh", ...command],
      {
        cwd: project,
        encoding: "utf8",
        env: {
          PATH: [...more, programs].join(":"),
          HOME: project,
          PULUMI_BACKEND_URL: `file://${project}`,
          PULUMI_CONFIG_PASSPHRASE: "",
          PULUMI_SKIP_UPDATE_CHECK: "true",
          PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
          TERM: "dumb",
        },
      },
    );
    expect(status, `${stdout}${stderr}`).to.equal(0);
    return `${stdout}${stderr}`;
  }

  const quorate = (project: string, ...words: readonly string[]) =>
    offline(project, [path.join(folder, "quorate/quorate"), ...words]);

  /** Writes a project whose simulated cluster has a misspelled scheduler manifest, and creates its stack. */
  function brokenSite(): string {
    const project = fs.mkdtempSync(path.join(folder, "site-"));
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
    quorate(project, "stack", "init", "prod");
    return project;
  }

  it("repairs a misspelled manifest from a user's own program", () => {
    const project = brokenSite();
    expect(quorate(project, "up", "--yes")).to.contain('"kube-schedulerrrr" => "kube-scheduler"');
    quorate(project, "preview", "--expect-no-changes");
  });

  it("runs the program and the plugin for the Pulumi CLI, with the archive's directory on PATH", function () {
    const found = ["pulumi", "pulumi-language-nodejs"].map(placeOf);
    if (found.includes("")) skip(this, "no pulumi with its Node.js language host on PATH");
    // Links keep out a `node` that is installed in the same directory.
    const cli = fs.mkdtempSync(path.join(folder, "cli-"));
    for (const file of found) fs.symlinkSync(file, path.join(cli, path.basename(file)));
    const project = brokenSite();
    const pulumi = (...words: readonly string[]) =>
      offline(project, ["pulumi", ...words, "--stack", "prod"], path.join(folder, "quorate"), cli);
    expect(pulumi("up", "--yes")).to.contain("kube-schedulerrrr");
    pulumi("preview", "--refresh", "--expect-no-changes");
  });

  it("gives a Node.js that starts without our environment the bundled libatomic", () => {
    const script = `require("${repository}/src/engine/typescript.js");
      const env = require("${repository}/src/core/node-libraries.ts").nodeLibraries();
      require("node:child_process").execFileSync(process.execPath, ["--version"], { env, stdio: "inherit" });`;
    const command = [path.join(folder, "quorate/node"), "--eval", script];
    expect(offline(folder, command)).to.equal(`${process.version}\n`);
  });
});
