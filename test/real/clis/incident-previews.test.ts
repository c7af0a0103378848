// Previews incidents under the real Pulumi CLI. docs/how-to/pulumi-cli.md shows the same previews.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { systemClock } from "../../../src/adapters/system-clock";
import { servePracticeDirector } from "../../../src/bosh/simulated/practice";
import { pksBrokenMaster, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { createSimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { misspeltScheduler } from "../../simulator/worlds";
import { pksProject } from "../lab/etcd-project";
import { labOrSkip, openPksLab, openTimeoutMs, waitUntil } from "../lab/lab";
import { expectExit, Project } from "../lab/project";
import { needPulumi } from "./pulumi-cli";

const guide = fs.readFileSync(path.join(__dirname, "../../../docs/how-to/pulumi-cli.md"), "utf8");

describe("`pulumi preview` of an incident", function () {
  this.timeout(openTimeoutMs);
  let project: Project;
  before(function () {
    needPulumi(this);
  });
  afterEach(() => project?.remove());

  async function expectShown(...texts) {
    const output = expectExit(await project.startPulumi(["preview"]).ended, 0);
    for (const page of [output, guide]) for (const text of texts) expect(page.replace(/ +/g, " ")).to.contain(text);
  }

  it("shows each field of each broken static pod", async () => {
    const site = createSimulatedControlPlane("prod");
    project = site.project;
    await project.initStack("prod");
    expectExit(await project.up(), 0);
    const manager = { node: "cp-0", fileName: "kube-controller-manager.yaml" };
    const flag = "--kubeconfig=/etc/kubernetes/controller-manager";
    await site.inject(
      misspeltScheduler("cp-0"),
      { ...manager, kind: "manifest-edited", from: `${flag}.conf`, to: `${flag}-XXXX.conf` },
      {
        ...manager,
        kind: "manifest-set",
        path: ["spec", "volumes", 3, "hostPath", "path"],
        value: "/etc/kubernetes/WRONG-PKI-DIRECTORY",
      },
    );
    await expectShown(
      'cp-0: kube-scheduler: spec.containers[0].command[0]: "kube-schedulerrrr" => "kube-scheduler"',
      `cp-0: kube-controller-manager: spec.containers[0].command[11]: "${flag}-XXXX.conf" => "${flag}.conf"`,
      'spec.volumes[3].hostPath.path: "/etc/kubernetes/WRONG-PKI-DIRECTORY" => "/etc/kubernetes/pki"',
    );
  });

  it("shows a failing BOSH instance, and a resurrector that was turned off", async () => {
    const authentication = { kind: "basic", client: "ops_manager", secret: "not-a-secret" } as const;
    const options = { port: 0, authentication, wall: systemClock(), speed: 300, seed: "cli" };
    const practice = await servePracticeDirector({ ...options, scenario: "pks-lost-job-directory" });
    try {
      project = new Project("prod");
      const director = {
        environment: `https://127.0.0.1:${practice.served.port}`,
        client: authentication.client,
        clientSecret: authentication.secret,
        caCert: practice.caCertificate,
      };
      const program = `import * as quorate from "./library";
        const director = ${JSON.stringify(director)};
        new quorate.BoshResurrection("resurrector", { director, enabled: true });
        new quorate.BoshDeployment("cluster", { director, deployment: "${pksDeploymentName}" });`;
      fs.writeFileSync(path.join(project.folder, "stacks/index.ts"), program);
      await project.initStack("prod");
      expectExit(await project.up("--target", "resurrector"), 0);
      practice.director.isResurrectionOn = false;
      await expectShown(
        "quorate:index:BoshResurrection resurrector update [diff: ~enabled]",
        `master/${pksBrokenMaster.id}: failing: fluentd`,
      );
    } finally {
      await practice.served.close();
    }
  });

  it("shows the member of a real PKS master that lost etcd's data", async function () {
    const lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
    try {
      const { sshConfig, instanceIds, hosts } = lab;
      project = await pksProject({ sshConfig, instanceIds, hostNames: hosts.map(({ name }) => name) });
      expectExit(await project.up(), 0);
      await hosts[2].run("/var/vcap/bosh/bin/monit stop etcd");
      await waitUntil("etcd has exited", async () => (await hosts[2].run("pgrep -x etcd || true")).trim() === "");
      await hosts[2].run("rm -rf /var/vcap/store/etcd/*");
      await expectShown("master-2: etcd member", "has no data (empty)");
    } finally {
      await lab.close();
    }
  });
});
