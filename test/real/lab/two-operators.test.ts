// Two operators with separate state repair the same etcd, on three real hosts with sshd and systemd.

import * as path from "node:path";
import { expect } from "chai";
import { newKey } from "../../backup/repository/stored-backups";
import { findLeader } from "./etcd-lab";
import { declare, systemdProject } from "./etcd-project";
import { HeldUps } from "./held-up";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { killNow } from "./processes";
import { expectExit, type Project, type RunningCommand } from "./project";

const holder = /is locked: \S+ on \S+ has been running a repair since 2\S+Z/;

describe("two operators with separate state", function () {
  this.timeout(15 * 60_000);
  let lab: SystemdEtcdLab;
  let first: Project;
  let second: Project;
  let held: HeldUps;
  let digest: string;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    [first, second] = [await systemdProject(lab), await systemdProject(lab)];
    const store = { kind: "directory", path: path.join(second.folder, "store") };
    declare(second, { "quorate:backupPolicy": { store, recipients: [(await newKey()).recipient] } });
    held = new HeldUps(lab);
    await lab.writeKeys(100);
    for (const project of [first, second]) expectExit(await project.up(), 0);
    expect(await hosts((host) => host.run("ls /run/quorate 2>/dev/null || true"))).to.deep.equal(["", "", ""]);
  });
  beforeEach(async () => {
    await held.forget();
    const leader = await findLeader(lab.etcdctl, lab.hosts);
    digest = await lab.keysDigest(leader);
    await lab.hosts.find((host) => host !== leader)?.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  });
  after(async () => {
    for (const made of [first, second, held]) made?.remove();
    await lab?.close();
  });

  const hosts = <T>(each: (host: LabHost) => Promise<T>) => Promise.all(lab.hosts.map(each));
  const lockedCount = async () =>
    (await hosts((host) => host.ssh("flock -n /run/quorate/node.lock true"))).filter(({ exitCode }) => exitCode === 1)
      .length;
  const letGo = () => hosts((host) => host.run("touch /run/quorate-let-go"));

  /** Starts an `up` of the first operator, and waits until it has paused in its first step. */
  async function startPaused(): Promise<RunningCommand> {
    const up = held.start(first, 0);
    const isPaused = async () =>
      (await hosts((host) => host.ssh("test -e /run/quorate-held"))).some(({ exitCode }) => exitCode === 0);
    await waitUntil("the first step to pause", isPaused, { deadlineMs: 240_000, everyMs: 1000 });
    return up;
  }

  async function expectRepaired(): Promise<void> {
    await lab.waitHealthy();
    for (const host of lab.hosts)
      await waitUntil(`${host.name} holds every key`, async () => (await lab.keysDigest(host)) === digest);
    await waitUntil("all locks to be free", async () => (await lockedCount()) === 0);
  }

  it("repair a member once if both start at the same time", async () => {
    const ends = await Promise.all([first.up(), second.up()]);
    const outputs = ends.map(({ output }) => output).join("\n----\n");
    const repairing = ends.filter(({ output }) => /(remove|add|promote) .*(member|learner)/.test(output));
    expect(
      repairing.map(({ exitCode }) => exitCode),
      outputs,
    ).to.deep.equal([0]);
    expect(outputs).to.match(/is locked/);
    await expectRepaired();
  });

  it("show the second one who holds the locks, refuse its up, and let it take a backup", async () => {
    const up = await startPaused();
    expect(await lockedCount()).to.equal(3);
    expect((await second.preview()).output).to.match(holder);
    const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=${name}`]);
    expect((await second.run("doctor", ...nodes, "--ssh-config", lab.sshConfig)).output).to.match(holder);
    expectExit(await second.run("backup", "create", "--stack", second.stack), 0);
    expect(expectExit(await second.up(), 3))
      .to.match(holder)
      .and.contain("node-locked");
    await letGo();
    expectExit(await up.ended, 0);
    await expectRepaired();
  });

  it("wait for an upgrade by kubeadm, but not for one in a container", async () => {
    const host = lab.hosts[0];
    await host.run("mkdir -p /var/lib/kubelet; cp /bin/sh /root/kubeadm; mkfifo /root/go-on");
    const upgrade = "/root/kubeadm -c 'read line </root/go-on' upgrade";
    await host.run(`systemd-run --unit=contained unshare --pid --fork --kill-child ${upgrade}`);
    await host.run(`systemd-run --unit=upgrade ${upgrade}`);
    expect(expectExit(await first.up(), 3)).to.match(/is locked: process \d+ on \S+ has been running kubeadm upgrade/);
    await host.run("systemctl stop upgrade");
    expectExit(await first.up(), 0);
    await host.run("systemctl kill -s KILL contained; rmdir /var/lib/kubelet");
    await expectRepaired();
  });

  it("free the locks of a killed run at once, except where its script is still running", async () => {
    const up = await startPaused();
    killNow(up.child.pid ?? 0);
    await waitUntil("two locks to be free", async () => (await lockedCount()) === 1, { deadlineMs: 30_000 });
    const next = second.start(["up", "--stack", second.stack, "--yes", "--skip-preview"]);
    await waitUntil("the second run to wait", async () => /is locked/.test(next.output()), { deadlineMs: 120_000 });
    await letGo();
    expectExit(await next.ended, 0);
    await expectRepaired();
  });
});
