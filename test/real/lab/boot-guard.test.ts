// Three faults at once on a single real kubeadm node: an expired certificate, a stopped kubelet and wiped etcd data. The renewal
// restarts the kubelet, which must not find etcd's manifest.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { keysDigestOf, writeKeysThrough } from "./etcd-lab";
import { declareStackedEtcd, fetchSnapshot, projectWithCertificates } from "./kubeadm-etcd";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

const certificate = "/etc/kubernetes/pki/front-proxy-client.crt";

describe("the boot guard on a real kubeadm node", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    project = await projectWithCertificates(lab);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("pauses etcd before a renewal starts the kubelet, so that no empty etcd runs", async () => {
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    await writeKeysThrough(lab.etcdctl, host, 100);
    const before = await keysDigestOf(lab.etcdctl, host);
    const source = await fetchSnapshot(lab, host, project.folder);
    const input = readFileSync(join(__dirname, "shell/sign-certificates.sh"), "utf8");
    await host.run(`bash -s expired ${certificate}`, { input });
    await host.run("systemctl stop kubelet; kill -KILL $(pidof etcd)");
    await waitUntil("etcd has exited", () => host.run("! pidof etcd && echo gone"));
    await host.run("rm -rf /var/lib/etcd/member");

    expect(expectExit(await project.up(), 3)).to.contain("etcd-quorum-lost");
    await host.run(`openssl x509 -noout -checkend 86400 -in ${certificate}`);
    await host.run("systemctl is-active kubelet");
    await host.run("test ! -e /etc/kubernetes/manifests/etcd.yaml && test ! -e /var/lib/etcd/member");

    declareStackedEtcd(project, lab, { restore: { name: "night-one", source } });
    expectExit(await project.up(), 0);
    expect(await keysDigestOf(lab.etcdctl, host)).to.equal(before);
    await lab.waitHealthy();
  });
});
