// Damage to a real etcd under systemd that would show only at its next restart or reboot.

import { appendFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, Project } from "./project";

describe("the next start of etcd", function () {
  this.timeout(4 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let host: LabHost;
  let members: string;

  const up = async (exitCode: number) => expectExit(await project.run("up", "--stack", "site", "--yes"), exitCode);
  const preview = async (exitCode: number) =>
    expectExit(await project.run("preview", "--stack", "site", "--expect-no-changes"), exitCode);
  const doctor = async () => expectExit(await project.run("doctor", "--stack", "site"), 2);
  const pid = () => host.run("pidof etcd");
  const misspell = "sed -i /^ETCD_INITIAL_CLUSTER_STATE/s/=.*/=exisiting/ /etc/etcd.env";
  const force = "echo ETCD_FORCE_NEW_CLUSTER=true >> /etc/etcd.env";

  async function captureProject(...flags: readonly string[]): Promise<Project> {
    const made = new Project("site");
    const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=${name}`]);
    await made.succeed("capture", "--stack", "site", ...nodes, "--ssh-config", lab.sshConfig, ...flags);
    await made.initStack("site");
    expectExit(await made.up(), 0);
    return made;
  }

  function declare(setting: string): void {
    const directory = join(project.folder, "stacks");
    for (const file of readdirSync(directory, { recursive: true, encoding: "utf8" }))
      if (file.endsWith("/etc/etcd.env")) appendFileSync(join(directory, file), `\n${setting}\n`);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    [, host] = lab.hosts;
    members = await lab.etcdctl("member list", host);
    project = await captureProject();
  });
  afterEach(async () => {
    await lab.waitHealthy();
    expect(await lab.etcdctl("member list", host)).to.equal(members);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("removes ETCD_FORCE_NEW_CLUSTER without a restart", async () => {
    const before = await pid();
    await host.run(force);
    expect(await preview(7)).to.include("ETCD_FORCE_NEW_CLUSTER");
    expect(await doctor()).to.include("ETCD_FORCE_NEW_CLUSTER");
    await up(0);
    expect(await host.run("cat /etc/etcd.env")).not.to.include("FORCE_NEW_CLUSTER");
    expect(await pid()).to.equal(before);
  });

  it("corrects an invalid cluster state before and after a restart", async () => {
    await host.run(misspell);
    expect(await preview(7)).to.include("exisiting");
    await up(0);
    expect(await host.run("cat /etc/etcd.env")).to.include("ETCD_INITIAL_CLUSTER_STATE=existing");
    await host.run(`${misspell}; systemctl stop etcd; systemctl start etcd || true`);
    await up(0);
    expect(await host.run("cat /etc/etcd.env")).to.include("ETCD_INITIAL_CLUSTER_STATE=existing");
  });

  it("enables the unit again", async () => {
    await host.run("systemctl disable etcd");
    expect(await preview(7)).to.include("etcd.service is not enabled");
    await up(0);
    expect(await host.run("systemctl is-enabled etcd")).to.include("enabled");
  });

  it("refuses the setting, and notes a disabled unit, without declared files", async () => {
    const bare = await captureProject("--no-files");
    try {
      await host.run(`${force}; systemctl disable etcd`);
      expect(expectExit(await bare.preview("--expect-no-changes"), 3)).to.include("delete ETCD_FORCE_NEW_CLUSTER");
      expectExit(await bare.run("doctor", "--stack", "site"), 2);
      expectExit(await bare.up(), 3);
      await host.run("sed -i /FORCE_NEW_CLUSTER/d /etc/etcd.env");
      expect(expectExit(await bare.preview("--expect-no-changes"), 0)).to.include("systemctl enable etcd.service");
    } finally {
      await host.run("sed -i /FORCE_NEW_CLUSTER/d /etc/etcd.env; systemctl enable etcd");
      bare.remove();
    }
  });

  it("does not restart a member onto a truncated program", async () => {
    const before = await pid();
    await host.run("cd /usr/local/bin; mv etcd etcd.whole; head -c 100000 etcd.whole >etcd; chmod 755 etcd");
    try {
      expect(await preview(3))
        .to.include("cannot be executed")
        .and.include("file-not-restorable");
      expect(await doctor()).to.include("/usr/local/bin/etcd");
      declare("ETCD_MAX_WALS=7");
      await up(3);
      expect(await pid()).to.equal(before);
    } finally {
      await host.run("mv /usr/local/bin/etcd.whole /usr/local/bin/etcd");
    }
    await up(0);
    await preview(0);
  });

  it("does not put ETCD_FORCE_NEW_CLUSTER back when it takes an edit back", async () => {
    for (const own of lab.hosts) await own.run(force);
    declare("ETCD_MAX_SNAPSHOTS=many");
    expect(await up(3)).to.include("was taken back on");
    for (const own of lab.hosts) expect(await own.run("cat /etc/etcd.env")).not.to.include("NEW_CLUSTER=true");
  });
});
