// Two operators with separate homes work on one etcd under systemd, while a client writes to it.

import * as fs from "node:fs";
import { expect } from "chai";
import { acceptFlags } from "../../printed-ids";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";
import { signalAt, signalTree, startWriter } from "./operators";
import { expectExit } from "./project";

describe("a rollback beside a writer", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let first: Newcomer;
  let second: Newcomer;
  let nodes: string;

  const rollBack = () => `quorate restore --snapshot old.db ${nodes} --roll-back --yes`;
  const inProject = (command: string) => `cd site && export PULUMI_CONFIG_PASSPHRASE=x && ${command}`;
  const keys = async () => (await lab.etcdctl("get w/ --prefix --keys-only", lab.hosts[0])).split(/\s+/);

  const write = (name: string) => startWriter(name, (key, count) => lab.etcdctl(`put ${key} x`, lab.hosts[count % 3]));

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    [first, second] = [new Newcomer(), new Newcomer()];
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    await lab.writeKeys(20);
    await lab.etcdctl("snapshot save /root/old.db", lab.hosts[0]);
    fs.writeFileSync(first.at("old.db"), Buffer.from(await lab.hosts[0].run("base64 /root/old.db"), "base64"));
  });
  after(async () => {
    for (const user of [first, second]) user?.remove();
    await lab?.close();
  });

  it("prints a way back that loses no write from before it", async () => {
    const stop = write("before");
    const running = first.start(rollBack());
    await waitUntil(
      "the old data is archived",
      async () => /^Updating[\s\S]*move the old data/m.test(running.output()),
      {
        deadlineMs: 180_000,
      },
    );
    const written = await stop();
    const output = expectExit(await running.ended, 0);
    expect(output).not.to.contain("may lack the last writes");
    const remaining = await keys();
    const lost = written.filter((key) => !remaining.includes(key));
    expect(lost).not.to.be.empty;
    await first.expect(0, `${/before the restore: (.*)/.exec(output)?.[1] ?? expect.fail(output)} --yes`);
    expect(await keys()).to.include.members(lost);
  });

  it("stops if the cluster was repaired by hand while it was suspended", async () => {
    // The cluster has been restored since the snapshot, and without a project or kube-system nothing links the two.
    const accept = acceptFlags(await first.expect(3, rollBack()), "foreign-source");
    const running = first.start(`${rollBack()} ${accept}`);
    await signalAt(running, /stop etcd/, 3, "SIGSTOP");
    try {
      const start = "rm -rf /run/systemd/system/etcd.service.d && systemctl daemon-reload && systemctl start etcd";
      await Promise.all(lab.hosts.map((host) => host.run(`flock /run/quorate/step.lock sh -c '${start}'`)));
      await lab.waitHealthy();
      await lab.etcdctl("put w/by-hand x", lab.hosts[0]);
    } finally {
      signalTree(running.child.pid, "SIGCONT");
    }
    expect(expectExit(await running.ended, 3)).to.contain("serves again");
    expect(await keys()).to.include("w/by-hand");
  });

  it("stops if it was suspended while the second operator repaired the cluster", async () => {
    await second.expect(0, `quorate init site ${nodes}`);
    await second.expect(0, inProject("quorate stack init prod && quorate up --yes"));
    const accept = acceptFlags(await first.expect(3, rollBack()), "repeat-restore");
    const running = first.start(`${rollBack()} ${accept}`);
    await signalAt(running, /stop etcd/, 2, "SIGSTOP");
    let written: readonly string[];
    try {
      await Promise.all(lab.hosts.map((host) => host.run("flock -w 110 /run/quorate/node.lock true")));
      await second.expect(0, inProject("quorate up --yes"));
      const stop = write("after");
      await waitUntil("a new write", async () => (await keys()).includes("w/after-3"));
      written = await stop();
    } finally {
      signalTree(running.child.pid, "SIGCONT");
    }
    expect(expectExit(await running.ended, 3))
      .to.contain("(run-overtaken)")
      .and.not.to.contain("fix the error above");
    await lab.waitHealthy();
    expect(await keys()).to.include.members(written);
  });
});
