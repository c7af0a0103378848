// The five incident reports under the real Pulumi CLI, on simulated nodes: a preview, an up, and a preview without changes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { systemClock } from "../../../src/adapters/system-clock";
import { type ServedPractice, servePracticeDirector } from "../../../src/bosh/simulated/practice";
import { cfDeploymentName, pksBrokenMaster, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { mapValues } from "../../../src/core/json";
import { advance, createWorldFile, injectFault, openWorldFile } from "../../../src/simulator";
import { trueCluster } from "../../../src/simulator/checkers/truth";
import { setUpScenario } from "../../../src/simulator/rehearsal/scenario-subject";
import { scenarioSchema } from "../../../src/simulator/scenario";
import { InProcessProject } from "../../cli/in-process";
import { createSimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";
import { openTimeoutMs } from "../lab/lab";
import { expectExit } from "../lab/project";
import { InlinePulumi } from "./pulumi-cli";

describe("an incident under the Pulumi CLI", function () {
  this.timeout(300_000);
  let pulumi: InlinePulumi;
  let project: InProcessProject;
  let practice: ServedPractice | undefined;

  before(async function () {
    this.timeout(openTimeoutMs);
    pulumi = await InlinePulumi.open(this);
  });
  afterEach(async () => {
    project?.remove();
    await practice?.served.close();
    practice = undefined;
  });

  const write = (name, text) => fs.writeFileSync(path.join(project.folder, "stacks", name), text);

  /** Serves a director with the scenario's fault, and creates a stack for it. */
  async function openDirector(scenario, settings) {
    const authentication = { kind: "basic", client: "ops_manager", secret: "not-a-secret" } as const;
    const options = { scenario, port: 0, authentication, wall: systemClock(), speed: 300, seed: "cli" };
    practice = await servePracticeDirector(options);
    const environment = `https://127.0.0.1:${practice.served.port}`;
    const director = { environment, client: authentication.client, caCert: practice.caCertificate };
    const config = Object.entries({ director, monitorIntervalSeconds: 1, ...settings });
    project = new InProcessProject("prod");
    write("Pulumi.prod.yaml", stringify({ config: Object.fromEntries(config.map(([k, v]) => [`quorate:${k}`, v])) }));
    await project.initStack("prod");
    await project.succeed(
      "config",
      "set",
      "--stack",
      "prod",
      "--secret",
      "quorate:clientSecret",
      authentication.secret,
    );
    return practice.director;
  }

  const worldFile = () => path.join(project.folder, "world.json");
  const cluster = () => trueCluster(openWorldFile(worldFile()).read().etcd);

  function declare({ nodes, etcd }) {
    const access = { kind: "simulated", world: worldFile() };
    const inputs = JSON.stringify({ nodes: mapValues(nodes, (node) => ({ ...node, access })), etcd });
    write("index.ts", `import { ControlPlane } from "./library";\nnew ControlPlane("masters", ${inputs});`);
  }

  /** Adopts a healthy cluster, and then damages the data of these members. */
  async function loseMembers(world, controlPlane, lost) {
    project = new InProcessProject("prod");
    createWorldFile(worldFile(), world);
    declare(controlPlane);
    await project.initStack("prod");
    await pulumi.run(project, "up");
    const faults = lost.map((node) => ({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } }));
    await openWorldFile(worldFile()).change((before) => ({
      world: advance(faults.reduce(injectFault, before), 120),
      result: undefined,
    }));
  }

  // These instances have no shell, so the VM is deleted as in the report. real/lab/pulumi-incidents.test.ts leaves that to `up`.
  it("shows the PKS master that lost a job directory, and recreates its deleted VM", async () => {
    const settings = { topology: "pks", deployment: pksDeploymentName, masters: "none", quorumGroups: ["master"] };
    const director = await openDirector("pks-lost-job-directory", settings);
    const name = `master/${pksBrokenMaster.id}`;
    expect(await pulumi.run(project, "preview")).to.contain(`${name}: failing: fluentd`);
    const master = director.instance(pksDeploymentName, pksBrokenMaster.group, pksBrokenMaster.id);
    director.startDeleteVm(master.vm.cid, { user: "operator", contextId: "" });
    director.clock.advance(60_000);
    await pulumi.expectRepair(project, [name]);
    expect(master.vm.processes.find((job) => job.name === "fluentd")).to.include({ state: "running" });
  });

  it("replaces the member of a PKS master that lost etcd's data", async () => {
    const topology = { kind: "etcd", runner: "monit", members: 3, version: "3.3.27" };
    const scenario = scenarioSchema.parse({ version: 1, name: "pks", title: "PKS", topology, faults: [] });
    const { world, subject } = setUpScenario(scenario);
    await loseMembers(world, subject.controlPlane, ["cp-2"]);
    const { revision } = cluster();
    await pulumi.expectRepair(project, ["cp-2: etcd member cp-2", "remove member", "add member cp-2"]);
    expect(cluster().revision).to.be.at.least(revision);
    expect(cluster().origin).not.to.equal("restored");
  });

  it("repairs the static pods of a kubeadm node", async () => {
    const site = createSimulatedControlPlane("prod");
    project = site.project;
    await project.initStack("prod");
    await pulumi.run(project, "up");
    const manager = { node: "cp-0", fileName: "kube-controller-manager.yaml" };
    const hostPath = ["spec", "volumes", 3, "hostPath", "path"];
    const flag = "--kubeconfig=/etc/kubernetes/controller-manager";
    await site.inject(
      misspeltScheduler("cp-0"),
      { ...manager, kind: "manifest-edited", from: `${flag}.conf`, to: `${flag}-XXXX.conf` },
      { ...manager, kind: "manifest-set", path: hostPath, value: "/etc/kubernetes/WRONG-PKI-DIRECTORY" },
      { kind: "service-stopped", node: "cp-1", service: "kubelet" },
    );
    await pulumi.expectRepair(project, [
      'cp-0: kube-scheduler: spec.containers[0].command[0]: "kube-schedulerrrr" => "kube-scheduler"',
      `cp-0: kube-controller-manager: spec.containers[0].command[11]: "${flag}-XXXX.conf" => "${flag}.conf"`,
      'hostPath.path: "/etc/kubernetes/WRONG-PKI-DIRECTORY" => "/etc/kubernetes/pki"',
      "cp-1: kubelet is stopped",
      "cp-1: start kubelet",
    ]);
    const { nodes } = openWorldFile(site.world).read();
    expect(JSON.stringify(nodes["cp-0"].manifests)).not.to.match(/schedulerrrr|XXXX|WRONG/);
    expect(nodes["cp-1"].services.kubelet.state).to.equal("running");
  });

  it("restores a kubespray cluster that lost three of five members from a survivor", async () => {
    await loseMembers(kubeadmWorld(5), etcdDeclaration({}, 5), ["cp-0", "cp-1", "cp-2"]);
    expect(await pulumi.run(project, "preview")).to.contain("blocked (etcd-quorum-lost)");
    declare(etcdDeclaration({ restore: { name: "incident", source: { kind: "survivor", node: "cp-3" } } }, 5));
    await pulumi.expectRepair(project, ["cp-0, cp-1, cp-2: the etcd member's data is damaged", "cp-3: restore"]);
    expect(cluster()).to.include({ origin: "restored" });
  });

  it("turns the resurrector on, and brings back the VMs of a Cloud Foundry zone", async () => {
    const foundation = { zones: ["az1", "az2", "az3"], release: "2.4", blobstore: { kind: "external" } };
    const settings = { topology: "cloud-foundry", deployment: cfDeploymentName, foundation, massRecovery: "az2" };
    const director = await openDirector("zone-outage-without-singletons", settings);
    director.isResurrectionOn = false;
    await pulumi.expectRepair(project, ["turn the resurrector on", "scan for unresponsive"]);
    expect(director.isResurrectionOn).to.equal(true);
    const { instances } = director.deployment(cfDeploymentName);
    expect(instances.filter(({ vm }) => vm?.isPoweredOn !== true)).to.deep.equal([]);
  });

  it("gives no all-clear while another config disables the resurrector, and leaves that config alone", async () => {
    const director = await openDirector("zone-outage-without-singletons", {});
    const inputs = `{ director: { ...config.requireObject("director"), clientSecret: config.requireSecret("clientSecret") }`;
    write(
      "index.ts",
      `import { Config } from "@pulumi/pulumi";
      import { BoshResurrection } from "./library";
      const config = new Config();
      new BoshResurrection("resurrector", ${inputs}, enabled: true, deployments: ["${cfDeploymentName}"] });`,
    );
    await pulumi.run(project, "up");
    const content = `rules: [{ enabled: false, include: { deployments: [${cfDeploymentName}] } }]`;
    director.configs.store({ type: "resurrection", name: "maintenance", content, nowMs: 0 });
    expect(expectExit(await pulumi.start(project, "check").ended, 1)).to.contain("config 'maintenance' disables it");
    expect(expectExit(await pulumi.start(project, "up").ended, 1))
      .to.contain("bosh delete-config --type=resurrection --name=maintenance")
      .and.contain("run `quorate up`");
    expect(director.configs.latest({ type: "resurrection" })).to.have.length(1);
  });
});
