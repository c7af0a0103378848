// The packed package, installed with `--engine-strict` next to the newest Pulumi SDK, which may be newer than the locked one.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { skip } from "../../skip";

const repository = path.resolve(__dirname, "../../..");

function run(cwd: string, env: NodeJS.ProcessEnv, program: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, env, encoding: "utf8" });
  expect(status, `${program} ${args.join(" ")}\n${stdout}${stderr}`).to.equal(0);
  expect(stderr).to.not.match(/EBADENGINE|DeprecationWarning/);
  return stdout.trim();
}

const program = `
import { AcceptanceChecks } from "quorate";
import * as pulumi from "@pulumi/pulumi";
import { types } from "node:util";
export const said: pulumi.Output<string> = new AcceptanceChecks("after", { checks: [{ name: "echo", command: "echo passed" }] }).outputs.echo;
export const isDeferred = types.isProxy(pulumi.automation);
export const serialized = pulumi.runtime.serializeFunction(() => 1).then(({ text }) => text.includes("exports.handler"));
`;

describe("the installed package", function () {
  this.timeout(900_000);
  let folder = "";
  let tarball = "";
  let newest = "";
  let tested: readonly string[] = [];

  before(function () {
    newest = spawnSync("npm", ["view", "@pulumi/pulumi", "version"], { encoding: "utf8" }).stdout?.trim() ?? "";
    if (!/^\d/.test(newest)) skip(this, "npm cannot reach a registry, so the package was not installed");
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-sdks-"));
    run(repository, process.env, process.execPath, "bin/build.js", "--if-changed");
    run(repository, process.env, "npm", "pack", "--ignore-scripts", "--pack-destination", folder);
    tarball = path.join(folder, fs.readdirSync(folder)[0] ?? "");
    const script = 'JSON.stringify(require("./src/engine/deferred-modules.js").testedSdkVersions)';
    tested = JSON.parse(run(repository, process.env, process.execPath, "--print", script));
  });
  after(() => {
    if (folder !== "") fs.rmSync(folder, { recursive: true, force: true });
  });

  it("runs a program and the demo with the newest SDK", () => {
    const project = fs.mkdtempSync(path.join(folder, "project-"));
    const env = {
      ...process.env,
      PULUMI_BACKEND_URL: `file://${project}`,
      PULUMI_CONFIG_PASSPHRASE: "correct-horse",
      XDG_STATE_HOME: path.join(project, "history"),
    };
    const quorate = (...args: readonly string[]) => run(project, env, "node_modules/.bin/quorate", ...args);
    fs.writeFileSync(path.join(project, "package.json"), '{"name":"site","private":true}');
    fs.writeFileSync(path.join(project, "Pulumi.yaml"), "name: site\nruntime: nodejs\nmain: index.ts\n");
    fs.writeFileSync(path.join(project, "index.ts"), program);
    run(project, env, "npm", "install", "--engine-strict", "--ignore-scripts", "--no-audit", tarball);
    const { version } = JSON.parse(
      fs.readFileSync(path.join(project, "node_modules/@pulumi/pulumi/package.json"), "utf8"),
    );
    expect(version).to.equal(newest);
    quorate("stack", "init", "prod");
    quorate("up", "--yes", "--skip-preview");
    const outputs = JSON.parse(quorate("stack", "output", "--json"));
    expect(outputs).to.deep.equal({ said: "passed", serialized: true, isDeferred: tested.includes(version) });
    quorate("preview", "--expect-no-changes");
    quorate("demo");
  });
});
