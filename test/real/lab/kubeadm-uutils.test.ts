// Repairs a kubeadm node whose coreutils are uutils and whose sudo is sudo-rs.

import { expect } from "chai";
import { declare } from "./etcd-project";
import { signCertificates } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { applyVariants } from "./layouts/host-variants";
import { expectExit, Project } from "./project";
import { waitUntil } from "./wait-until";

describe("a kubeadm node with uutils and sudo-rs", function () {
  this.timeout(8 * 60_000);
  let lab: KubeadmLab;
  let host: LabHost;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    host = lab.hosts[0] ?? expect.fail();
    const unfit = await applyVariants([host], ["sudo-rs", "uutils"]);
    if (unfit !== undefined) labOrSkip(this, unfit);
    project = new Project("uutils");
    await project.capture(lab.sshConfig, "cp-0=ops@cp-0");
    declare(project, { "quorate:certificates": {} });
    await project.initStack(project.stack);
    expectExit(await project.up(), 0);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("gets its broken manifest repaired and archived", async () => {
    const manifest = "/etc/kubernetes/manifests/kube-scheduler.yaml";
    await host.run(`sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' ${manifest}`);
    await waitUntil("the scheduler has stopped", async () => (await host.ssh("pidof kube-scheduler")).exitCode === 1);
    expectExit(await project.up(), 0);
    expect(await host.run(`cat ${manifest}`)).not.to.contain("kube-schedulerrrr");
    expect(await host.run(`stat -c %U:%a ${manifest}`)).to.equal("root:600");
    await host.run("pidof kube-scheduler && grep -rq kube-schedulerrrr /var/lib/quorate/archive");
  });

  it("gets its expired certificates renewed with the same CA", async () => {
    const ca = await host.run("cat /etc/kubernetes/pki/ca.crt");
    const expiration = () => host.run("kubeadm certs check-expiration --config /etc/kubernetes-kubeadm.yaml");
    await signCertificates(host, "expired");
    expect(await expiration()).to.contain("<invalid>");
    expectExit(await project.up(), 0);
    await lab.waitHealthy();
    expect(await expiration()).not.to.contain("<invalid>");
    expect(await host.run("cat /etc/kubernetes/pki/ca.crt")).to.equal(ca);
    expectExit(await project.preview("--expect-no-changes"), 0);
  });
});
