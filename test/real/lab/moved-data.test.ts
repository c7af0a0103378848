// etcd's directory was changed on a real kubeadm node after `init`, and then every process stopped.

import { expect } from "chai";
import { AdoptedCluster } from "./adopted-cluster";
import { runScript } from "./causes/run-script";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";

const mount = (path: string) => `sed -i 's#^      path: /var/lib/etcd$#      path: ${path}#' $manifests/etcd.yaml`;

describe("a stopped kubeadm node whose etcd manifest names another directory", function () {
  this.timeout(10 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster;
  const shell = (text: string) => runScript(lab.hosts[0], text);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    cluster = await AdoptedCluster.of(lab);
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  it("returns to the declared directory without consent if the other one is a typo", async () => {
    await lab.kubectl("create configmap before-typo");
    await shell(`stop_control_plane\n${mount("/var/lbi/etcd")}`);
    await shell("cp -r /var/lib/etcd /root/copy; mv $manifests/etcd.yaml /root/lost.yaml");
    expect(await cluster.expect(0, "preview"), "a copy is no moved data").to.contain("write etcd.yaml");
    await shell("mv /root/lost.yaml $manifests/etcd.yaml");
    await cluster.expect(0, "up", "--yes");
    await lab.kubectl("get configmap before-typo");
    await shell("test ! -e /var/lbi/etcd/member");
  });

  it("is not in sync while a copy has taken the place of the directory that its container has mounted", async () => {
    await shell("mv /var/lib/etcd /var/lib/mounted; cp -a /var/lib/mounted /var/lib/etcd");
    await lab.kubectl("create configmap after-copy");
    // For ten minutes, the container may come from an earlier manifest, which mounted another directory.
    await shell("touch $manifests/etcd.yaml");
    expect(await cluster.expect(2, "doctor")).to.contain("do not restart it");
    await shell("touch -d '11 minutes ago' $manifests/etcd.yaml");
    expect(await cluster.expect(3, "up", "--yes"))
      .to.contain("wiped-running")
      .and.to.contain("kill -STOP");
    await shell("rm -r /var/lib/etcd; mv /var/lib/mounted /var/lib/etcd");
    await cluster.expect(0, "up", "--yes");
    await lab.kubectl("get configmap after-copy");
  });

  it("leads back from an older copy, also once that has passed the recorded revision", async () => {
    await shell("stop_control_plane; mkdir -p /srv; cp -a /var/lib/etcd /srv/old; systemctl start kubelet");
    await lab.waitHealthy();
    await lab.kubectl("create configmap after-the-copy");
    await cluster.expect(0, "up", "--yes");
    await shell(`stop_control_plane\n${mount("/srv/old")}\nsystemctl start kubelet`);
    await lab.waitHealthy();
    await shell('for i in $(seq 150); do kubectl annotate --overwrite namespace default "write=$i"; done');

    expect(await cluster.expect(2, "doctor")).to.contain("older copy in /srv/old");
    const output = await cluster.expect(3, "up", "--yes");
    expect(output).to.contain("back to /var/lib/etcd").and.not.to.contain("to keep /srv/old");
    await cluster.run("capture", "--update", "--yes");
    await shell(`stop_control_plane
      sed -i 's#path: /srv/old$#path: /var/lib/etcd#' $manifests/etcd.yaml
      systemctl start kubelet`);
    await lab.waitHealthy();
    await cluster.expect(0, "up", "--yes");
    await lab.kubectl("get configmap after-the-copy");
  });

  it("restarts the API server that has cached the other data, after etcd alone was switched back by hand", async () => {
    const switchEtcd = (from, to) =>
      shell(`old=$(pidof etcd); sed -i 's#path: ${from}$#path: ${to}#' $manifests/etcd.yaml
        wait_for 120 test ! -d "/proc/$old"; wait_for 120 pidof etcd`);
    const cached = () => lab.kubectl("get --raw '/api/v1/namespaces/default/configmaps?resourceVersion=0'");
    await shell("stop_control_plane; cp -a /var/lib/etcd /var/lib/etcd-old; systemctl start kubelet");
    await lab.waitHealthy();
    await lab.kubectl("create configmap only-in-the-declared");
    expect(await cluster.expect(0, "up", "--yes"), "a copy is no reason").to.contain("nothing was changed");
    await shell(`stop_control_plane\n${mount("/var/lib/etcd-old")}\nsystemctl start kubelet`);
    await lab.waitHealthy();
    await shell('for i in $(seq 50); do kubectl annotate --overwrite namespace default "write=$i"; done');
    await switchEtcd("/var/lib/etcd-old", "/var/lib/etcd");
    await waitUntil("etcd serves", () => lab.kubectl("get configmap only-in-the-declared"), { deadlineMs: 120_000 });
    expect(await cached()).not.to.contain("only-in-the-declared");

    expect(await cluster.expect(2, "doctor")).to.contain(
      "kube-apiserver has run since before etcd's data was replaced",
    );
    await cluster.expect(0, "up", "--yes");
    expect(await cached()).to.contain("only-in-the-declared");
    await cluster.expect(0, "preview", "--expect-no-changes");
    await shell("rm -r /var/lib/etcd-old");
  });

  it("starts on the moved data, not on the old copy, and is in sync after the printed commands", async () => {
    await shell(`stop_control_plane
      mkdir -p /data
      cp -a /var/lib/etcd /data/etcd
      ${mount("/data/etcd")}
      systemctl start kubelet`);
    await lab.waitHealthy();
    await lab.kubectl("create configmap after-move");
    await shell("stop_control_plane");
    const oldCopy = () => shell("cat /var/lib/etcd/member/wal/*.wal $manifests/etcd.yaml | sha256sum");
    const before = await oldCopy();

    await shell("mv $manifests/etcd.yaml /root/lost.yaml");
    const { output: withoutManifest } = await cluster.run("preview");
    expect(withoutManifest).to.contain("from /data/etcd to /var/lib/etcd").and.not.to.contain("write etcd.yaml");
    await shell("mv /root/lost.yaml $manifests/etcd.yaml");

    const output = await cluster.expect(3, "up", "--yes");
    await lab.kubectl("get configmap after-move");
    expect(await oldCopy()).to.deep.equal(before);

    const [, declare, update] = /to keep \/data\/etcd, run `quorate ([^`]+)`, then run `quorate ([^`]+)`/.exec(output);
    await cluster.expect(0, ...declare.split(" "));
    // A manifest is adopted only once its pod has passed a probe, which `up` does not wait for in a refused run.
    await waitUntil("the manifest is adopted", () => cluster.expect(0, ...update.split(" "), "--yes"), {
      deadlineMs: 120_000,
    });
    await cluster.expect(0, "up", "--yes");
    await cluster.expectWorking();
    await lab.kubectl("get configmap after-move");
  });
});
