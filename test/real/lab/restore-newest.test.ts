// The only survivor's database is not always the newest data: it may have crashed, or have been off since before the last backup.

import { expect } from "chai";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { Newcomer } from "./newcomer";
import { declareBackups } from "./restore-project";

describe("a restore from the only survivor", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;
  let nodes: string;

  const wipeOthers = () =>
    Promise.all(lab.hosts.slice(1).map((host) => host.run("systemctl stop etcd && rm -rf /var/lib/etcd/member")));
  const keys = async () => (await lab.etcdctl("get w/ --prefix --keys-only", lab.hosts[0])).split(/\s+/);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
  });
  beforeEach(async () => {
    user = new Newcomer();
    await lab.writeKeys(20);
  });
  afterEach(async () => {
    user?.remove();
    await lab?.reset();
  });
  after(() => lab?.close());

  it("keeps the writes that a crash has left only in its log", async () => {
    const [survivor] = lab.hosts;
    // The database is committed so rarely that the crash is certain to come first.
    await survivor.run("echo ETCD_BACKEND_BATCH_INTERVAL=1h >>/etc/etcd.env && systemctl restart etcd");
    await lab.waitHealthy();
    await lab.etcdctl("put w/last x", survivor);
    await survivor.run("pkill -STOP -x etcd && systemctl stop --no-block etcd && pkill -KILL -x etcd");
    await survivor.run("systemctl stop etcd && sed -i /BATCH_INTERVAL/d /etc/etcd.env");
    await wipeOthers();
    const output = await user.expect(0, `quorate restore --survivor ${survivor.name} ${nodes} --yes`);
    expect(output).to.contain("with the writes in its log");
    await lab.waitHealthy();
    expect(await keys()).to.include("w/last");
  });

  it("comes after a newer backup, and needs consent", async () => {
    const inProject = "cd site && export PULUMI_CONFIG_PASSPHRASE=x && ";
    await user.expect(0, `quorate init site ${nodes} && ${inProject}quorate stack init prod && quorate up --yes`);
    const project = { folder: user.at("site"), stack: "prod" };
    const identity = await declareBackups(project, { kind: "directory", path: user.at("backups") });
    await lab.hosts[0].run("systemctl stop etcd");
    await lab.waitMembers(3, lab.hosts[1]);
    await lab.etcdctl("put w/later x", lab.hosts[1]);
    await user.expect(0, `${inProject}quorate backup create`);
    await wipeOthers();
    expect(await user.expect(2, `${inProject}quorate doctor`)).to.match(
      /^next: run `quorate restore[^`-]*` to restore the newest/m,
    );
    const refusal = await user.expect(3, `${inProject}quorate restore --survivor node1 --yes`);
    expect(refusal).to.contain("the backup store is at revision").and.to.contain("--accept discard-data-");
    await user.expect(0, `${inProject}quorate restore --identity ${identity} --yes`);
    await lab.waitHealthy();
    expect(await keys()).to.include("w/later");
  });
});
