// The leader is retired while its two followers cannot reach each other.

import { expect } from "chai";
import { pksProject, systemdProject } from "./etcd-project";
import { type EtcdLab, labOrSkip, openPksLab, openSystemdEtcdLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

const sites = [
  { name: "etcd 3.5 under systemd", open: () => openSystemdEtcdLab(), declare: systemdProject },
  {
    name: "etcd 3.3 under monit",
    open: () => openPksLab({ etcdVersion: "3.3" }),
    declare: (lab) => pksProject({ ...lab, hostNames: lab.hosts.map(({ name }) => name) }),
  },
];

for (const { name, open, declare } of sites)
  describe(`a cut link between the followers of ${name}`, function () {
    this.timeout(10 * 60_000);
    let lab: EtcdLab;
    let project: Project;

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await open());
      project = await declare(lab);
    });
    after(async () => {
      project?.remove();
      await lab?.close();
    });

    it("keeps the leadership where it is, until the link is back", async () => {
      const [leader, one, other] = lab.hosts;
      expectExit(await project.up(), 0);
      await lab.lead(leader);
      await one.run(`iptables -A INPUT -s ${other.address} -j DROP; iptables -A OUTPUT -d ${other.address} -j DROP`);
      const isReported = async () =>
        (await project.run("doctor", "--stack", project.stack)).output.includes("etcd-peer-unreachable");
      await waitUntil("etcd reports the link", isReported, { deadlineMs: 120_000 });
      await project.succeed("retire", leader.name, "--stack", project.stack);

      expect(expectExit(await project.up(), 3)).to.contain("the leader is left unchanged");
      for (const host of lab.hosts) await lab.etcdctl("get no-such-key", host);

      await one.run("iptables -F");
      await waitUntil("the link is back", async () => !(await isReported()), { deadlineMs: 120_000 });
      expectExit(await project.up(), 0);
      for (const host of [one, other]) await lab.waitMembers(2, host);
    });
  });
