// One of three real members under systemd is restarted with ETCD_FORCE_NEW_CLUSTER.

import { expect } from "chai";
import { systemdProject } from "./etcd-project";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

describe("a member that was restarted with ETCD_FORCE_NEW_CLUSTER", function () {
  this.timeout(5 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  const host = (index: number) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    project = await systemdProject(lab);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("is named with its setting, and its peers keep their newer data", async () => {
    await lab.writeKeys(20);
    expectExit(await project.up(), 0);
    await host(2).run("echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/etcd.env; systemctl stop etcd");
    await waitUntil("the others accept a write", () => lab.etcdctl("put last acknowledged", host(0)));
    await host(2).run("systemctl start etcd");
    await waitUntil("the others have stopped serving", () =>
      lab.etcdctl("get last", host(0)).then(
        () => false,
        () => true,
      ),
    );
    const named = lab.hosts.flatMap(({ name }) => ["--node", `${name}=${name}`]);
    for (const args of [[], [...named, "--ssh-config", lab.sshConfig]])
      expect(expectExit(await project.run("doctor", ...args), 2))
        .to.include("node3 was started with --force-new-cluster")
        .and.to.include("stop etcd on node3 and delete ETCD_FORCE_NEW_CLUSTER")
        .and.not.to.include("add it again");
    expect(expectExit(await project.up(), 3)).not.to.include("add it again");

    await host(2).run("systemctl stop etcd; sed -i /FORCE_NEW_CLUSTER/d /etc/etcd.env");
    await waitUntil("the others serve again", () => lab.etcdctl("get last", host(0)));
    expectExit(await project.up(), 0);
    for (const member of lab.hosts) expect(await lab.etcdctl("get last", member)).to.include("acknowledged");
  });
});
