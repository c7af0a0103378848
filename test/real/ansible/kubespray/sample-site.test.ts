// Quorate's plays and --observe reach the hosts of a site like kubespray's sample, with real Ansible and real ssh.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { writeFiles } from "../../../kubespray/source-cases";
import { Project } from "../../lab/project";
import { outputOf } from "../../lab/run-process";
import { kubesprayTag } from "../ansible";
import { caseTimeoutMs, useKubesprayLab } from "./kubespray-lab";

describe("a site without a k8s_cluster group, behind a bastion", function () {
  this.timeout(caseTimeoutMs);
  const suite = useKubesprayLab();

  it("is observed and recovered with the key in its own inventory_dir, and a new address", async () => {
    const { lab, folder, bench } = suite;
    const [bastion, moved] = [suite.host(2), suite.host(0)];
    const key = join(folder, "id_site");
    await outputOf("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
    // Only the bastion accepts the key from this machine.
    for (const host of lab.hosts) {
      const from = host === bastion ? "" : `from="${bastion.address}" `;
      await host.run(`echo '${from}${readFileSync(`${key}.pub`, "utf8").trim()}' >>/root/.ssh/authorized_keys`);
    }
    const hosts = lab.hosts.map(({ name, address }) => `${name} ansible_host=${address} ip=${address}`).join("\n");
    writeFiles(folder, {
      "hosts.ini": `[kube_control_plane]\n${hosts}\n[etcd:children]\nkube_control_plane\n[bastion]\nbastion ansible_host=${bastion.address} ansible_user=root\n`,
      "group_vars/k8s_cluster/site.yml": `ansible_user: root
ansible_pipelining: true
ansible_python_interpreter: /usr/bin/python3
ansible_ssh_private_key_file: "{{ inventory_dir }}/id_site"
ansible_ssh_extra_args: -F {{ inventory_dir }}/ssh_config
`,
      ssh_config: `UserKnownHostsFile ${lab.knownHosts}\n`,
    });
    await bench.reprovision(0);
    const address = `${lab.subnet}.21`;
    // The stand-in installs etcd's settings from this copy.
    await moved.run(`sed -i 's/${moved.address}:/${address}:/g' /opt/mirror/etcd.env`);
    await lab.readdress(moved, address);
    await moved.run("systemctl stop kubelet");
    const project = new Project("prod");
    const words = ["inventory", "-i", join(folder, "hosts.ini"), "--replace", `node1=node1:${address}`];
    const tree = ["--kubespray-dir", __dirname, "--kubespray-version", kubesprayTag(), "-o", join(folder, "out")];
    const printed = await project.succeed(...words, "--observe", ...tree).finally(() => project.remove());
    expect(printed).to.contain("Observed: minority-lost");
    const { exitCode, stdout } = await bench.runClean("sh", [join(folder, "out/recover.sh")]);
    expect(exitCode, stdout.slice(-4000)).to.equal(0);
    await suite.expectRecovered(["node1", "etcd2", "etcd3"]);
  });
});
