// Rolls back a healthy etcd under systemd: with IPv6 peer URLs, and to a backup that has an earlier CA.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { Authority } from "./certificates";
import { declare, declareEtcd, systemdProject } from "./etcd-project";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups } from "./restore-project";

const directory = "/etc/ssl/etcd/ssl";

describe("a rollback of a healthy etcd with IPv6 peer URLs", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let identity: string;

  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const ipv6Of = (member: LabHost) => `fd00:6::${lab.hosts.indexOf(member) + 1}`;
  const onAll = (script: string) => Promise.all(lab.hosts.map((member) => member.run(script)));
  const rollBack = (...args: readonly string[]) =>
    project.run("restore", "-s", project.stack, "--identity", identity, "--yes", "--roll-back", ...args);
  const state = async () => (await lab.etcdctl("get state --print-value-only", host(1))).trim();

  async function startWithNewCa(name: string): Promise<void> {
    const authority = await Authority.create(join(project.folder, name));
    await onAll("systemctl stop etcd");
    for (const member of lab.hosts) {
      const alternativeNames = [member.address, ipv6Of(member), "127.0.0.1"].map((address) => `IP:${address}`);
      const issued = await authority.issue({ commonName: member.name, alternativeNames });
      const files = { ca: authority.own, [`member-${member.name}`]: issued, [`admin-${member.name}`]: issued };
      for (const [file, { certificate, key }] of Object.entries(files))
        await member.run(`cd ${directory}; echo '${certificate}' > ${file}.pem; echo '${key}' > ${file}-key.pem`);
    }
    await onAll("systemctl start --no-block etcd");
    await lab.waitHealthy();
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    project = await systemdProject(lab);
    await onAll("systemctl stop etcd; rm -rf /var/lib/etcd/member; sed -i s/=existing/=new/ /etc/etcd.env");
    for (const member of lab.hosts) {
      await member.run(`ip addr add ${ipv6Of(member)}/64 dev eth0 nodad`);
      await onAll(`sed -i 's/${member.address}:2380/[${ipv6Of(member)}]:2380/g' /etc/etcd.env`);
    }
    await startWithNewCa("first-ca");
    await onAll("sed -i s/=new/=existing/ /etc/etcd.env");
    const members = lab.hosts.map((member, index) => {
      const urls = { peerUrl: `https://[${ipv6Of(member)}]:2380`, clientUrl: `https://${member.address}:2379` };
      return [member.name, { name: `etcd${index + 1}`, ...urls }];
    });
    declareEtcd(project, {
      runner: { kind: "systemd" },
      members: Object.fromEntries(members),
      owner: "root:root",
      token: "k8s_etcd",
      storedSnapshots: join(project.folder, "snapshots"),
    });
    declare(project, { "quorate:certificates": {} });
    identity = await declareBackups(project, { kind: "directory", path: join(project.folder, "store") });
    await lab.etcdctl("put state old", host(0));
    expectExit(await project.up(), 0);
    await project.succeed("backup", "create", "-s", project.stack);
    await lab.etcdctl("put state new", host(0));
    await startWithNewCa("second-ca");
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("adopts the rotated CA only once a consent names it", async () => {
    const output = expectExit(await project.up(), 3);
    expect(output).to.contain("certificates-ca-replaced");
    declare(project, { "quorate:certificates": {} });
    const ids = [...new Set(output.match(/adopt-keys-\w{10}/g))];
    expectExit(await project.up(...ids.flatMap((id) => ["--accept", id])), 0);
    expectExit(await project.up(), 0);
  });

  it("changes nothing while a node is unreachable, and says so in the preview", async () => {
    const files = () => onAll(`sha256sum ${directory}/* /etc/etcd.env; systemctl show -p MainPID etcd`);
    const before = await files();
    const sshConfig = readFileSync(lab.sshConfig, "utf8");
    writeFileSync(lab.sshConfig, `Host node3\n  Port 1\n  ControlPath none\nHost *\n${sshConfig}`);
    try {
      for (const args of [["--preview-only"], []])
        expect(expectExit(await rollBack("--files", "replace", ...args), 4)).to.contain("node-unreachable");
    } finally {
      writeFileSync(lab.sshConfig, sshConfig);
    }
    expect(await files()).to.deep.equal(before);
    expect(await state()).to.equal("new");
  });

  it("restores the data and the earlier CA once all nodes are reachable", async () => {
    declare(project, { "quorate:rehearse": true });
    expect(expectExit(await rollBack("--files", "replace"), 0)).to.match(/Simulated \d+ failure scenarios. All passed/);
    expect(await state()).to.equal("old");
    expectExit(await project.preview("--expect-no-changes"), 0);
  });
});
