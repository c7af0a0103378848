// Ill health, saved plans and verdicts under the real Pulumi CLI, with a program that declares no files, renewal, backups or etcd.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { openWorldFile } from "../../../src/simulator";
import { worldAfter } from "../../conformance/previews/cases";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { misspeltScheduler } from "../../simulator/worlds";
import { expectExit } from "../lab/project";
import { needPulumi } from "./pulumi-cli";

const onAllNodes = (fault: object) => ["cp-0", "cp-1", "cp-2"].map((node) => ({ ...fault, node }));
const stopped = { kind: "service-stopped", node: "cp-2", service: "kubelet" } as const;
const labelled = (node: string) =>
  ({
    kind: "manifest-set",
    node,
    fileName: "kube-controller-manager.yaml",
    path: ["metadata", "labels", "debug"],
    value: "yes",
  }) as const;

describe("the health of a control plane under the Pulumi CLI", function () {
  this.timeout(900_000);
  let site: SimulatedControlPlane;
  const inProject = (name: string) => path.join(site.project.folder, name);
  const pulumi = (...args: string[]) => site.project.startPulumi(args).ended;
  const up = (...args: string[]) => pulumi("up", "--yes", "--skip-preview", ...args);
  const checkDrift = () => pulumi("refresh", "--preview-only", "--expect-no-changes");
  const startFrom = (...faults) =>
    openWorldFile(site.world).change(() => ({ world: worldAfter(faults), result: undefined }));
  const node = (name: string) => openWorldFile(site.world).read().nodes[name];
  const diagnostics = (output: string) => output.split(/^(?:Diagnostics|Resources):$/m)[1].trim();
  const write = (more = "", options = "{}") =>
    fs.writeFileSync(
      inProject("stacks/index.ts"),
      `import * as quorate from "./library";
      const access = { kind: "simulated", world: ${JSON.stringify(site.world)} } as const;
      const nodes = [0, 1, 2].map((n) => ["cp-" + n, { access, values: { address: "10.0.0.1" + (n + 1) } }]);
      const staticPods = quorate.readStaticPods("demo/manifests");
      const services = { containerd: {}, kubelet: {} };
      new quorate.ControlPlane("prod", { nodes: Object.fromEntries(nodes), staticPods, services, ${more} }, ${options});`,
    );

  before(async function () {
    needPulumi(this);
    site = createSimulatedControlPlane("own");
    fs.rmSync(inProject("stacks/Pulumi.own.yaml"));
    write();
    await site.project.initStack("own");
    expect(expectExit(await up(), 0)).to.contain("not protected by this program");
  });
  beforeEach(() => write());
  after(() => site?.project.remove());

  it("passes the drift check only while the nodes work", async () => {
    expect(expectExit(await checkDrift(), 0)).not.to.contain("not protected");
    await startFrom(...onAllNodes({ kind: "power-lost" }));
    expectExit(await pulumi("refresh", "--yes", "--skip-preview"), 0);
    expect(expectExit(await checkDrift(), 7)).to.contain("cp-0 is unreachable");
  });

  it("reports a deleted key and expired certificates", async () => {
    await startFrom(...onAllNodes({ kind: "file-removed", path: "/etc/kubernetes/pki/sa.key" }));
    expect(expectExit(await pulumi("preview", "--expect-no-changes"), 7)).to.contain("sa.key");
    await startFrom(...onAllNodes({ kind: "certificates-expired" }));
    expect(expectExit(await up(), 1)).to.contain("(certificate-expired)");
  });

  it("runs a saved plan only with its steps, and ends with the verdict", async () => {
    const plan = inProject("plan.json");
    await startFrom(misspeltScheduler("cp-0"));
    expectExit(await pulumi("preview", "--save-plan", plan), 0);
    await site.inject(labelled("cp-1"));
    const before = [node("cp-0").manifests, node("cp-1").manifests];
    const refused = await up("--plan", plan);
    expect(refused.exitCode).not.to.equal(0);
    expect(refused.output).to.match(/violates plan: properties changed: ..plannedSteps/);
    expect([node("cp-0").manifests, node("cp-1").manifests]).to.deep.equal(before);
    expectExit(await pulumi("preview", "--save-plan", plan), 0);
    const lines = diagnostics(expectExit(await up("--plan", plan), 0)).split("\n");
    expect(lines.at(-1)).to.contain("All 3 nodes are in sync");
    // The state now has that input.
    expectExit(await site.project.preview("--expect-no-changes"), 0);
  });

  it("lets --exclude spare every row of a preview", async () => {
    await startFrom(misspeltScheduler("cp-0"), stopped);
    const { steps } = JSON.parse(expectExit(await pulumi("preview", "--json"), 0));
    const rows = steps.filter(({ op }) => op === "update").map(({ urn }) => urn);
    expect(rows).to.have.length(1);
    const before = [node("cp-0"), node("cp-2")];
    expectExit(await up("--exclude", rows[0]), 0);
    expect([node("cp-0"), node("cp-2")]).to.deep.equal(before);
  });

  it("leaves an ignored part alone", async () => {
    await startFrom(misspeltScheduler("cp-0"), stopped);
    write("", `{ ignoreChanges: ['nodes["cp-2"].services.kubelet'] }`);
    expectExit(await up(), 0);
    expect(node("cp-2").services.kubelet.state).to.equal("stopped");
  });

  it("groups faults, edits and working changes, and repairs only the faults with repairsOnly", async () => {
    await startFrom(misspeltScheduler("cp-0"), labelled("cp-1"));
    const manifest = inProject("stacks/demo/manifests/kube-apiserver.yaml");
    fs.writeFileSync(manifest, fs.readFileSync(manifest, "utf8").replace("  labels:\n", '$&    owner: "ops"\n'));
    expect(diagnostics(expectExit(await pulumi("preview"), 0))).to.match(/1 fault[\s\S]* edit[\s\S]*1 working change/);
    const others = () => [node("cp-1").manifests, node("cp-0").manifests["kube-apiserver.yaml"]];
    const before = others();
    write("repairsOnly: true");
    expect(expectExit(await up(), 0)).to.contain("cp-0: write /etc/kubernetes/manifests/kube-scheduler.yaml");
    expect(others()).to.deep.equal(before);
  });
});
