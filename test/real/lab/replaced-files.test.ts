// Puts a copy in the place of the files of a running etcd. It keeps serving, and its next start would lose every later write.

import { writeFileSync } from "node:fs";
import { expect } from "chai";
import { newKey } from "../../backup/repository/stored-backups";
import { declare, systemdProject } from "./etcd-project";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, type Project } from "./project";

const toAnotherDiskAndBack = "mv member /dev/shm/member && mv /dev/shm/member member";

describe("a running etcd whose files were replaced by a copy", function () {
  this.timeout(5 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;

  const inData = (host: LabHost, command: string) => host.run(`cd /var/lib/etcd && ${command}`);

  async function expectKeptAfterRestart(value: string): Promise<void> {
    await Promise.all(lab.hosts.map((host) => host.run("systemctl restart etcd")));
    await lab.waitHealthy();
    for (const host of lab.hosts)
      expect(await lab.etcdctl("get last --print-value-only --consistency s", host)).to.contain(value);
    expectExit(await project.up(), 0);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    await lab.writeKeys(20);
    project = await systemdProject(lab);
    expectExit(await project.up(), 0);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  for (const [name, command] of Object.entries({
    "a move to another disk and back": toAnotherDiskAndBack,
    "a rename and a copy of the WAL": "mv member/wal ../wal.old && cp -a ../wal.old member/wal",
    "a rename and a copy": "mv member ../member.old && cp -a ../member.old member",
  }))
    it(`is replaced after ${name}`, async () => {
      await inData(lab.hosts[1], command);
      await lab.etcdctl(`put last '${name}'`, lab.hosts[0]);
      expect(expectExit(await project.up(), 0))
        .to.contain("wiped-running")
        .and.not.to.contain("has its data");
      await expectKeptAfterRestart(name);
    });

  it("is not backed up or called healthy if all members are, and the printed lines rescue the last write", async () => {
    const [host] = lab.hosts;
    for (const each of lab.hosts) await inData(each, toAnotherDiskAndBack);
    await lab.etcdctl("put last rescued", host);
    expectExit(await project.run("doctor"), 2);
    const store = { kind: "directory", path: `${project.folder}/backups` };
    declare(project, { "quorate:backupPolicy": { store, recipients: [(await newKey()).recipient] } });
    expectExit(await project.run("backup", "create"), 3);
    const output = expectExit(await project.up(), 3);
    const lines = /for db in .*?\n\s*done/s.exec(output)?.[0] ?? expect.fail(output);
    const copy = /^(\S+): .* \(deleted\)$/m.exec(await host.run(lines))?.[1];
    const file = `${project.folder}/rescued.db`;
    writeFileSync(file, Buffer.from(await host.run(`base64 ${copy}`), "base64"));
    await Promise.all(lab.hosts.map((each) => each.run("systemctl stop etcd")));
    expectExit(await project.run("restore", "--snapshot", file, "--roll-back", "--yes"), 0);
    await expectKeptAfterRestart("rescued");
  });
});
