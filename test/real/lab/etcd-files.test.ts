// Repairs and changes the environment file of a real etcd under systemd.

import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { expect } from "chai";
import { EtcdFileSite } from "./etcd-file-site";
import { kubesprayClient, QuorumWatch } from "./etcd-sampler";
import type { LabHost } from "./lab";
import { expectExit } from "./project";

describe("etcd's environment file", function () {
  this.timeout(4 * 60_000);
  const site = new EtcdFileSite(async ({ lab, host }) => {
    // Like kubespray, the lab edits the file after the first start, so nothing shows which content that process has loaded.
    await host.run("systemctl restart etcd");
    await lab.waitHealthy();
  });

  const environmentOf = (own: LabHost) => own.run("tr '\\0' '\\n' </proc/$(pidof etcd)/environ");
  const processes = () => Promise.all(site.lab.hosts.map((own) => own.run("pidof etcd")));
  const turnOffAuthentication = "sed -i /^ETCD_CLIENT_CERT_AUTH/s/true/false/ /etc/etcd.env";

  it("shows a change that etcd has not loaded, and reverts it without a restart", async () => {
    const before = await processes();
    await site.host.run(turnOffAuthentication);
    expect(expectExit(await site.project.run("doctor", "--stack", "site"), 2)).to.include("ETCD_CLIENT_CERT_AUTH");
    expect(await site.up(0))
      .to.include('ETCD_CLIENT_CERT_AUTH: "false" => "true"')
      .and.include("has not loaded it yet");
    expect(await site.host.run("cat /etc/etcd.env")).to.include("ETCD_CLIENT_CERT_AUTH=true");
    expect(await processes()).to.deep.equal(before);
  });

  it("turns client authentication on again after etcd has loaded the change and the file was deleted", async () => {
    await site.host.run(`${turnOffAuthentication}; systemctl restart etcd; rm /etc/etcd.env`);
    await site.up(0);
    expect(await environmentOf(site.host)).to.include("ETCD_CLIENT_CERT_AUTH=true");
  });

  it("brings back a member that cannot start without the file", async () => {
    await site.host.run("rm /etc/etcd.env; systemctl stop etcd; systemctl start --no-block etcd || true");
    expect(await site.up(0)).to.include("/etc/etcd.env is missing");
    expect(await environmentOf(site.host)).to.include("ETCD_INITIAL_CLUSTER_STATE=existing");
  });

  it("does not point a stopped member at the old copy of its moved data, but repairs a typo in that setting", async () => {
    const use = (path: string) => `sed -i 's#^ETCD_DATA_DIR=.*#ETCD_DATA_DIR=${path}#' /etc/etcd.env`;
    await site.host.run(
      `systemctl stop etcd; cp -a /var/lib/etcd /srv/fast; ${use("/srv/fast")}; systemctl start etcd`,
    );
    await site.lab.waitHealthy();
    await site.host.run("systemctl stop etcd");
    for (const fault of ["true", "mv /etc/etcd.env /root/etcd.env"]) {
      await site.host.run(fault);
      expect(await site.up(3)).to.include("etcd keeps its data in /srv/fast");
      await site.host.run("! pidof etcd");
    }
    await site.host.run(
      `mv /root/etcd.env /etc; rm -r /var/lib/etcd; mv /srv/fast /var/lib/etcd; ${use("/var/lbi/etcd")}`,
    );
    await site.up(0);
  });

  it("restarts the members one by one for a declared change", async () => {
    site.declare("ETCD_MAX_WALS=7");
    const watch = new QuorumWatch(site.lab.hosts, kubesprayClient);
    watch.start();
    await site.up(0).finally(async () => expect(Math.min(...(await watch.stop()))).to.be.within(2, 3));
    for (const own of site.lab.hosts) expect(await environmentOf(own)).to.include("ETCD_MAX_WALS=7");
  });

  for (const setting of ["ETCD_QUOTA_BACKEND_BYTES=8192", "ETCD_DATA_DIR=/var/lib/etcd2", "ETCD_WAL_DIR=/var/lib/wal"])
    it(`refuses ${setting} before any write`, async () => {
      const state = () => Promise.all(site.lab.hosts.map((own) => own.run("pidof etcd; cat /etc/etcd.env")));
      const before = await state();
      const revert = site.declare(setting);
      expect(await site.up(3).finally(revert))
        .to.include("file-not-loadable")
        .and.include("the declared /etc/etcd.env");
      expect(await state()).to.deep.equal(before);
      await site.up(0);
    });

  it("undoes an edit, although the restart has rewritten the membership settings", async () => {
    const revert = site.declare("ETCD_SNAPSHOT_COUNT=20000");
    await site.up(0).finally(revert);
    const runs = readdirSync(join(site.project.folder, "state/.quorate/runs/quorate/site")).sort();
    expectExit(await site.project.run("undo", basename(runs.at(-1) ?? "", ".json"), "--stack", "site", "--yes"), 0);
    for (const own of site.lab.hosts) expect(await environmentOf(own)).to.include("ETCD_SNAPSHOT_COUNT=10000");
    await site.up(0);
  });

  it("returns to the default quota after every member has loaded one that no database fits", async () => {
    for (const own of site.lab.hosts)
      await own.run("echo ETCD_QUOTA_BACKEND_BYTES=8192 >>/etc/etcd.env; systemctl restart etcd");
    expect(await site.lab.etcdctl("put small 1", site.host).catch(String)).to.include("database space exceeded");
    await site.up(0);
    expect(await site.lab.etcdctl("put small 1", site.host)).to.include("OK");
  });

  it("loads a larger quota before it repairs a database that is full of live data", async () => {
    site.declare("ETCD_QUOTA_BACKEND_BYTES=2000000");
    await site.up(0);
    const put = (key: string) => site.lab.etcdctl(`put ${key} ${"x".repeat(100_000)}`, site.host);
    const fill = async () => {
      for (let index = 0; index < 60; index += 1) await put(`filler-${index}`);
    };
    expect(await fill().catch(String)).to.include("database space exceeded");
    site.declare("ETCD_QUOTA_BACKEND_BYTES=100000000");
    const watch = new QuorumWatch(site.lab.hosts, kubesprayClient);
    watch.start();
    const output = await site.up(0).finally(async () => expect(Math.min(...(await watch.stop()))).to.be.within(2, 3));
    expect(output.lastIndexOf("compact the history")).to.be.above(output.lastIndexOf("restart etcd"));
    for (const own of site.lab.hosts) expect(await environmentOf(own)).to.include("ETCD_QUOTA_BACKEND_BYTES=100000000");
    expect(await put("after")).to.include("OK");
  });

  it("takes back a setting with which etcd exits, and tries no other member", async () => {
    const before = await processes();
    site.declare("ETCD_MAX_SNAPSHOTS=many");
    expect(await site.up(3))
      .to.include("was taken back on")
      .and.include("ETCD_MAX_SNAPSHOTS");
    const after = await processes();
    expect(after.filter((id, index) => id !== before[index])).to.have.length(1);
    await site.up(3);
    expect(await processes()).to.deep.equal(after);
    for (const own of site.lab.hosts) expect(await own.run("cat /etc/etcd.env")).not.to.include("=many");
  });
});
