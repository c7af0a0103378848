// Machines that look gone to a restore or to a change of address, but are not, and risk IDs from an earlier outage.

import { expect } from "chai";
import { idsIn as printedIn } from "../../printed-ids";
import { CountingWriter } from "./counting-writer";
import { systemdProject } from "./etcd-project";
import { kubesprayClient } from "./etcd-sampler";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";
import { expectExit, type Project } from "./project";

describe("a machine that may not be gone", function () {
  this.timeout(20 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;
  let project: Project | undefined;
  let writer: CountingWriter | undefined;

  const idsIn = (output: string) => printedIn(output, "(?:member-gone|former-address)");
  const accepting = (ids: readonly string[]) => ids.map((id) => `--accept ${id}`).join(" ");
  const loseLeader = (host: LabHost) =>
    waitUntil("no leader", async () => (await lab.etcdctl("endpoint status", host)).includes("no leader"));

  async function startWriting(): Promise<CountingWriter> {
    writer = new CountingWriter(lab.hosts, kubesprayClient);
    await writer.waitForWrites();
    return writer;
  }

  /** Cuts the first node off from its peers, which go on serving, and stops their sshd. */
  async function isolateFirst(): Promise<void> {
    const [first, ...others] = lab.hosts;
    for (const { address } of others)
      await first.run(`iptables -A INPUT -s ${address} -j DROP; iptables -A OUTPUT -d ${address} -j DROP`);
    for (const host of others) await host.run("systemctl stop ssh");
    await loseLeader(first);
  }

  beforeEach(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ spareNames: ["node4"] }));
    user = new Newcomer();
  });
  afterEach(async () => {
    await writer?.stop();
    project?.remove();
    user?.remove();
    await lab?.close();
  });

  it("is not left out of a restore while it answers, or with the IDs of an earlier outage", async () => {
    const [first, second, third] = lab.hosts;
    const nodesOf = (hosts: readonly LabHost[]) =>
      `${hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    const restore = (hosts: readonly LabHost[]) => `quorate restore --survivor node1 ${nodesOf(hosts)} --yes`;
    const powerOffPeers = () => Promise.all([second.powerOff(), third.powerOff()]);
    await (await startWriting()).stop();
    await powerOffPeers();
    await loseLeader(first);
    const old = idsIn(await user.expect(4, restore(lab.hosts)));
    expect(old).to.have.length(2);

    await lab.reset();
    const counted = await startWriting();
    await isolateFirst();
    const named = await user.expect(4, `${restore(lab.hosts)} ${accepting(old)}`);
    expect(named).to.contain("Connection refused");
    const leftOut = await user.expect(3, `${restore([first])} ${accepting(old)}`);
    expect(leftOut).to.contain(`etcd at https://${second.address}:2380 accepts connections`);
    expect(old).to.include.members(idsIn(named + leftOut));
    await first.run("iptables -F");
    await counted.waitForWrites();
    await lab.waitMembers(3, first);
    await counted.expectHeld(lab.etcdctl, [first]);

    await powerOffPeers();
    await loseLeader(first);
    const refusal = await user.expect(4, `${restore(lab.hosts)} ${accepting(old)}`);
    const fresh = idsIn(refusal).filter((id) => !old.includes(id));
    expect(fresh).to.have.length(2);
    expect(await user.expect(0, `${restore(lab.hosts)} ${accepting(fresh)}`)).not.to.contain("accepts nothing");
    await counted.expectHeld(lab.etcdctl, [first]);
  });

  it("is not left out of a restore because it was retired", async () => {
    const [first, second, third] = lab.hosts;
    const site = await systemdProject(lab);
    project = site;
    const run = (...words: readonly string[]) => site.run(...words, "--stack", site.stack);
    const restore = () => run("restore", "--survivor", "node1", "--yes");
    expectExit(await site.up(), 0);
    const counted = await startWriting();
    await isolateFirst();
    expectExit(await run("retire", "--gone", "node2", "node3"), 0);
    expect(expectExit(await restore(), 3)).to.contain(`etcd at https://${third.address}:2380 accepts connections`);
    await first.run("iptables -F");
    await counted.waitForWrites();
    await counted.stop();
    await lab.waitMembers(3, first);

    await Promise.all([second.powerOff(), third.powerOff()]);
    await loseLeader(first);
    expectExit(await restore(), 0);
    await counted.expectHeld(lab.etcdctl, [first]);
  });

  it("is unknown at a silent former address, until the operator confirms the move", async () => {
    const [first, , moved] = lab.hosts;
    const other = lab.spares[0] ?? expect.fail("no spare");
    const site = await systemdProject(lab);
    project = site;
    expectExit(await site.up(), 0);
    const counted = await startWriting();
    const from = moved.address;
    const to = from.replace(/\d+$/, (last) => String(Number(last) + 100));
    await moved.run(`sed -i s/${from}:/${to}:/g /etc/etcd.env`);
    for (const role of ["member", "admin"]) {
      const { certificate, key } = await lab.authority.issue({
        commonName: `etcd-${role}-node3`,
        alternativeNames: ["DNS:node3", "DNS:localhost", `IP:${to}`, "IP:127.0.0.1"],
      });
      await moved.writeFile(`/etc/ssl/etcd/ssl/${role}-node3.pem`, certificate);
      await moved.writeFile(`/etc/ssl/etcd/ssl/${role}-node3-key.pem`, key, "600");
    }
    await other.powerOn();
    await lab.readdress(moved, to);
    await site.succeed("readdress", "--stack", site.stack, `node3=${to}`);
    expect(expectExit(await site.preview(), 0), "no machine claims the address").not.to.contain("address-not-changed");

    const firewall = (action: string) => other.run(`iptables ${action} INPUT -d ${from} -j DROP`);
    await firewall("-A");
    await other.run(`ip address add ${from}/32 dev eth0`);
    const silent = expectExit(await site.up(), 3);
    expect(silent).to.match(/unknown\s+whether\s+the\s+old\s+machine\s+is\s+gone/);
    const [id = expect.fail(silent)] = idsIn(silent);
    await firewall("-D");
    expect(expectExit(await site.up("--accept", id), 3)).to.match(/a\s+machine\s+is\s+running\s+at/);
    expect(await lab.etcdctl("member list", first)).to.contain(`https://${from}:2380`);

    await firewall("-A");
    // The peers' failed connections to the old address can still be reported right after the move.
    expect((await site.up("--accept", id)).output).to.contain(`(${id}, accepted by its ID)`);
    expect(await lab.etcdctl("member list", first)).to.contain(`https://${to}:2380`);
    await counted.expectNoLoss(lab.etcdctl, lab.hosts);
    const isInSync = async () => (await site.preview("--expect-no-changes")).exitCode === 0;
    await waitUntil("the cluster is in sync", isInSync, { deadlineMs: 240_000 });
  });
});
