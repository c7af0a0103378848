// Machines that are gone for good, for an operator without a project.

import * as fs from "node:fs";
import { expect } from "chai";
import { acceptFlags } from "../../printed-ids";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { Newcomer } from "./newcomer";
import { signalAt, startWriter } from "./operators";

describe("a restore without a project, beside dead machines", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;
  let nodes: string;

  const onFirst = (words: string) => lab.etcdctl(words, lab.hosts[0]);
  const keys = async () => (await onFirst("get w/ --prefix --keys-only")).split(/\s+/);
  const members = async () => (await onFirst("member list")).trim().split("\n").length;

  beforeEach(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    user = new Newcomer();
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    await lab.writeKeys(20);
  });
  afterEach(async () => {
    user?.remove();
    await lab?.close();
  });

  it("takes one printed command if two of three are dead", async () => {
    await onFirst("put w/first x");
    const stop = startWriter("before", (key) => onFirst(`put ${key} x`));
    for (const host of lab.hosts.slice(1)) await host.powerOff();
    const written = await stop();
    const report = await user.expect(4, `quorate doctor ${nodes}`);
    expect(report).to.contain("before you power one on");
    const [command, ...others] = user.restoreCommandsIn(report);
    expect(others).to.deep.equal([]);
    expect(await user.expect(4, `quorate restore --survivor node1 ${nodes} --yes`)).to.contain("--accept member-gone-");
    const output = await user.expect(0, `${command} --yes`);
    expect(output).to.contain("before you power one on").and.not.to.contain("PULUMI_");
    expect(await keys()).to.include.members(["w/first", ...written]);
    expect(await members()).to.equal(1);
  });

  it("goes on without the first node of an unfinished restore", async () => {
    await onFirst("snapshot save /root/old.db");
    fs.writeFileSync(user.at("old.db"), Buffer.from(await lab.hosts[0].run("base64 /root/old.db"), "base64"));
    const restore = `quorate restore --snapshot old.db --yes ${nodes}`;
    await signalAt(user.start(`${restore} --roll-back`), /start etcd/, 1, "SIGKILL");
    await Promise.all(lab.hosts.map((host) => host.run("flock -w 150 /run/quorate/node.lock true")));
    await lab.hosts[0].powerOff();
    expect(await user.expect(4, `quorate doctor ${nodes}`)).not.to.contain("in sync");
    const accept = acceptFlags(await user.expect(4, restore), "member-gone");
    expect(await user.expect(0, `${restore} ${accept}`)).to.contain("before you power one on");
    await lab.waitMembers(2, lab.hosts[1]);
  });

  for (const isNamed of [true, false])
    it(`rolls the other two back if one is dead and ${isNamed ? "named" : "left out"}`, async () => {
      await onFirst("snapshot save /root/old.db");
      fs.writeFileSync(user.at("old.db"), Buffer.from(await lab.hosts[0].run("base64 /root/old.db"), "base64"));
      await lab.hosts[2].powerOff();
      const stop = startWriter("before", (key) => onFirst(`put ${key} x`));
      const command = `quorate restore --snapshot old.db --roll-back --yes ${isNamed ? nodes : nodes.replace(/-n node3=\S+/, "")}`;
      const refusal = await user.expect(isNamed ? 4 : 1, command).finally(stop);
      await user.expect(0, `${command} ${acceptFlags(refusal, "member-gone")}`);
      expect(await keys()).not.to.include("w/before-0");
      expect(await members()).to.equal(2);
    });
});
