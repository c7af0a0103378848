// A cluster that was restored without its project is taken in by one command.

import { expect } from "chai";
import { AdoptedCluster } from "./adopted-cluster";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";

describe("a kubeadm cluster that was restored without its project", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster;
  const colleague = new Newcomer();

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
  });
  after(async () => {
    for (const user of [cluster, colleague]) user?.remove();
    await lab?.close();
  });

  it("gets no write from the old project, and is in sync after `capture --update` with its hosts", async () => {
    cluster = await AdoptedCluster.of(lab);
    const [host] = lab.hosts;
    const nodes = ["--node", `${host.name}=root@${host.name}`, "--ssh-config", lab.sshConfig];
    await host.run("sync && cp /var/lib/etcd/member/snap/db /root/copy.db");
    await host.run("sed -i 's/--leader-elect=true/&\\n    - --v=1/' /etc/kubernetes/manifests/kube-scheduler.yaml");
    await colleague.expect(0, `scp -F ${lab.sshConfig} ${host.name}:/root/copy.db copy.db`);
    await colleague.expect(0, `quorate restore --snapshot copy.db ${nodes.join(" ")} --roll-back --yes`);
    await cluster.expectWorking();
    expect(await cluster.expect(3, "up", "--yes")).to.contain("nothing was changed");

    const update = () => cluster.expect(0, "capture", "--update", "--yes", ...nodes);
    expect(await waitUntil("the update", update, { deadlineMs: 120_000 })).to.contain("etcd has a new cluster ID");
    await cluster.expect(0, "preview", "--expect-no-changes");
    await host.run("grep -e --v=1 /etc/kubernetes/manifests/kube-scheduler.yaml");
  });
});
