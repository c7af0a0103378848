// Runs each program in stacks/examples under the embedded engine. The contract runs kubespray.ts and the simulated stack.

import * as fs from "node:fs";
import { expect } from "chai";
import { systemClock } from "../../../src/adapters/system-clock";
import { servePracticeDirector } from "../../../src/bosh/simulated/practice";
import { pksBrokenMaster, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { packageRoot } from "../../../src/core/package-root";
import {
  advance,
  createWorld,
  createWorldFile,
  injectFault,
  kubeadmNodes,
  kubeadmTopology,
} from "../../../src/simulator";
import { misspeltScheduler } from "../../simulator/worlds";
import { ExampleProject, readExample } from "../../stacks/example-project";
import { programContract } from "../../stacks/program-contract";

describe("programs under the embedded engine", function () {
  this.timeout(600_000);
  programContract("quorate");
});

describe("the examples", function () {
  this.timeout(300_000);
  const nodes = kubeadmNodes(3);
  let project: ExampleProject;
  beforeEach(() => {
    project = new ExampleProject("quorate");
  });
  afterEach(() => project.remove());

  /** Creates a project whose nodes are simulated, with a broken scheduler. */
  async function simulate(example: string, config: object = {}): Promise<void> {
    await project.create(
      readExample(example).replace(/kind: "ssh"[^}]*/, 'kind: "simulated", world: "world.json"'),
      config,
    );
    const path = "/etc/crictl.yaml";
    const text = project.read(`stacks/files/common${path}`);
    const files = nodes.map(({ name }) => ({ kind: "file-written", node: name, path, text }) as const);
    const world = createWorld(kubeadmTopology(nodes), "example");
    const broken = [...files, misspeltScheduler("cp-0")].reduce(injectFault, world);
    createWorldFile(project.at("stacks/world.json"), advance(broken, 60));
  }

  it("are all tested", () => {
    const tested = ["kubeadm.ts", "kubespray.ts", "machines.ts", "pks.ts", "simulated"];
    expect(fs.readdirSync(`${packageRoot}/stacks/examples`)).to.have.members(tested);
  });

  it("kubeadm.ts repairs a static pod and checks etcd", async () => {
    await simulate("kubeadm.ts", { backupRecipient: "age1simulated" });
    expect(await project.up())
      .to.contain("repaired cp-0")
      .and.contain("3 of 3 voters")
      .and.not.contain("not protected");
  });

  it("machines.ts waits for the machines, and then repairs them", async () => {
    const addresses = Object.fromEntries(nodes.map(({ name, address }) => [name, address]));
    await simulate("machines.ts", { sshKey: "unused", list: `echo '${JSON.stringify(addresses)}'` });
    expect(await project.preview())
      .to.contain("cannot plan yet")
      .and.not.contain("in sync");
    expect(await project.up()).to.contain("repaired cp-0");
  });

  it("pks.ts turns the resurrector back on", async () => {
    const authentication = { kind: "basic", client: "ops", secret: "not-a-secret" } as const;
    const options = { scenario: "pks-lost-job-directory", port: 0, authentication, speed: 300, seed: "example" };
    const { director, served, caCertificate } = await servePracticeDirector({ ...options, wall: systemClock() });
    try {
      const { vm } = director.instance(pksDeploymentName, pksBrokenMaster.group, pksBrokenMaster.id);
      for (const job of vm?.processes ?? []) Object.assign(job, { state: "running", hasJobDirectory: true });
      director.isResurrectionOn = false;
      Object.assign(project.env, {
        BOSH_ENVIRONMENT: `https://127.0.0.1:${served.port}`,
        BOSH_CLIENT: authentication.client,
        BOSH_CLIENT_SECRET: authentication.secret,
        BOSH_CA_CERT: caCertificate,
        BOSH_ALL_PROXY: undefined,
      });
      await project.create(readExample("pks.ts"), { deployment: pksDeploymentName });
      await project.up();
      expect(director.isResurrectionOn).to.equal(true);
    } finally {
      await served.close();
    }
  });
});
