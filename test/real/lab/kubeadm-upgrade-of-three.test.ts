// The real `kubeadm upgrade` of three nodes, one after the other, killed at each of its phases.

import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { type Moment, moments, UpgradedLab } from "./lifelike/kubeadm-upgrade";
import { newerImages } from "./upgrade";

describe("a real kubeadm upgrade of three nodes, which is killed and started again", function () {
  this.timeout(20 * 60_000);
  const upgrade = new UpgradedLab(3);
  const { site } = upgrade;
  const recoversAt = (moment: Moment) =>
    it(`recovers when kubeadm is killed on cp-0 ${moment.name}`, async () => {
      await upgrade.killAt(site.host(0), moment);
      await upgrade.expectRecovery();
    });
  const { preflight, certificates, etcd, apiServer, controllerManager, scheduler, ...later } = moments;

  chooseCases("early kubeadm phases on three", [preflight, certificates], () => "early").forEach(recoversAt);
  recoversAt(etcd);

  it("leaves cp-0 alone while kubeadm runs, and gets encryption and the audit log back once kubeadm is killed", async () => {
    await upgrade.upgrade(site.host(0), apiServer);
    await upgrade.expectLeftAlone(site.host(0));
    await upgrade.kill(site.host(0));
    await upgrade.expectRecovery();
  });

  chooseCases("late kubeadm phases on three", Object.values(later), () => "late").forEach(recoversAt);

  it("recovers when kubeadm is killed on cp-1 at the scheduler, and the old manifest of etcd is put back on cp-2", async () => {
    await upgrade.upgrade(site.host(0));
    await upgrade.killAt(site.host(1), scheduler);
    await upgrade.killAt(site.host(2), etcd);
    await upgrade.awaitNewEtcdData(site.host(2));
    await upgrade.rollBackEtcd(site.host(2));
    await upgrade.followAdvice();
    expect(await upgrade.imagesOf(site.host(1))).to.deep.equal(Object.values(newerImages));
    expect(await upgrade.imagesOf(site.host(2))).to.include(newerImages.etcd);
    await upgrade.expectWorking();
  });

  it(`recovers when kubeadm is killed on cp-2 ${controllerManager.name}`, async () => {
    await upgrade.killAt(site.host(2), controllerManager);
    await upgrade.expectRecovery();
  });

  // It also runs alone. The printed commands restart and capture one kubelet after the other.
  it("is in sync on the new version once kubeadm has finished", async function () {
    this.timeout(40 * 60_000);
    // Without a repair in between, kubeadm itself would leave no API server that can read Secrets.
    for (const host of site.lab.hosts) {
      await upgrade.upgrade(host);
      await upgrade.expectRecovery();
    }
    for (const host of site.lab.hosts) expect(await upgrade.imagesOf(host)).to.deep.equal(Object.values(newerImages));
    await site.expectAllWell();
  });
});
