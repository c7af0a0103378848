// The only control-plane node has regenerated its CAs. With no peer to compare with, only a backup can detect this and restore them.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { declare } from "./etcd-project";
import { projectWithCertificates, regenerateCas } from "./kubeadm-etcd";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { expectExit, type Project } from "./project";

describe("a single control-plane node with regenerated CAs", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let project: Project;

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
    const directory = join(project.folder, "backups");
    const { config } = parse(readFileSync(join(project.folder, "stacks/Pulumi.lab.yaml"), "utf8"));
    const backup = {
      "quorate:topology": "backup",
      "quorate:directory": directory,
      "quorate:nodes": { "cp-0": { access: config["quorate:nodes"]["cp-0"].access } },
      "quorate:etcd": config["quorate:etcd"],
    };
    writeFileSync(join(project.folder, "stacks/Pulumi.backup.yaml"), stringify({ config: backup }));
    await project.succeed("stack", "init", "backup");
    await project.succeed("up", "-s", "backup", "--yes", "--skip-preview");
    declare(project, { "quorate:backups": directory });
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
    const { output } = await project.preview();
    const command = /`quorate (restore-pki --replace-authorities [^`]*)`/.exec(output)?.[1] ?? expect.fail(output);
    await project.succeed(...command.split(" "), "-s", "lab");
    expectExit(await project.up(), 0);

    expect(await authorities()).to.equal(before);
    expect(await host.run("tar -tPf /var/lib/quorate/archive/*-authorities-*")).to.contain("/pki/etcd/ca.key");
    expect(await lab.kubectl("--kubeconfig /root/old.conf get nodes")).to.contain("cp-0");
    expect(expectExit(await project.preview("--expect-no-changes"), 0)).not.to.contain(
      "CA differs from the newest backup",
    );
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

    const { output } = await project.preview();
    const command = /`quorate (restore-pki --replace-authorities [^`]*)`/.exec(output)?.[1] ?? expect.fail(output);
    await project.succeed(...command.split(" "), "-s", "lab");
    expectExit(await project.up(), 0);
    expect(await lab.kubectl("--kubeconfig /root/old.conf get nodes")).to.contain("cp-0");
  });
});
