// Repairs and changes the environment file of a real etcd under systemd.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect } from "chai";
import { kubesprayClient, QuorumWatch } from "./etcd-sampler";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, Project } from "./project";

describe("etcd's environment file", function () {
  this.timeout(4 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let host: LabHost;
  let members: string;

  const up = async (exitCode: number) => expectExit(await project.run("up", "--stack", "site", "--yes"), exitCode);
  const environmentOf = (own: LabHost) => own.run("tr '\\0' '\\n' </proc/$(pidof etcd)/environ");
  const processes = () => Promise.all(lab.hosts.map((own) => own.run("pidof etcd")));

  /** Appends a setting to the declared files. Returns a function that removes it again. */
  function declare(setting: string): () => void {
    const directory = join(project.folder, "stacks");
    const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((file) =>
      file.endsWith("/etc/etcd.env"),
    );
    expect(files).not.to.deep.equal([]);
    const texts = files.map((file) => [join(directory, file), readFileSync(join(directory, file), "utf8")] as const);
    for (const [path, text] of texts) writeFileSync(path, `${text}\n${setting}\n`);
    return () => {
      for (const [path, text] of texts) writeFileSync(path, text);
    };
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    [, host] = lab.hosts;
    // Like kubespray, the lab edits the file after the first start, so nothing shows which content that process has loaded.
    await host.run("systemctl restart etcd");
    await lab.waitHealthy();
    members = await lab.etcdctl("member list", host);
    project = new Project("site");
    const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=${name}`]);
    await project.succeed("capture", "--stack", "site", ...nodes, "--ssh-config", lab.sshConfig);
    await project.initStack("site");
    expectExit(await project.up(), 0);
  });
  afterEach(async () => {
    await lab.waitHealthy();
    expect(await lab.etcdctl("member list", host)).to.equal(members);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  const turnOffAuthentication = "sed -i /^ETCD_CLIENT_CERT_AUTH/s/true/false/ /etc/etcd.env";

  it("shows a change that etcd has not loaded, and reverts it without a restart", async () => {
    const before = await processes();
    await host.run(turnOffAuthentication);
    expect(expectExit(await project.run("doctor", "--stack", "site"), 2)).to.include("ETCD_CLIENT_CERT_AUTH");
    expect(await up(0))
      .to.include('ETCD_CLIENT_CERT_AUTH: "false" => "true"')
      .and.include("has not loaded it yet");
    expect(await host.run("cat /etc/etcd.env")).to.include("ETCD_CLIENT_CERT_AUTH=true");
    expect(await processes()).to.deep.equal(before);
  });

  it("turns client authentication on again after etcd has loaded the change and the file was deleted", async () => {
    await host.run(`${turnOffAuthentication}; systemctl restart etcd; rm /etc/etcd.env`);
    await up(0);
    expect(await environmentOf(host)).to.include("ETCD_CLIENT_CERT_AUTH=true");
  });

  it("brings back a member that cannot start without the file", async () => {
    await host.run("rm /etc/etcd.env; systemctl stop etcd; systemctl start --no-block etcd || true");
    expect(await up(0)).to.include("/etc/etcd.env is missing");
    expect(await environmentOf(host)).to.include("ETCD_INITIAL_CLUSTER_STATE=existing");
  });

  it("restarts the members one by one for a declared change", async () => {
    declare("ETCD_MAX_WALS=7");
    const watch = new QuorumWatch(lab.hosts, kubesprayClient);
    watch.start();
    await up(0).finally(async () => expect(Math.min(...(await watch.stop()))).to.be.within(2, 3));
    for (const own of lab.hosts) expect(await environmentOf(own)).to.include("ETCD_MAX_WALS=7");
  });

  for (const setting of ["ETCD_QUOTA_BACKEND_BYTES=8192", "ETCD_DATA_DIR=/var/lib/etcd2", "ETCD_WAL_DIR=/var/lib/wal"])
    it(`refuses ${setting} before any write`, async () => {
      const state = () => Promise.all(lab.hosts.map((own) => own.run("pidof etcd; cat /etc/etcd.env")));
      const before = await state();
      const revert = declare(setting);
      expect(await up(3).finally(revert))
        .to.include("file-not-loadable")
        .and.include("the declared /etc/etcd.env");
      expect(await state()).to.deep.equal(before);
      await up(0);
    });

  it("undoes an edit, although the restart has rewritten the membership settings", async () => {
    const revert = declare("ETCD_SNAPSHOT_COUNT=20000");
    await up(0).finally(revert);
    const runs = readdirSync(join(project.folder, "state/.quorate/runs/quorate/site")).sort();
    expectExit(await project.run("undo", basename(runs.at(-1) ?? "", ".json"), "--stack", "site", "--yes"), 0);
    for (const own of lab.hosts) expect(await environmentOf(own)).to.include("ETCD_SNAPSHOT_COUNT=10000");
    await up(0);
  });

  it("returns to the default quota after every member has loaded one that no database fits", async () => {
    for (const own of lab.hosts)
      await own.run("echo ETCD_QUOTA_BACKEND_BYTES=8192 >>/etc/etcd.env; systemctl restart etcd");
    expect(await lab.etcdctl("put small 1", host).catch(String)).to.include("database space exceeded");
    await up(0);
    expect(await lab.etcdctl("put small 1", host)).to.include("OK");
  });

  it("loads a larger quota before it repairs a database that is full of live data", async () => {
    declare("ETCD_QUOTA_BACKEND_BYTES=2000000");
    await up(0);
    const put = (key: string) => lab.etcdctl(`put ${key} ${"x".repeat(100_000)}`, host);
    const fill = async () => {
      for (let index = 0; index < 60; index += 1) await put(`filler-${index}`);
    };
    expect(await fill().catch(String)).to.include("database space exceeded");
    declare("ETCD_QUOTA_BACKEND_BYTES=100000000");
    const watch = new QuorumWatch(lab.hosts, kubesprayClient);
    watch.start();
    const output = await up(0).finally(async () => expect(Math.min(...(await watch.stop()))).to.be.within(2, 3));
    expect(output.lastIndexOf("compact the history")).to.be.above(output.lastIndexOf("restart etcd"));
    for (const own of lab.hosts) expect(await environmentOf(own)).to.include("ETCD_QUOTA_BACKEND_BYTES=100000000");
    expect(await put("after")).to.include("OK");
  });

  it("takes back a setting with which etcd exits, and tries no other member", async () => {
    const before = await processes();
    declare("ETCD_MAX_SNAPSHOTS=many");
    expect(await up(3))
      .to.include("was taken back on")
      .and.include("ETCD_MAX_SNAPSHOTS");
    const after = await processes();
    expect(after.filter((id, index) => id !== before[index])).to.have.length(1);
    await up(3);
    expect(await processes()).to.deep.equal(after);
    for (const own of lab.hosts) expect(await own.run("cat /etc/etcd.env")).not.to.include("=many");
  });
});
