// Damage to a real etcd under systemd that would show only at its next restart or reboot.

import { expect } from "chai";
import { EtcdFileSite } from "./etcd-file-site";
import { expectExit } from "./project";

describe("the next start of etcd", function () {
  this.timeout(4 * 60_000);
  const site = new EtcdFileSite();

  const preview = async (exitCode: number) =>
    expectExit(await site.project.run("preview", "--stack", "site", "--expect-no-changes"), exitCode);
  const doctor = async () => expectExit(await site.project.run("doctor", "--stack", "site"), 2);
  const pid = () => site.host.run("pidof etcd");
  const misspell = "sed -i /^ETCD_INITIAL_CLUSTER_STATE/s/=.*/=exisiting/ /etc/etcd.env";
  const force = "echo ETCD_FORCE_NEW_CLUSTER=true >> /etc/etcd.env";

  it("removes ETCD_FORCE_NEW_CLUSTER without a restart", async () => {
    const before = await pid();
    await site.host.run(force);
    expect(await preview(7)).to.include("ETCD_FORCE_NEW_CLUSTER");
    expect(await doctor()).to.include("ETCD_FORCE_NEW_CLUSTER");
    await site.up(0);
    expect(await site.host.run("cat /etc/etcd.env")).not.to.include("FORCE_NEW_CLUSTER");
    expect(await pid()).to.equal(before);
  });

  it("corrects an invalid cluster state before and after a restart", async () => {
    await site.host.run(misspell);
    expect(await preview(7)).to.include("exisiting");
    await site.up(0);
    expect(await site.host.run("cat /etc/etcd.env")).to.include("ETCD_INITIAL_CLUSTER_STATE=existing");
    await site.host.run(`${misspell}; systemctl stop etcd; systemctl start etcd || true`);
    await site.up(0);
    expect(await site.host.run("cat /etc/etcd.env")).to.include("ETCD_INITIAL_CLUSTER_STATE=existing");
  });

  it("enables the unit again", async () => {
    await site.host.run("systemctl disable etcd");
    expect(await preview(7)).to.include("etcd.service is not enabled");
    await site.up(0);
    expect(await site.host.run("systemctl is-enabled etcd")).to.include("enabled");
  });

  it("refuses the setting, and notes a disabled unit, without declared files", async () => {
    const bare = await site.capture("--no-files");
    try {
      await site.host.run(`${force}; systemctl disable etcd`);
      expect(expectExit(await bare.preview("--expect-no-changes"), 3)).to.include("delete ETCD_FORCE_NEW_CLUSTER");
      expectExit(await bare.run("doctor", "--stack", "site"), 2);
      expectExit(await bare.up(), 3);
      await site.host.run("sed -i /FORCE_NEW_CLUSTER/d /etc/etcd.env");
      expect(expectExit(await bare.preview("--expect-no-changes"), 0)).to.include("systemctl enable etcd.service");
    } finally {
      await site.host.run("sed -i /FORCE_NEW_CLUSTER/d /etc/etcd.env; systemctl enable etcd");
      bare.remove();
    }
  });

  it("does not restart a member onto a truncated program", async () => {
    const before = await pid();
    await site.host.run("cd /usr/local/bin; mv etcd etcd.whole; head -c 100000 etcd.whole >etcd; chmod 755 etcd");
    try {
      expect(await preview(3))
        .to.include("cannot be executed")
        .and.include("file-not-restorable");
      expect(await doctor()).to.include("/usr/local/bin/etcd");
      site.declare("ETCD_MAX_WALS=7");
      await site.up(3);
      expect(await pid()).to.equal(before);
    } finally {
      await site.host.run("mv /usr/local/bin/etcd.whole /usr/local/bin/etcd");
    }
    await site.up(0);
    await preview(0);
  });

  it("does not restart a member onto a program with altered bytes", async () => {
    const before = await pid();
    await site.host.run(`cd /usr/local/bin; mv etcd etcd.whole; cp -p etcd.whole etcd
      printf altered | dd of=etcd bs=1 seek=$(($(stat -c %s etcd) - 7)) conv=notrunc`);
    try {
      expect(await preview(3))
        .to.include("another checksum")
        .and.include("file-not-restorable");
      site.declare("ETCD_MAX_WALS=8");
      await site.up(3);
      expect(await pid()).to.equal(before);
    } finally {
      await site.host.run("mv /usr/local/bin/etcd.whole /usr/local/bin/etcd");
    }
    await site.up(0);
    await preview(0);
  });

  it("does not put ETCD_FORCE_NEW_CLUSTER back when it takes an edit back", async () => {
    for (const own of site.lab.hosts) await own.run(force);
    site.declare("ETCD_MAX_SNAPSHOTS=many");
    expect(await site.up(3)).to.include("was taken back on");
    for (const own of site.lab.hosts) expect(await own.run("cat /etc/etcd.env")).not.to.include("NEW_CLUSTER=true");
  });
});
