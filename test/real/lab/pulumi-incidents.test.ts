// Incident reports under the real Pulumi CLI, on real hosts: a preview, an up, and a preview without changes.

import { expect } from "chai";
import { InlinePulumi } from "../clis/pulumi-cli";
import { BoshProject } from "./bosh-project";
import { waitForCrash } from "./crashed-pod";
import { labOrSkip, openKubeadmLab, openPksLab, openTimeoutMs, waitUntil } from "./lab";
import { installFluentd, labDeployment, serveLabDirector } from "./pks-director";
import { Project } from "./project";

const manifests = "/etc/kubernetes/manifests";

describe("an incident on real hosts under the Pulumi CLI", function () {
  this.timeout(openTimeoutMs);
  let pulumi: InlinePulumi;
  const cleanUps = [];

  before(async function () {
    pulumi = await InlinePulumi.open(this);
  });
  afterEach(async () => {
    while (cleanUps.length > 0) await cleanUps.pop()();
  });

  it("repairs the scheduler and the controller manager of a kubeadm node", async function () {
    const lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    const project = new Project("lab");
    cleanUps.push(
      () => lab.close(),
      () => project.remove(),
    );
    await project.capture(lab.sshConfig, "cp-0=root@cp-0");
    await project.initStack("lab");
    await pulumi.run(project, "up");
    const flag = "--kubeconfig=/etc/kubernetes/controller-manager";
    await lab.hosts[0].run(`
      sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' ${manifests}/kube-scheduler.yaml
      sed -i -e 's#${flag}.conf#${flag}-XXXX.conf#' -e 's#path: /etc/kubernetes/pki$#path: /etc/kubernetes/WRONG-PKI-DIRECTORY#' \\
        ${manifests}/kube-controller-manager.yaml`);
    for (const pod of ["kube-scheduler-cp-0", "kube-controller-manager-cp-0"]) await waitForCrash(lab, pod);
    await lab.kubectl("create deployment app --image=registry.local/app:1 --replicas=2");

    await pulumi.expectRepair(project, [
      'cp-0: kube-scheduler: spec.containers[0].command[0]: "kube-schedulerrrr" => "kube-scheduler"',
      `"${flag}-XXXX.conf" => "${flag}.conf"`,
      'hostPath.path: "/etc/kubernetes/WRONG-PKI-DIRECTORY" => "/etc/kubernetes/pki"',
    ]);
    await waitUntil(
      "the pods to be created and scheduled",
      async () => (await lab.kubectl("get deployment app --no-headers")).includes("2/2"),
      { deadlineMs: 120_000 },
    );
  });

  it("replaces only the VM of the PKS master that lost a job directory", async function () {
    const lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
    cleanUps.push(() => lab.close());
    await installFluentd(lab);
    const front = await serveLabDirector(lab, { isResurrectorDeployed: true });
    const site = new BoshProject(lab, front);
    cleanUps.push(
      () => front.served.close(),
      () => site.remove(),
    );
    await site.declare();
    await front.breakFluentd(2);
    const cids = () => front.director.deployment(labDeployment).instances.map(({ vm }) => vm?.cid);
    const before = cids();

    const shown = ["/var/vcap/jobs/fluentd/bin/ctl is missing", `delete-vm ${before[2]}`];
    await pulumi.expectRepair(site.project, shown, site.environment());
    expect(cids().filter((cid) => !before.includes(cid))).to.deep.equal([cids()[2]]);
    await lab.waitHealthy();
  });
});
