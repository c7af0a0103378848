// Repairs members whose data and write-ahead log are on their own disks, on three real hosts. etcd runs as an ordinary user.

import { expect } from "chai";
import { extendEtcd, systemdProject } from "./etcd-project";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

const moveToOwnDisks = `set -e
systemctl stop etcd
for disk in /data /wal /conf; do mkdir -p $disk; mount -t tmpfs -o size=2g,mode=755 none $disk; mkdir $disk/lost+found; done
mv /var/lib/etcd /data/etcd
mv /data/etcd/member/wal /wal/etcd
chown -R daemon:daemon /data/etcd /wal/etcd
chmod -R a+rX /etc/ssl/etcd
sed -i s/^User=.*/User=daemon/ /etc/systemd/system/etcd.service
sed -i -e 's#^ETCD_DATA_DIR=.*#ETCD_DATA_DIR=/data/etcd#' -e '$a ETCD_WAL_DIR=/wal/etcd' /etc/etcd.env
mv /etc/etcd.env /conf; ln -s /conf/etcd.env /etc/etcd.env
mount -o remount,size=4m /conf
systemctl daemon-reload
systemctl start --no-block etcd`;

describe("etcd with its data and its log on separate disks", function () {
  this.timeout(15 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let digest: string;
  const host = (index: number) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    await lab.writeKeys(100);
    digest = await lab.keysDigest(host(0));
    await Promise.all(lab.hosts.map((each) => each.run(moveToOwnDisks)));
    await lab.waitHealthy();
    project = await systemdProject(lab);
    extendEtcd(project, { dataDirectory: "/data/etcd", walDirectory: "/wal/etcd", owner: "daemon:daemon" });
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  async function expectRepaired(): Promise<void> {
    expectExit(await project.up(), 0);
    for (const each of lab.hosts) {
      await waitUntil(`${each.name} has every key`, async () => (await lab.keysDigest(each)) === digest);
      await each.run("ls /wal/etcd/*.wal && test ! -e /data/etcd/member/wal");
    }
  }

  it("leaves a member that lost its data directory alone while its configuration's disk is full, then replaces it", async () => {
    await host(2).run("systemctl stop etcd; rm -r /data/etcd; cat /dev/zero > /conf/filler || true");
    const refused = await project.up();
    expect(refused.output).to.contain("etcd-node-unready").and.to.contain("/etc/etcd.env");
    expect(await host(0).run("journalctl -u etcd | grep -c 'removed member' || true")).to.equal("0");
    await host(2).run("ls /wal/etcd/*.wal && rm /conf/filler");
    await expectRepaired();
    await host(2).run("ls /data/etcd-archive/*/wal/*.wal /wal/etcd-archive/*/wal/*.wal");
  });

  it("replaces a member whose log is deleted while it runs", async () => {
    await lab.lead(host(0));
    await host(1).run("rm -r /wal/etcd");
    await expectRepaired();
  });

  it("restores from a survivor after one member lost its log and another its data", async () => {
    await host(1).run("systemctl stop etcd; rm /wal/etcd/*");
    await host(2).run("systemctl stop etcd; rm -r /data/etcd/member");
    await host(0).run("systemctl stop etcd");
    extendEtcd(project, { restore: { name: "two-disks", source: { kind: "survivor", node: host(0).name } } });
    await expectRepaired();
    await host(0).run("cd /data/etcd-archive/*/ && ls member/snap/db wal/*.wal");
  });
});
