// A fake control plane for lab hosts. The programs in fake/ keep its Nodes and ConfigMaps in the real etcd.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { renderPkiStep } from "../../../../src/certificates/text/step-command";
import { etcdRunnerKinds } from "../../../../src/etcd/runners";
import type { LabHost } from "../../lab/lab";

const unit = "[Service]\nExecStart=/usr/local/bin/kubelet\n[Install]\nWantedBy=multi-user.target\n";

/** Sets up the fake control plane, with the first host's address as its endpoint. */
export async function installControlPlane(hosts: readonly LabHost[]): Promise<void> {
  for (const [index, host] of hosts.entries()) {
    for (const name of ["kubeadm", "kubectl", "kubelet"]) {
      const input = readFileSync(join(__dirname, "fake", name), "utf8");
      await host.run(`cat > /usr/local/bin/${name} && chmod +x /usr/local/bin/${name}`, { input });
    }
    await host.run("cat > /etc/systemd/system/kubelet.service", { input: unit });
    await host.run(index === 0 ? `kubeadm init ${host.address}` : "kubeadm join");
  }
}

/** Keeps a copy of etcd's installation, from which the playbooks install etcd on a blank host. */
export async function mirrorEtcd(host: LabHost): Promise<void> {
  await host.run(
    "mkdir /opt/mirror && cp -r /etc/ssl/etcd/ssl /etc/etcd.env /etc/systemd/system/etcd.service /opt/mirror",
  );
  await host.run("cd /usr/local && tar -c bin/etcd* | gzip -1 > /opt/mirror/etcd.tar.gz");
}

/** Removes a host's control plane and leaves only the kubelet, as on a reprovisioned node. */
export async function loseControlPlane(host: LabHost): Promise<void> {
  await host.run("systemctl stop kubelet; rm -rf /etc/kubernetes /var/lib/kubelet");
}

/** Returns a host's certificate archive as a base64 tar.gz, created by the same step that a backup uses. */
export async function packCertificates(host: LabHost): Promise<string> {
  const { paths, excluded } = etcdRunnerKinds.systemd.pki;
  const step = renderPkiStep({ kind: "collectPki", node: host.name, reason: "a backup", paths, excluded });
  await host.run("cat > /root/collect.sh", { input: step });
  return host.run("bash -c 'set -o pipefail; bash /root/collect.sh | base64 -w0; rm /root/collect.sh'");
}
