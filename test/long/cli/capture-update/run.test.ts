// `quorate capture --update` through the real command line, on simulated nodes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { captureUpdate } from "../../../../src/cli/capture/update/run";
import type { Fault } from "../../../../src/simulator";
import { expectLines } from "../../../cli/expect-lines";
import { terminalUser } from "../../../cli/terminal-user";
import { TestContext } from "../../../cli/test-context";
import { expectExit } from "../../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../../scenarios/simulated-control-plane";
import { etcdDeclaration, misspeltScheduler } from "../../../simulator/worlds";
import { expectRejection, expectWording } from "../../../wording";

const nodes = ["cp-0", "cp-1", "cp-2"];
const [before, after] = ["--allow-privileged=true", "--allow-privileged=false"];
const ownerEdit = (node: string, to = after): Fault => ({
  kind: "manifest-edited",
  node,
  fileName: "kube-apiserver.yaml",
  from: before,
  to,
});
const everywhere = nodes.map((node) => ownerEdit(node));
const apiServer = "demo/manifests/kube-apiserver.yaml";

describe("quorate capture --update, on simulated nodes", function () {
  this.timeout(180_000);
  let site: SimulatedControlPlane;
  beforeEach(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
  });
  afterEach(() => site.project.remove());

  const place = (file: string) => path.join(site.project.folder, "stacks", file);
  const read = (file: string) => fs.readFileSync(place(file), "utf8");
  const update = (...words: readonly string[]) => site.project.run("capture", "--update", "-s", "prod", ...words);
  const allFiles = (): Record<string, string> => {
    const names = fs.readdirSync(place(""), { recursive: true, encoding: "utf8" });
    return Object.fromEntries(names.filter((name) => name.endsWith(".yaml")).map((name) => [name, read(name)]));
  };
  const plannedWrites = async () => {
    const { plan } = JSON.parse((await site.project.preview("--json")).output) as { plan: Record<string, string>[] };
    return plan.filter(({ kind }) => kind === "writeManifest").map(({ where, subject }) => `${where} ${subject}`);
  };

  it("adopts the API server's flag, keeps the scheduler's declaration, and changes no other line", async () => {
    const original = allFiles();
    await site.inject(...everywhere, misspeltScheduler("cp-1"));
    const output = expectExit(await update("--yes"), 2);
    expect(output).to.include("cp-0, cp-1, cp-2: kube-apiserver");
    expect(output).to.match(/- \S+: "--allow-privileged=true"\n +\+ \S+: "--allow-privileged=false"/);
    expectLines(output, /^cp-1: kube-scheduler .*kube-schedulerrrr/);
    expect(allFiles()).to.deep.equal({ ...original, [apiServer]: original[apiServer]?.replace(before, after) });
    expect(await plannedWrites()).to.deep.equal(["cp-1 kube-scheduler.yaml"]);
  });

  it("follows a rolling change past an unreachable node, and ends with one file", async () => {
    const original = allFiles();
    await site.inject(...everywhere, { kind: "unreachable", node: "cp-2", level: "connect", message: "no route" });
    expectLines(expectExit(await update("--yes"), 4), /^cp-2: /);
    expect(read(apiServer)).to.equal(original[apiServer]);
    expect(read("demo/manifests/cp-0/kube-apiserver.yaml")).to.include(after);
    await site.inject({ kind: "reachable", node: "cp-2" });
    expectExit(await update("--yes"), 0);
    expect(allFiles()).to.deep.equal({ ...original, [apiServer]: original[apiServer]?.replace(before, after) });
    expectWording(expectExit(await update("--yes"), 0));
  });

  it("removes a deleted pod once no node can have it, without showing its password", async () => {
    const container = { name: "agent", image: "registry.k8s.io/pause:3.10", command: ["agent", "--password=hunter22"] };
    const metadata = { name: "agent", namespace: "kube-system" };
    const pod = { apiVersion: "v1", kind: "Pod", metadata, spec: { hostNetwork: true, containers: [container] } };
    const original = Object.keys(allFiles());
    fs.writeFileSync(place("demo/manifests/agent.yaml"), stringify(pod));
    await site.inject({ kind: "unreachable", node: "cp-2", level: "connect", message: "no route" });
    expect(expectExit(await update("--yes"), 4)).to.include("cp-2 may still have the pod");
    expect(Object.keys(allFiles())).to.have.members([...original, "demo/manifests/agent.yaml"]);
    await site.inject({ kind: "reachable", node: "cp-2" });
    expect(expectExit(await update("--yes"), 0))
      .to.include("agent (removed)")
      .and.not.include("hunter22");
    expect(Object.keys(allFiles())).to.have.members(original);
    expect(await plannedWrites()).to.deep.equal([]);
  });

  it("adopts a change, and warns of an image that its node lacks", async () => {
    await site.inject(ownerEdit("cp-0"));
    await site.inject({ kind: "image-missing", node: "cp-0", image: "registry.k8s.io/kube-apiserver:v1.33.0" });
    expectWording(expectExit(await update("--yes"), 0));
  });

  it("writes nothing for a preview, without confirmation, or with new hosts for a stack without etcd", async () => {
    const original = allFiles();
    await site.inject(ownerEdit("cp-0", "--db-password=hunter2"));
    const output = expectExit(await update("--preview-only", "--json"), 0);
    expect(output).to.not.include("hunter2");
    const { details } = JSON.parse(output);
    expect(details.isWritten).to.equal(false);
    expect(details.files).to.deep.equal([
      { action: "create", file: "stacks/demo/manifests/cp-0/kube-apiserver.yaml" },
      { action: "update", file: "stacks/Pulumi.prod.yaml" },
    ]);
    expect(expectExit(await update(), 1)).to.include("--yes");
    expectLines(expectExit(await update("--yes", "--node", "cp-0=localhost"), 1), /^error: /);
    expect(allFiles()).to.deep.equal(original);
  });

  it("writes nothing when the answer is no, or when a file is edited during the prompt", async () => {
    await site.inject(...everywhere);
    const ask = (answer: string, meanwhile?: () => Promise<unknown>) => {
      const { isTTY, stdin, read: hear } = terminalUser(answer, meanwhile);
      const env = { ...process.env, ...site.project.environment };
      const context = { ...new TestContext(), cwd: site.project.folder, env, stdin, stdout: { isTTY, write: hear } };
      return captureUpdate(context, { stack: "prod" });
    };
    expect(await ask("no")).to.equal(1);
    await expectRejection(
      ask("yes", async () => fs.appendFileSync(place(apiServer), "# mine\n")),
      "input",
    );
    expect(read(apiServer)).to.include(before).and.include("# mine");
  });

  it("updates etcd.version and keeps the comments and secrets in the stack config file", async () => {
    const etcd = { ...etcdDeclaration().etcd, version: "3.4.20" };
    const file = parse(read("Pulumi.prod.yaml"));
    const text = stringify({ ...file, config: { ...file.config, "quorate:etcd": etcd } });
    fs.writeFileSync(place("Pulumi.prod.yaml"), `# Production.\n${text.replace("3.4.20", "3.4.20 # by hand")}`);
    await site.project.succeed("config", "set", "--secret", "-s", "prod", "team:token", "s3cr3t-value");
    const original = read("Pulumi.prod.yaml");
    expectExit(await update("--yes"), 0);
    expect(read("Pulumi.prod.yaml")).to.equal(original.replace("3.4.20", "3.5.21"));
  });

  it("gives a cluster of a fleet its own copy of manifests that another cluster shares", async () => {
    const { config, ...rest } = parse(read("Pulumi.prod.yaml"));
    const other = { nodes: { "cp-0": { access: { kind: "simulated", world: "other.json" } } } };
    const clusters = { prod: { nodes: config["quorate:nodes"] }, staging: other };
    fs.writeFileSync(
      place("fleet.yaml"),
      stringify({ defaults: { topology: "kubeadm", manifests: "demo/manifests" }, clusters }),
    );
    fs.writeFileSync(place("Pulumi.prod.yaml"), stringify(rest));
    const { "Pulumi.prod.yaml": _own, ...shared } = allFiles();
    await site.inject(...everywhere);
    expectLines(expectExit(await update("--yes"), 0), "stack staging");
    expect(allFiles()).to.include(shared);
    expect(read("prod/manifests/kube-apiserver.yaml")).to.equal(shared[apiServer]?.replace(before, after));
    expect(await plannedWrites()).to.deep.equal([]);
  });

  it("shows the diff for a custom program, masks its secrets, and writes nothing", async () => {
    fs.writeFileSync(
      place("index.ts"),
      `import * as pulumi from "@pulumi/pulumi";
import { StaticPod } from "../src/resources";
import { kubeadmNodes } from "../src/simulator";
const pod = JSON.parse(JSON.stringify(kubeadmNodes(1)[0].pods.find((one) => one.metadata.name === "kube-scheduler")));
pod.spec.containers[0].command.push(pulumi.secret("--hidden=s3cr3t-value"));
pod.spec.priority = 7;
new StaticPod("scheduler", { node: "cp-0", access: { kind: "simulated", world: ${JSON.stringify(site.world)} }, pod });
`,
    );
    const original = allFiles();
    const output = expectExit(await update("--yes"), 3);
    expect(output).to.include("- spec.priority: 7").and.not.include("s3cr3t");
    expectLines(output, "program");
    expect(allFiles()).to.deep.equal(original);
  });
});
