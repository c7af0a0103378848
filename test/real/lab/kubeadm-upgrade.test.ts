// The real `kubeadm upgrade` of a single node, killed at each of its phases.

import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { runScript } from "./causes/run-script";
import { configureKubeadm, moments, UpgradedLab } from "./lifelike/kubeadm-upgrade";
import { newerImages } from "./upgrade";

const { preflight, certificates, etcd, apiServer, ...later } = moments;

describe("a real kubeadm upgrade of one node, which is killed and started again", function () {
  this.timeout(20 * 60_000);
  const upgrade = new UpgradedLab(1);
  const { site } = upgrade;
  const host = () => site.host(0);
  const recoversAt = (moment) =>
    it(`recovers when kubeadm is killed ${moment.name}`, async () => {
      await upgrade.killAt(host(), moment);
      await upgrade.expectRecovery();
    });

  chooseCases("early kubeadm phases", [preflight, certificates], () => "early").forEach(recoversAt);

  it("declares a new data directory, while the old copy stays", async () => {
    await runScript(
      host(),
      `mv $manifests/etcd.yaml /root/; wait_for 120 sh -c '! pidof etcd'
      mkdir /data; cp -a /var/lib/etcd /data/etcd
      sed -i 's#^      path: /var/lib/etcd#      path: /data/etcd#' /root/etcd.yaml; mv /root/etcd.yaml $manifests/
      wait_for 180 kubectl create configmap since-the-move`,
    );
    await upgrade.expectRecovery();
    expect(await host().run("cat /etc/kubernetes/manifests/etcd.yaml")).to.contain("path: /data/etcd");
  });

  it("returns to the declared directory after kubeadm has started etcd on the old copy", async () => {
    await upgrade.killAt(host(), etcd);
    const killedAtMs = Date.now();
    await upgrade.awaitNewEtcdData(host());
    await runScript(host(), "restarting kube-apiserver kill_programs kube-apiserver");
    expect(await site.lab.kubectl("get configmaps")).not.to.contain("since-the-move");

    await upgrade.followAdvice();
    // These writes went to the old copy.
    site.witness.mayLoseWritesSince(killedAtMs);
    await upgrade.expectWorking();
    expect(await site.lab.kubectl("get configmaps")).to.contain("since-the-move");
    await configureKubeadm(site, (configuration) => {
      configuration.etcd.local.dataDir = "/data/etcd";
    });
  });

  it("runs etcd 3.6 again after kubeadm's copy of the old manifest was put back", async () => {
    await upgrade.awaitNewEtcdData(host());
    await upgrade.rollBackEtcd(host());
    await upgrade.followAdvice();
    expect(await upgrade.imagesOf(host())).to.include(newerImages.etcd);
    await upgrade.expectWorking();
  });

  it("is left alone while kubeadm runs, and gets encryption and the audit log back once kubeadm is killed", async () => {
    await upgrade.upgrade(host(), apiServer);
    expect(await host().run("cat /etc/kubernetes/manifests/kube-apiserver.yaml")).not.to.match(/encryption|audit/);
    await upgrade.expectLeftAlone(host());
    await upgrade.kill(host());
    await upgrade.expectRecovery();
  });

  chooseCases("late kubeadm phases", Object.values(later), () => "late").forEach(recoversAt);

  it("is in sync on the new version once kubeadm has finished", async () => {
    await upgrade.upgrade(host());
    await upgrade.expectRecovery();
    expect(await upgrade.imagesOf(host())).to.deep.equal(Object.values(newerImages));
    await site.expectAllWell();
  });
});
