// Plants canaries in live manifests, runs the commands that write a project, and searches everything that they print or store.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { prepareCapture } from "../../../src/cli/capture/prepare";
import { declareNodes } from "../../../src/cli/options/nodes";
import { createStack, findStack } from "../../../src/engine/stack";
import { openSecretValues } from "../../../src/project/manifest-secrets";
import { observeUndeclaredNodes } from "../../../src/runs/open/observer";
import { DerivedProject } from "../../../src/runs/restore/derived-project";
import { type Fault, observeNode, openWorldFile } from "../../../src/simulator";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";
import { expectRejection, expectWording } from "../../wording";

const names = ["cp-0", "cp-1", "cp-2"];
const env = [
  { name: "HTTPS_PROXY", value: "kim:canary-proxy@proxy.example:3128" },
  { name: "NO_PROXY", value: "localhost" },
  { name: "KMS_TOKEN", value: "canary-kms" },
];
const set = (node: string, field: readonly (string | number)[], value: unknown) =>
  ({
    kind: "manifest-set",
    node,
    fileName: "kube-apiserver.yaml",
    path: ["spec", "containers", 0, ...field],
    value,
  }) as Fault;

describe("credentials in manifests", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  beforeEach(() => {
    site = createSimulatedControlPlane("prod");
  });
  afterEach(() => site.project.remove());

  const at = (name: string) => path.join(site.project.folder, name);
  const read = (name: string) => fs.readFileSync(at(name), "utf8");
  const filesWithCanary = (folder: string) =>
    fs
      .readdirSync(at(folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => path.join(parentPath, name))
      // The listing follows a project's link to Quorate's own code.
      .filter((file) => fs.realpathSync(file).startsWith(fs.realpathSync(at(folder))))
      .filter((file) => fs.readFileSync(file, "utf8").includes("canary"))
      .map((file) => path.relative(at(folder), file));
  const run = async (exitCode: number, ...args: string[]) => {
    const output = expectExit(await site.project.run(...args, "--stack", "prod"), exitCode);
    expect(output, args.join(" ")).not.to.contain("canary");
    expect(filesWithCanary("state"), args.join(" ")).to.deep.equal([]);
    return output;
  };
  const liveManifests = (node: string) =>
    JSON.stringify(observeNode(openWorldFile(site.world).read(), node, etcdDeclaration()).manifests);
  const nodes = () =>
    declareNodes(Object.fromEntries(names.map((name) => [name, { kind: "simulated", world: site.world }])), []);
  const capture = async (cwd: string, passphrase: object) => {
    const seen = await observeUndeclaredNodes(nodes());
    const options = { node: [], service: [], stack: "prod", etcd: true, files: false };
    return (await prepareCapture({ ...options, cwd, seen, passphrase }))();
  };

  it("are encrypted by a capture, repaired, rotated, and reach no output, state, history, report or runbook", async () => {
    fs.rmSync(at("stacks/Pulumi.prod.yaml"));
    await site.inject(...names.map((node) => set(node, ["env"], env)));
    await capture(site.project.folder, { env: site.project.environment });
    expect(filesWithCanary("stacks")).to.deep.equal([]);
    const manifest = read("stacks/prod/manifests/kube-apiserver.yaml");
    expect(manifest).to.contain('value: "{{secret-https-proxy}}"').and.contain("value: localhost");
    await site.project.initStack("prod");
    expect(await run(0, "up", "--yes", "--diff", "--skip-preview")).to.contain("nothing was changed");

    await site.inject(
      { kind: "manifest-removed", node: "cp-0", fileName: "kube-apiserver.yaml" },
      set("cp-1", ["env"], [{ name: "VAULT_AUTH", value: "canary-added" }, ...env]),
      set("cp-2", ["env", 2, "value"], "canary-edited"),
    );
    const risks = new Set((await run(3, "preview", "--diff")).match(/revert-change-\w+/g));
    expect(await run(0, "runbook")).to.contain("These commands contain secrets");
    await run(2, "doctor", "--json", "--bundle", "bundle.tgz");
    expect(execFileSync("tar", ["-xzOf", at("bundle.tgz")], { encoding: "utf8", maxBuffer: 1e8 })).not.to.contain(
      "canary",
    );
    await run(0, "up", "--yes", "--json", "--report", "report.html", ...[...risks].flatMap((id) => ["--accept", id]));
    expect(read("report.html")).not.to.contain("canary");
    for (const node of names) expect(liveManifests(node)).to.contain(JSON.stringify(env));

    await site.inject(...names.map((node) => set(node, ["env", 2, "value"], "canary-rotated")));
    await run(0, "capture", "--update", "--yes", "--no-files");
    expect(filesWithCanary("stacks")).to.deep.equal([]);
    expect(read("stacks/prod/manifests/kube-apiserver.yaml")).to.equal(manifest);
    expect(await run(0, "up", "--yes", "--skip-preview")).to.contain("nothing was changed");
  });

  it("are not captured without a passphrase, or with an empty one [guard: plain-credential-in-manifest]", async () => {
    fs.rmSync(at("stacks/Pulumi.prod.yaml"));
    await site.inject(...names.map((node) => set(node, ["env"], env)));
    for (const variables of [{}, { PULUMI_CONFIG_PASSPHRASE: "" }])
      await expectRejection(capture(site.project.folder, { env: variables }), "input");
    expect(fs.existsSync(at("stacks/prod"))).to.equal(false);
  });

  it("keep working in plain text, with a warning whose command encrypts them", async () => {
    await site.inject(...names.map((node) => set(node, ["env"], env)));
    const file = at("stacks/demo/manifests/kube-apiserver.yaml");
    const variables = env.map(({ name, value }) => `\n$1  - name: ${name}\n$1    value: ${value} # Reviewed.`).join("");
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(/^( +)image: .*/m, `$&\n$1env:${variables}`));
    const plain = fs.readFileSync(file, "utf8");
    await site.project.initStack("prod");
    const output = await run(0, "up", "--yes", "--diff", "--skip-preview");
    expect(output).to.contain("nothing was changed");
    const [warning = "", command = ""] = /a credential.*`quorate (.*)`.*/.exec(output) ?? [];
    expectWording([warning, await site.project.succeed(...command.split(" "), "--yes")]);
    expect(filesWithCanary("stacks")).to.deep.equal([]);
    expect(fs.readFileSync(file, "utf8")).to.equal(
      plain.replace(env[0].value, '"{{secret-https-proxy}}"').replace(env[2].value, '"{{secret-kms-token}}"'),
    );
    expect(await run(0, "preview", "--expect-no-changes")).not.to.contain("plain text");
  });

  it("are encrypted in the copy that add-node makes", async () => {
    fs.rmSync(at("stacks/Pulumi.prod.yaml"));
    await capture(site.project.folder, { env: {} });
    const pod = { metadata: { name: "vip" }, spec: { containers: [{ args: ["--peerPass", "canary"] }] } };
    fs.mkdirSync(at("stacks/prod/manifests/cp-0"), { recursive: true });
    fs.writeFileSync(at("stacks/prod/manifests/cp-0/vip.yaml"), JSON.stringify(pod));
    await site.project.initStack("prod");
    await run(0, "add-node", "cp-3=10.0.0.14");
    expect(filesWithCanary("stacks")).to.deep.equal(["prod/manifests/cp-0/vip.yaml"]);
    expect(read("stacks/prod/manifests/cp-3/vip.yaml")).to.contain("{{secret-peerpass}}");
    expect(read("stacks/Pulumi.prod.yaml")).to.match(/secret-peerpass:\s+secure:/);
  });

  it("are secrets in the project of a restore, which is kept only with a passphrase", async () => {
    await site.inject(...names.map((node) => set(node, ["env"], env)));
    const derived = DerivedProject.create({ XDG_STATE_HOME: at("state") }, nodes());
    await capture(derived.folder, { env: derived.environment });
    await createStack({ cwd: derived.folder, stack: "prod", env: derived.environment });
    expect(filesWithCanary("state")).to.deep.equal([]);
    const empty = { cwd: derived.folder, stack: "prod", env: { ...derived.environment, PULUMI_CONFIG_PASSPHRASE: "" } };
    expect(await openSecretValues(findStack(empty), empty).catch(String)).to.match(/passphrase/i);
    expect(await derived.copyTo(at("kept"), { env: {} })).to.equal(false);
    expect(fs.existsSync(at("kept"))).to.equal(false);
    const location = { cwd: at("kept"), stack: "prod", env: site.project.environment };
    expect(await derived.copyTo(at("kept"), location)).to.equal(true);
    expect(filesWithCanary("kept/stacks")).to.deep.equal([]);
    const { values } = await openSecretValues(findStack(location), location);
    expect(values).to.deep.equal({ "secret-https-proxy": env[0].value, "secret-kms-token": env[2].value });
  });
});
