// `quorate restore --files-only` with selected files, on real hosts with etcd under systemd.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { newKey } from "../../backup/repository/stored-backups";
import { systemdProject } from "./etcd-project";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups } from "./restore-project";

describe("a restore of selected files to three kubespray-style members", function () {
  this.timeout(10 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let identity: string;

  const store = () => join(project.folder, "store");
  const restore = (...more: readonly string[]) =>
    project.run("restore", "-s", project.stack, "--files-only", "--yes", "--identity", identity, ...more);
  const listing = "cd / && find etc/kubernetes etc/ssl/etcd | sort | xargs stat -c '%n %a %U %F'";
  const exists = async (host: number, path: string) => (await lab.hosts[host].ssh(`test -e ${path}`)).exitCode === 0;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    await lab.writeKeys(20);
    // kubespray creates this directory, and the link that kubeadm expects.
    for (const host of lab.hosts)
      await host.run(`mkdir -p /etc/kubernetes/ssl; cd /etc/kubernetes; ln -sfn ssl pki; chmod 750 ssl
        printf key > ssl/sa.key; chmod 600 ssl/sa.key; printf public > ssl/sa.pub`);
    project = await systemdProject(lab);
    identity = await declareBackups(project, { kind: "directory", path: store() });
    await project.succeed("backup", "create", "-s", project.stack);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("puts one node's directories back with their links, owners and modes, and then has nothing to do", async () => {
    const [host] = lab.hosts;
    const before = await host.run(listing);
    await host.run("rm -rf /etc/kubernetes /etc/ssl/etcd");
    const otherKey = join(project.folder, "other-key.txt");
    writeFileSync(otherKey, (await newKey()).identity, { mode: 0o600 });
    const words = ["restore", "-s", project.stack, "--files-only", "--yes", "--path", "node1:/"];
    expect(expectExit(await project.run(...words, "--identity", otherKey), 1)).to.contain("the private key of age1");
    expect(await exists(0, "/etc/kubernetes"), "nothing is changed by a refusal").to.equal(false);

    expectExit(await restore("--path", "node1:/"), 0);
    expect(await host.run(listing)).to.equal(before);
    expect(await host.run("readlink /etc/kubernetes/pki && cat /etc/kubernetes/pki/sa.key")).to.equal("ssl\nkey");
    expect(await exists(0, "/var/lib/quorate/pki-staged")).to.equal(false);
    await host.run("systemctl restart etcd");
    await lab.waitHealthy();

    const stamps = () => host.run("find /etc/kubernetes /etc/ssl/etcd -printf '%p %T@ %i\\n' | sort");
    const restored = await stamps();
    expectExit(await restore("--path", "node1:/"), 0);
    expect(await stamps()).to.equal(restored);
  });

  it("writes a single file that is named through a link, and no other", async () => {
    await lab.hosts[0].run("rm /etc/kubernetes/ssl/sa.key");
    await lab.hosts[1].run("rm /etc/kubernetes/ssl/sa.*");
    expectExit(await restore("--path", "node2:/etc/kubernetes/pki/sa.key"), 0);
    expect(await lab.hosts[1].run("ls /etc/kubernetes/ssl")).to.equal("sa.key");
    expect(await exists(0, "/etc/kubernetes/ssl/sa.key")).to.equal(false);
  });

  it("overwrites nothing, and needs no project", async () => {
    await lab.hosts[0].run("printf other > /etc/kubernetes/ssl/sa.pub");
    const nodes = lab.hosts.flatMap(({ name }) => ["-n", `${name}=root@${name}`]);
    const source = ["--store", store(), "--identity", identity, "--ssh-config", lab.sshConfig];
    const args = ["restore", "--files-only", "--yes", "--path", "/etc/kubernetes", ...nodes, ...source];
    const output = expectExit(await project.start(args, { XDG_STATE_HOME: join(project.folder, "home") }).ended, 0);
    expect(output).to.contain("node1: keep 1 file that differs");
    expect(await lab.hosts[0].run("cat /etc/kubernetes/ssl/sa.*")).to.equal("keyother");
  });

  it("takes etcd's CA from another node's archive", async () => {
    const sums = () => lab.hosts[2].run("sha256sum /etc/ssl/etcd/ssl/ca*.pem");
    const before = await sums();
    await lab.hosts[2].run("rm /etc/ssl/etcd/ssl/ca*.pem");
    expectExit(await restore("--path", "node3:/etc/ssl/etcd", "--from", "node1"), 0);
    expect(await sums()).to.equal(before);
  });
});
