// A production cluster with three control-plane nodes: everyday events are neither drift nor a problem, and its users lose nothing in a repair.

import { readFileSync } from "node:fs";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { loseData, memberIds } from "./kubeadm-etcd";
import { waitUntil } from "./lab";
import { AdoptedLifelikeLab } from "./lifelike/adopted";
import { vrrpPassword } from "./lifelike/setup";

type Site = AdoptedLifelikeLab;

async function rebootEach(site: Site): Promise<void> {
  for (const host of site.lab.hosts) {
    await site.reboot(host);
    // Until its kubelet reports, the API still has the pods' status from before the reboot.
    const bootId = await host.run("cat /proc/sys/kernel/random/boot_id");
    const reported = () => site.lab.kubectl(`get node ${host.name} -o jsonpath={.status.nodeInfo.bootID}`);
    await waitUntil("the kubelet reports", async () => (await reported()) === bootId, {
      deadlineMs: 180_000,
      everyMs: 1000,
    });
    await site.expectAllWell();
  }
}

async function updatePackage(site: Site): Promise<void> {
  await site.updatePackage();
  await site.expectAllWell();
}

async function replaceWipedMember(site: Site): Promise<void> {
  const before = await memberIds(site.lab);
  await loseData(site.host(1), "restarted");
  await site.cluster.expect(0, "up", "--yes", "--skip-preview");
  await site.expectAllWell();
  const after = await memberIds(site.lab);
  expect(after).to.have.lengthOf(3);
  expect(after.filter((id) => before.includes(id))).to.have.lengthOf(2);
}

async function renewExpiredCertificates(site: Site): Promise<void> {
  await site.expireCertificates();
  await site.cluster.expect(0, "up", "--yes", "--skip-preview");
  await site.expectAllWell();
}

async function recoverLostQuorum(site: Site): Promise<void> {
  const { lab, cluster } = site;
  // Only the leader is sure to have every acknowledged write.
  const id = /^(\w+), started, cp-0,/m.exec(await lab.etcdctl("member list", site.host(0)))?.[1];
  await Promise.any(lab.hosts.map((host) => lab.etcdctl(`move-leader ${id}`, host)));
  await Promise.all([1, 2].map((index) => loseData(site.host(index), "restarted")));
  const refusal = async () =>
    expect((await cluster.run("preview")).output).to.contain("quorate restore --survivor cp-0");
  await waitUntil("the preview offers a restore", refusal, { deadlineMs: 120_000 });
  await cluster.expect(0, "restore", "--survivor", "cp-0", "--yes");
  await site.expectAllWell();
}

async function restoreToTime(site: Site): Promise<void> {
  const { lab, cluster, witness } = site;
  const stream = cluster.start("backup", "stream");
  let atMs: number;
  try {
    await waitUntil("the journal has a backup", async () => stream.output().includes("stored backup"), {
      deadlineMs: 180_000,
    });
    await lab.kubectl("create configmap earlier -n shop");
    // The journal knows the time of a write to within three seconds.
    atMs = Math.ceil(Date.now() / 1000) * 1000 + 3000;
    await waitUntil("the time has passed", async () => Date.now() > atMs + 3000);
    await lab.kubectl("create configmap later -n shop");
  } finally {
    stream.child.kill("SIGTERM");
    await stream.ended;
  }
  await cluster.expect(0, "restore", "--at", new Date(atMs).toISOString(), "--roll-back", "--yes");
  expect(witness.mayLoseWritesSince(atMs - 3000)).to.be.above(0);
  await site.expectAllWell();
  const names = await lab.kubectl("get configmaps -n shop -o name");
  expect(names).to.contain("configmap/earlier").and.not.to.contain("configmap/later");
}

const events = [
  { name: "a reboot of each node", happen: rebootEach },
  { name: "a package update", happen: updatePackage },
  { name: "up has replaced a wiped member", happen: replaceWipedMember },
  { name: "up has renewed expired certificates", happen: renewExpiredCertificates },
  { name: "a lost quorum is restored from the survivor", happen: recoverLostQuorum },
  { name: "a restore to a time", happen: restoreToTime },
];

describe("a lifelike cluster with three control-plane nodes", function () {
  this.timeout(20 * 60_000);
  const site = new AdoptedLifelikeLab(3);

  it("has no drift and no problem after init", () => site.expectAllWell());

  it("has its pods and mounted files in the project, but no credential in plain text", async () => {
    const project = site.cluster
      .files()
      .map((file) => readFileSync(file, "utf8"))
      .join("\n");
    for (const text of ["haproxy:2.6", "kube-vip-stand-in", "keepalived.conf", "request.user == 'contractor'"])
      expect(project.includes(text), text).to.equal(true);
    const encryptionKey = await site.host(0).run("sed -n 's/.*secret: //p' /etc/kubernetes/enc/enc.yaml");
    for (const text of [vrrpPassword, encryptionKey]) expect(project.includes(text), text).to.equal(false);
  });

  for (const { name, happen } of chooseCases("lifelike events", events, () => ""))
    it(`has no drift, no problem and a satisfied witness after ${name}`, () => happen(site));
});
