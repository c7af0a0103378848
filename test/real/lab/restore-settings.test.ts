// Restores a real kubeadm node whose settings were never declared, and then restores it onto a machine with another name and address.

import * as fs from "node:fs";
import { expect } from "chai";
import { runAccepting } from "../../printed-ids";
import { AdoptedCluster } from "./adopted-cluster";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit } from "./project";

const manifests = "/etc/kubernetes/manifests";
const flag = "--kube-api-qps=77";

describe("quorate restore on kubeadm, with other settings and another machine", function () {
  this.timeout(12 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster;
  let host: LabHost;

  const declaration = () => cluster.files().map((file) => fs.readFileSync(file, "utf8"));

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1, spares: 1 }));
    host = lab.hosts[0] ?? expect.fail("the lab has no host");
    cluster = await AdoptedCluster.of(lab);
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  it("shows a flag and a pod that only the backup has, and restores them once they are chosen", async () => {
    const image = /\S+\/pause:\S+/.exec(await host.run("ctr -n k8s.io images ls -q"))?.[0];
    const spec = { hostNetwork: true, containers: [{ name: "extra", image, imagePullPolicy: "Never" }] };
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "extra", namespace: "kube-system" }, spec };
    await host.run(`cat > ${manifests}/extra.yaml`, { input: JSON.stringify(pod) });
    await host.run(
      `sed 's/^    - kube-scheduler$/&\\n    - ${flag}/' ${manifests}/kube-scheduler.yaml > /etc/scheduler.new && chmod 600 /etc/scheduler.new && mv /etc/scheduler.new ${manifests}/kube-scheduler.yaml`,
    );
    await waitUntil("the scheduler has the flag", () => host.run(`pgrep -ax kube-scheduler | grep -e ${flag}`));
    await lab.kubectl("create secret generic login --from-literal=password=swordfish");
    await cluster.expect(0, "backup", "create");
    expect(await cluster.expect(0, "backup", "verify")).to.contain("kube-scheduler (--kube-api-qps)");

    await host.powerOff();
    const data = ["etcd", "etcd-snapshots", "kubelet", "quorate", "containerd"].map((name) => `/var/lib/${name}`);
    await host.erase("/etc/kubernetes", "/var/log/pods", ...data);
    await host.powerOn();
    const before = declaration();
    expect(await cluster.expect(3, "restore", "--yes"))
      .to.contain("restore-settings-differ")
      .and.to.contain(flag)
      .and.to.contain("extra (only in the backup)");
    await cluster.expect(0, "restore", "--settings", "backup", "--preview-only");
    expect(declaration()).to.deep.equal(before);
    await host.run("test ! -e /etc/kubernetes/pki");

    await cluster.expect(0, "restore", "--settings", "backup", "--yes");
    await cluster.expectWorking();
    await host.run(`pgrep -ax kube-scheduler | grep -e ${flag} && test -f ${manifests}/extra.yaml`);
    await cluster.expect(0, "preview", "--expect-no-changes");
  });

  it("restores onto a machine with a new name and address, and asks nothing", async () => {
    const spare = lab.spares[0] ?? expect.fail("the lab has no spare");
    const identity = "cat /etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/etcd/ca.crt /etc/kubernetes/pki/sa.pub";
    const ownKey = "sha256sum /etc/kubernetes/pki/apiserver.key";
    const [shared, key] = [await host.run(identity), await host.run(ownKey)];
    await host.powerOff();
    await spare.powerOn();
    for (const file of cluster.files()) {
      const text = fs.readFileSync(file, "utf8");
      fs.writeFileSync(file, text.replaceAll(host.name, spare.name).replaceAll(host.address, spare.address));
    }

    const restore = (...accept: string[]) => cluster.run("restore", "--yes", ...accept);
    expect(expectExit(await runAccepting(["member-gone", "other-members"], restore), 0))
      .to.contain(`${spare.name}: gets the shared files of ${host.name}`)
      .and.to.contain(`kubectl delete node ${host.name}`);
    expect(await spare.run(identity)).to.equal(shared);
    expect(await spare.run(ownKey)).not.to.equal(key);
    await waitUntil("the node is ready", () =>
      lab.kubectl(`wait node ${spare.name} --for condition=Ready --timeout 5s`, spare),
    );
    expect(await lab.kubectl("get secrets -o name", spare)).to.contain("secret/login");
    await lab.kubectl(`delete node ${host.name}`, spare);
    // The new machine has its own pod range, which the restore has kept.
    expect(await cluster.expect(3, "preview"))
      .to.match(/1 working change.*\n.*10-lab\.conflist/)
      .and.to.contain("quorate capture --update");
    // A file is adopted only once the node's pods have run steadily.
    await waitUntil("the file is adopted", () => cluster.expect(0, "capture", "--update", "--yes"), {
      deadlineMs: 120_000,
    });
    await spare.run("grep -F 10.244.1.0/24 /etc/cni/net.d/10-lab.conflist");
    await cluster.expect(0, "up", "--yes");
    await cluster.expect(0, "preview", "--expect-no-changes");
  });
});
