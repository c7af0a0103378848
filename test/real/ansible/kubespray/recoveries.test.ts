// Checks with real Ansible and real etcd that recover.sh recovers the hosts with all their data.

import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import type { EtcdFacts, RecoveryRequest } from "../../../../src/kubespray/recovery";
import { loseControlPlane, packCertificates } from "./control-plane";
import { caseTimeoutMs, chooseRecoveries, type LabCase, useKubesprayLab } from "./kubespray-lab";

describe("a kubespray recovery with real Ansible and real etcd", function () {
  this.timeout(caseTimeoutMs);
  const suite = useKubesprayLab();

  async function recover(request: Partial<RecoveryRequest>, facts?: EtcdFacts): Promise<void> {
    const result = await suite.bench.recoverByQuorate(request, facts);
    expect(result.exitCode, result.stdout + result.stderr).to.equal(0);
  }
  const preserved = (index: number) =>
    suite.host(index).run("cat /var/lib/quorate/*/etcd-snapshot.db | tr -cd '[:print:]'");

  const cases: readonly LabCase[] = [
    {
      name: "recovers the first host, whose address is the cluster's endpoint",
      run: async () => {
        const facts = await suite.bench.observedWithIds([0]);
        await suite.bench.reprovision(0);
        await loseControlPlane(suite.host(0));
        await recover({ brokenControlPlane: ["node1"] }, facts);
        await suite.expectRecovered(["etcd2", "etcd3", "node1"]);
        expect(await preserved(1)).to.contain("key299");
        expect(await suite.host(2).run("cat /etc/kubernetes/admin.conf")).to.contain(suite.host(1).address);
      },
    },
    {
      name: "restores a lost quorum on a mount point, and starts a new recovery for the same outage again",
      run: async () => {
        await suite.host(2).run("mount --bind /var/lib/etcd /var/lib/etcd");
        for (const outage of [1, 2]) {
          await suite.lab.etcdctl(`put outage before-outage-${outage}`, suite.host(2));
          await suite.bench.reprovision(0, 1);
          await recover({ brokenEtcd: ["node1", "node2"], source: { kind: "survivor", host: "node3" } });
          await suite.expectRecovered(["node1", "node2", "etcd3"]);
          expect(await preserved(2)).to.contain(`before-outage-${outage}`);
          const { header, kvs } = JSON.parse(await suite.lab.etcdctl("get outage -w json", suite.host(0)));
          expect(atob(kvs[0].value)).to.equal(`before-outage-${outage}`);
          expect(header.revision, "watchers of the old revision must notice").to.be.greaterThan(outage * 1e9);
          renameSync(join(suite.folder, "out"), join(suite.folder, `out-${outage}`));
        }
      },
    },
    {
      name: "restores a snapshot on blank hosts, with the old CAs",
      run: async () => {
        const [path, pkiBackup] = [join(suite.folder, "snapshot.db"), join(suite.folder, "pki.tar.gz")];
        await suite.lab.etcdctl("snapshot save /root/snapshot.db", suite.host(0));
        writeFileSync(path, await suite.host(0).run("base64 -w0 /root/snapshot.db"), "base64");
        writeFileSync(pkiBackup, await packCertificates(suite.host(0)), "base64");
        await suite.bench.reprovision(0, 1, 2);
        for (const host of suite.lab.hosts) {
          await loseControlPlane(host);
          await host.run("rm /usr/local/bin/etcd* /etc/etcd.env /etc/systemd/system/etcd.service");
          await host.run("rm /lib/systemd/system/etcd.service && systemctl daemon-reload");
        }
        const all = ["node1", "node2", "node3"];
        await recover({ brokenEtcd: all, brokenControlPlane: all, source: { kind: "snapshot", path }, pkiBackup });
        await suite.expectRecovered(["etcd1", "node2", "node3"]);
        expect(await suite.host(0).run("cat /proc/$(pgrep -x etcd)/environ")).to.not.contain("QUORATE");
      },
    },
    {
      name: "removes the broken host's member, although the inventory gives that host a healthy member's name",
      run: async () => {
        await suite.bench.reprovision(0);
        const out = suite.bench.writeByQuorate({ brokenEtcd: ["node1"] }, undefined, ["etcd2", "etcd1", "etcd3"]);
        const args = ["-b", "-i", join(out, "hosts.ini"), join(out, "prepare.yml")];
        const result = await suite.bench.runClean("env", ["-C", __dirname, suite.tools.playbook, ...args]);
        expect(result.exitCode, result.stdout + result.stderr).to.equal(0);
        const members = await suite.lab.etcdctl("member list", suite.host(1));
        expect(members.match(/etcd\d/g)).to.have.members(["etcd2", "etcd3"]);
      },
    },
  ];
  for (const one of chooseRecoveries("recover.sh", cases)) it(one.name, one.run);
});
