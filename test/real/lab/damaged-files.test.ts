// Members whose files are overwritten or cut short, on three real hosts with etcd under systemd. Each test follows the commands that
// quorate prints, and counts the acknowledged writes afterwards.

import { join } from "node:path";
import { expect } from "chai";
import { acceptWords } from "../../printed-ids";
import { CountingWriter } from "./counting-writer";
import { damageAndKill, type damages, printedRestore } from "./damaged-files";
import { systemdProject } from "./etcd-project";
import { kubesprayClient } from "./etcd-sampler";
import type { LabHost } from "./host";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

type Damage = keyof typeof damages;

describe("members with damaged files under real systemd", function () {
  this.timeout(12 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let writer: CountingWriter;
  let node1: LabHost;
  let node2: LabHost;
  let node3: LabHost;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    [node1, node2, node3] = lab.hosts as [LabHost, LabHost, LabHost];
  });
  beforeEach(async () => {
    await lab.reset();
    project = await systemdProject(lab);
    writer = new CountingWriter(lab.hosts, kubesprayClient);
    await writer.waitForWrites();
    expectExit(await project.up(), 0);
    // The leader holds every acknowledged write when the others fail.
    await lab.lead(node1);
    await writer.waitForWrites();
  });
  afterEach(async () => {
    await writer?.stop();
    project?.remove();
  });
  after(() => lab?.close());

  const printed = async (option: string) => [...printedRestore((await project.preview()).output, option), "--yes"];
  const memberIdOn = async (host: LabHost) => (await lab.etcdctl("endpoint status", host)).split(", ")[1];

  async function loseQuorum(damage: Damage): Promise<void> {
    await Promise.all([node2, node3].map((host) => host.run(damageAndKill(damage))));
    await waitUntil("node1 has no leader", async () =>
      (await lab.etcdctl("endpoint status", node1)).includes("no leader"),
    );
  }

  async function expectRecovered(...archived: readonly LabHost[]): Promise<void> {
    await lab.waitHealthy();
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
    for (const host of archived) await host.run("ls /var/lib/etcd-archive/*/member/snap/db");
    expectExit(await project.preview("--expect-no-changes"), 0);
  }

  for (const damage of ["the start of the log is zeroed", "both files are cut short"] as const)
    it(`replaces one member if ${damage}`, async () => {
      await node2.run(damageAndKill(damage));
      expect((await project.preview()).output).to.contain("(damaged)");
      expectExit(await project.up(), 0);
      await expectRecovered(node2);
    });

  it("replaces a quarantined member that votes again after a power cut", async () => {
    const before = await memberIdOn(node2);
    await node2.run("kill -KILL $(pidof etcd); rm -r /var/lib/etcd/member/wal");
    // The leader expects the lost entries, so the member crashes until another leader is elected.
    await waitUntil("etcd has crashed", () => node2.run("journalctl -u etcd | grep -c 'is out of range'"));
    const running = project.start(["up", "--stack", project.stack, "--yes", "--skip-preview"]);
    const isQuarantined = () => node2.run("ls /var/lib/etcd-archive/quarantined-*");
    await waitUntil("its data is quarantined", isQuarantined, { everyMs: 20, deadlineMs: 180_000 });
    running.child.kill("SIGKILL");
    await Promise.all([...lab.hosts.map((host) => host.powerOff()), running.ended]);
    await Promise.all(lab.hosts.map((host) => host.powerOn()));
    await lab.waitHealthy();
    expect(await memberIdOn(node2)).to.equal(before);
    expectExit(await project.up(), 0);
    expect(await memberIdOn(node2)).not.to.equal(before);
    await expectRecovered(node2);
  });

  it("refuses a survivor that lacks writes in a damaged member's log, and restores from that log", async () => {
    await node3.run("systemctl stop etcd");
    await writer.waitForWrites();
    await Promise.all([node1, node2].map((host) => host.run(damageAndKill("the database is overwritten"))));
    let end = await project.run(...(await printed("--survivor")));
    expect(expectExit(end, 3)).to.contain("this run changed nothing");
    // One of the two logs may have a write that the other lacks.
    for (let attempt = 0; attempt < 2 && end.exitCode === 3; attempt += 1)
      end = await project.run(...printedRestore(end.output, "--data-dir"), "--yes");
    expectExit(end, 0);
    await expectRecovered(node1, node2);
  });

  for (const damage of [
    "both files are overwritten",
    "the start of the log is zeroed",
    "the database is overwritten",
  ] as const)
    it(`restores from the survivor if ${damage} on two members`, async () => {
      await loseQuorum(damage);
      const command = await printed("--survivor");
      expect(command).to.include("node1");
      expectExit(await project.run(...command), 0);
      await expectRecovered(node2, node3);
    });

  it("restores from the survivor without a project, with the command that doctor prints", async () => {
    await loseQuorum("both files are overwritten");
    const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=${name}`]);
    const env = { XDG_STATE_HOME: join(project.folder, "state-home") };
    const { output } = await project.start(["doctor", ...nodes, "--ssh-config", lab.sshConfig], env).ended;
    expect(output).to.contain("(etcd-data-damaged)");
    expectExit(await project.start([...printedRestore(output, "--survivor"), "--yes"], env).ended, 0);
    await lab.waitHealthy();
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("restores a snapshot over three members without a readable file", async () => {
    await writer.stop();
    await lab.etcdctl("snapshot save /root/kept.db", node1);
    await Promise.all(lab.hosts.map((host) => host.run(damageAndKill("both files are overwritten"))));
    expect((await project.preview()).output).to.contain("(etcd-quorum-lost)");
    const file = join(node1.diskDirectory, "root/kept.db");
    const restore = (...accept) =>
      project.run("restore", "--stack", project.stack, "--snapshot", file, "--yes", ...accept);
    // Without kube-system or a member's data, nothing shows whose snapshot this is.
    const refusal = expectExit(await restore(), 3);
    expectExit(await restore(...acceptWords(refusal, "foreign-source")), 0);
    await lab.waitHealthy();
    await writer.expectHeld(lab.etcdctl, lab.hosts);
  });

  for (const way of ["--finish", "--go-back"])
    it(`recovers with ${way} if that restore is killed once the survivor is stopped`, async () => {
      await loseQuorum("both files are overwritten");
      const running = project.start(await printed("--survivor"));
      const isStopped = async () => (await node1.ssh("pidof etcd")).stdout === "";
      await waitUntil("the survivor is stopped", isStopped, { everyMs: 50, deadlineMs: 180_000 });
      running.child.kill("SIGKILL");
      await running.ended;
      const command = await waitUntil("the lock is free", () => printed(way));
      expectExit(await project.run(...command), 0);
      await expectRecovered(node2, node3);
    });
});
