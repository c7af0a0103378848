// The only control-plane node has regenerated its CAs. With no peer to compare with, only a backup can detect this and restore them.

import { join } from "node:path";
import { expect } from "chai";
import { acceptWords } from "../../printed-ids";
import { declare } from "./etcd-project";
import { projectWithCertificates, regenerateCas } from "./kubeadm-etcd";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups, printedCaRestore } from "./restore-project";

describe("a single control-plane node with regenerated CAs", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let project: Project;
  let identity: string;

  async function followPrintedRestore(): Promise<void> {
    const command = [...printedCaRestore((await project.preview()).output), "-s", "lab", "--identity", identity];
    await project.succeed(...command, ...acceptWords(expectExit(await project.run(...command), 3), "replace-files"));
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("gets its old CAs back from the backup, with owner and mode, and accepts an old kubeconfig again", async () => {
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    project = await projectWithCertificates(lab);
    identity = await declareBackups(project, { kind: "directory", path: join(project.folder, "backups") });
    await project.succeed("backup", "create", "-s", "lab");
    expectExit(await project.up(), 0);
    for (const command of ["preview", "doctor"])
      expect(await project.succeed(command, "-s", "lab")).to.match(
        /expires in 36\d days.*\n.*the newest backup is less than an hour old/,
      );
    const authorities = () =>
      host.run("cd /etc/kubernetes/pki; set -- *ca.* etcd/ca.*; sha256sum $@; stat -c '%a %U:%G' $@");
    await host.run("cp /etc/kubernetes/admin.conf /root/old.conf; chown :ops /etc/kubernetes/pki/ca.key");
    const before = await authorities();

    await regenerateCas(host);
    await followPrintedRestore();
    expectExit(await project.up(), 0);

    expect(await authorities()).to.equal(before);
    expect(await host.run("tar -tPf /var/lib/quorate/archive/*-authorities-*")).to.contain("/pki/etcd/ca.key");
    expect(await lab.kubectl("--kubeconfig /root/old.conf get nodes")).to.contain("cp-0");
    expectExit(await project.preview("--expect-no-changes"), 0);
  });

  it("signs nothing after kubeadm has regenerated the certificate directory, and recovers by the printed command", async () => {
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    const kubeconfigs = () => host.run("sha256sum /etc/kubernetes/*.conf");
    const before = await kubeconfigs();
    await host.run(
      "rm -rf /etc/kubernetes/pki; kubeadm init phase certs all --config /etc/kubernetes-kubeadm.yaml; sync",
    );
    declare(project, { "quorate:certificates": undefined });
    await host.run("systemctl stop kubelet");
    expect(expectExit(await project.up(), 3)).to.contain("certificates-ca-replaced");
    expect(await host.run("systemctl is-active kubelet || true")).to.contain("inactive");
    declare(project, { "quorate:certificates": {} });

    await host.powerOff();
    await host.powerOn();
    expect(expectExit(await project.up(), 3)).to.contain("certificates-ca-replaced");
    expect(await kubeconfigs()).to.equal(before);

    await followPrintedRestore();
    expectExit(await project.up(), 0);
    expect(await lab.kubectl("--kubeconfig /root/old.conf get nodes")).to.contain("cp-0");
  });
});
