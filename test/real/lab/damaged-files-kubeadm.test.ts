// Overwrites etcd's files on two of three kubeadm nodes, and runs the restore that quorate prints.

import { expect } from "chai";
import { CountingWriter } from "./counting-writer";
import { damageAndKill, printedRestore } from "./damaged-files";
import { leadThrough } from "./etcd-lab";
import { projectWithCertificates } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project, type RunningCommand } from "./project";

describe("members with damaged files on three kubeadm nodes", function () {
  this.timeout(openTimeoutMs);
  let lab: KubeadmLab | undefined;
  let project: Project | undefined;
  let writer: CountingWriter | undefined;
  let restore: RunningCommand | undefined;
  after(async () => {
    // After a timeout, this puts the command's output into the log.
    restore?.child.kill("SIGKILL");
    await restore?.ended;
    await writer?.stop();
    project?.remove();
    await lab?.close();
  });

  it("restores from the survivor if both files are overwritten on two members", async function () {
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    const { etcdctl, hosts } = lab;
    const [survivor, ...others] = hosts as [LabHost, ...LabHost[]];
    project = await projectWithCertificates(lab);
    writer = new CountingWriter(hosts);
    await leadThrough(etcdctl, hosts, survivor);
    await writer.waitForWrites();
    await Promise.all(others.map((host) => host.run(damageAndKill("both files are overwritten"))));
    await waitUntil("the survivor has no leader", async () =>
      (await etcdctl("endpoint status", survivor)).includes("no leader"),
    );
    const command = printedRestore((await project.preview()).output, "--survivor");
    expect(command).to.include(survivor.name);
    restore = project.start([...command, "--yes"]);
    expectExit(await restore.ended, 0);
    await lab.waitHealthy();
    await writer.expectNoLoss(etcdctl, hosts);
    for (const host of others) await host.run("ls /var/lib/etcd-archive/*/member/snap/db");
  });
});
