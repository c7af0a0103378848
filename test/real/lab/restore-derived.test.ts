// `quorate restore` and `init` on a broken cluster that has no project: three real hosts with etcd under systemd.

import * as fs from "node:fs";
import * as path from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { acceptFlags } from "../../printed-ids";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";
import { expectExit } from "./project";

describe("a broken cluster without a project, with etcd under systemd", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;
  let nodes: string;

  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const put = (value: string) => lab.etcdctl(`put state ${value}`, host(0));
  const wipe = (member: LabHost) => member.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  const expectState = async (value: string) => {
    for (const member of lab.hosts)
      expect((await lab.etcdctl("get state --print-value-only", member)).trim(), member.name).to.equal(value);
  };
  const inProject = (directory: string, command: string) =>
    `cd ${directory} && export PULUMI_CONFIG_PASSPHRASE=x && ${command}`;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    user = new Newcomer();
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    await lab.writeKeys(20);
  });
  after(async () => {
    user?.remove();
    await lab?.close();
  });

  it("restores from the survivor that doctor names, resumes after a kill, and lets init adopt the broken cluster", async () => {
    await put("survived");
    expect(await user.expect(0, `quorate doctor ${nodes}`)).not.to.contain("quorate restore");
    await Promise.all([wipe(host(1)), wipe(host(2))]);
    await waitUntil("node1 has no leader", async () =>
      (await lab.etcdctl("endpoint status", host(0))).includes("no leader"),
    );
    const report = await user.expect(2, `quorate doctor ${nodes}`);
    const [command] = user.restoreCommandsIn(report);
    expect(command).to.contain("--survivor node1");
    expect(report).to.contain(`next: run \`${command}\``);

    expect(await user.expect(0, `quorate init site ${nodes}`)).to.contain("not verified");
    const config = () => fs.readFileSync(user.at("site/stacks/Pulumi.prod.yaml"), "utf8");
    expect(config()).to.contain("unverified:").and.not.to.contain("identity:");

    const killed = user.start(`${command} --yes`);
    await waitUntil("a member is added", async () => /^Updating[\s\S]*node\d: add member/m.test(killed.output()), {
      deadlineMs: 180_000,
    });
    killed.child.kill("SIGKILL");
    await killed.ended;
    expect(await user.expect(0, `${command} --yes`)).to.contain("Resuming the restore");
    await expectState("survived");

    await user.expect(
      0,
      inProject("site", "quorate stack init prod && quorate capture --update --yes && quorate preview"),
    );
    expect(config()).not.to.contain("unverified:");
  });

  it("restores a gzipped snapshot after a later outage, and keeps the project", async () => {
    await put("saved");
    await lab.etcdctl("snapshot save /root/cron.db", host(0));
    fs.writeFileSync(user.at("cron.db.gz"), gzipSync(Buffer.from(await host(0).run("base64 /root/cron.db"), "base64")));
    await wipe(host(0));
    const one = `-n node1=root@node1 --ssh-config ${lab.sshConfig}`;
    expect(await user.expect(3, `quorate restore --snapshot cron.db.gz ${one} --yes`)).to.contain(
      "would leave out members that are not gone",
    );
    await Promise.all(lab.hosts.map(wipe));
    const [command = ""] = user.restoreCommandsIn(await user.expect(2, `quorate doctor ${nodes}`));
    const output = await user.expect(0, `${command.replace("FILE", "cron.db.gz")} --yes --keep-project kept`);
    expect(output).to.contain("Declaration derived from the nodes:");
    await expectState("saved");
    const next = /once the cluster is healthy: (.*)/.exec(output)?.[1] ?? expect.fail(output);
    await user.expect(0, inProject(".", `${next} --yes && quorate up --yes`));
  });

  it("restores nodes that have lost etcd's settings and certificates from a store, and prints an undo that works", async () => {
    const store = user.at("store");
    await put("saved");
    await user.expect(0, `quorate init backed-up ${nodes} --backup-to ${store} --backup-key key.txt`);
    await user.expect(0, inProject("backed-up", "quorate stack init prod && quorate backup create"));
    await Promise.all(lab.hosts.map(wipe));
    await Promise.all(lab.hosts.map((member) => member.run("rm -rf /etc/etcd.env /etc/ssl/etcd")));
    const restore = `quorate restore --store ${path.basename(store)} --identity key.txt ${nodes} --yes`;
    expect(await user.expect(0, restore)).to.contain("the files of backup");
    await expectState("saved");

    await put("newer");
    const again = acceptFlags(await user.expect(3, `${restore} --roll-back`), "repeat-restore");
    const output = await user.expect(0, `${restore} --roll-back ${again}`);
    await expectState("saved");
    const undo = /before the restore: (.*)/.exec(output)?.[1] ?? expect.fail(output);
    expectExit(await user.start(`${undo} --yes`).ended, 0);
    await expectState("newer");
  });

  describe("with a snapshot of the healthy cluster", () => {
    const restore = () => `quorate restore --snapshot now.db ${nodes} --yes`;
    before(async () => {
      await lab.waitHealthy();
      await put("whole");
      await lab.etcdctl("snapshot save /root/now.db", host(0));
      fs.writeFileSync(user.at("now.db"), Buffer.from(await host(0).run("base64 /root/now.db"), "base64"));
    });

    it("is not rolled back onto an etcd program that crashes", async () => {
      await host(0).run(`cd /usr/local/bin; cp etcd etcd.bad; ln etcd etcd.good
        dd if=/dev/zero of=etcd.bad bs=4096 seek=20 count=200 conv=notrunc status=none; mv etcd.bad etcd`);
      expect(await user.expect(3, `${restore()} --roll-back`)).to.contain("crashes or cannot be loaded");
      expect(await user.expect(2, `quorate doctor --preflight ${nodes}`)).to.contain("crashes or cannot be loaded");
      expect(await user.expect(2, `quorate doctor ${nodes}`)).to.contain("crashes or cannot be loaded");
      await host(0).run("mv /usr/local/bin/etcd.good /usr/local/bin/etcd");
      await expectState("whole");
    });

    it("gets no all-clear from doctor on the only node that is left", async () => {
      await Promise.all([wipe(host(1)), wipe(host(2))]);
      const doctor = `quorate doctor -n node1=root@node1 --ssh-config ${lab.sshConfig}`;
      await waitUntil("doctor reports the lost leader", () => user.expect(2, doctor));
    });

    it("gets all its members back although one has started a cluster of its own", async () => {
      await wipe(host(0));
      await host(0).run(`sed -i -e s/=existing/=new/ -e '/^ETCD_INITIAL_CLUSTER=/d' /etc/etcd.env
        echo ETCD_INITIAL_CLUSTER=etcd1=https://${host(0).address}:2380 >> /etc/etcd.env; systemctl start etcd`);
      expect(await user.expect(0, restore())).to.contain("3 of 3 voters agree");
      await expectState("whole");
    });
  });
});
