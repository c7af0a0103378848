// Members of real etcd under systemd and monit are retired, replaced and added while a client writes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { CountingWriter } from "./counting-writer";
import { pksProject, systemdProject, writePksStack } from "./etcd-project";
import { kubesprayClient, pksClient } from "./etcd-sampler";
import { repairThrough } from "./killed-ups";
import {
  type EtcdLab,
  type LabHost,
  labOrSkip,
  openPksLab,
  openSystemdEtcdLab,
  openTimeoutMs,
  type PksLab,
  type SystemdEtcdLab,
  waitUntil,
} from "./lab";
import { expectExit, type Project } from "./project";

let project: Project;
let writer: CountingWriter;

const quorate = (...words: readonly string[]) => project.succeed(...words, "--stack", project.stack);

async function expectCluster(lab: EtcdLab, ...hosts: readonly LabHost[]): Promise<void> {
  await writer.expectNoLoss(lab.etcdctl, hosts);
  for (const host of hosts) {
    const listed = (await lab.etcdctl("member list", host)).trim().split("\n");
    expect(listed).to.have.lengthOf(hosts.length);
    for (const line of listed) expect(line).to.match(/, started, .*, false$/);
  }
  expectExit(await project.preview("--expect-no-changes"), 0);
}

async function reboot(host: LabHost): Promise<void> {
  await host.powerOff();
  await host.powerOn();
}

async function cleanUp(): Promise<void> {
  await writer?.stop();
  project?.remove();
}

describe("changing the members of etcd under real systemd", function () {
  this.timeout(10 * 60_000);
  let lab: SystemdEtcdLab;
  let isUsed = false;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ spareNames: ["node4", "node5"] }));
  });
  beforeEach(async () => {
    if (isUsed) await lab.reset();
    isUsed = true;
    project = await systemdProject(lab);
    expectExit(await project.up(), 0);
    writer = new CountingWriter([...lab.hosts, ...lab.spares], kubesprayClient);
    await writer.waitForWrites();
  });
  afterEach(cleanUp);
  after(() => lab?.close());

  const node = (number: number) => [...lab.hosts, ...lab.spares][number - 1] ?? expect.fail(`no node${number}`);

  const addNodes = async (...hosts: readonly LabHost[]) => {
    await Promise.all(hosts.map((host) => host.powerOn()));
    await quorate("add-node", ...hosts.map(({ name, address }) => `${name}=${address}`));
  };

  const expectRetired = async (host: LabHost) => {
    await reboot(host);
    await host.run("systemctl start etcd && ! systemctl is-active etcd && ! pgrep -x etcd");
    await host.run("test ! -e /var/lib/etcd/member && ls /var/lib/etcd-archive/*/member/snap/db");
  };

  const replaceDead = async () => {
    await node(3).powerOff();
    await quorate("config", "rm", "--path", "quorate:etcd.members.node3");
    await quorate("config", "rm", "--path", "quorate:nodes.node3");
    await addNodes(node(4));
    await quorate("config", "set", "--path", "quorate:etcd.members.node4.name", "etcd4");
    const refused = expectExit(await project.up(), 3);
    expect(refused).to.contain("etcd-member-undeclared").and.not.to.contain("unhealthy cluster");
    expect(await lab.etcdctl("member list", node(1)))
      .to.contain("etcd3")
      .and.not.to.contain(node(4).address);
    const [, command = ""] = /`quorate (retire [^`]*)`/.exec(refused) ?? [];
    await quorate(...command.split(" "));
    expectExit(await project.up(), 0);
    await expectCluster(lab, node(1), node(2), node(4));
  };

  const growAndShrink = async () => {
    await addNodes(node(4), node(5));
    expectExit(await project.up(), 0);
    await lab.waitMembers(5, node(5));
    await lab.lead(node(1));
    await quorate("retire", "node1", "node2");
    expectExit(await project.up(), 0);
    await expectRetired(node(1));
    await expectCluster(lab, node(3), node(4), node(5));
  };

  const shrinkAndGrow = async () => {
    await quorate("retire", "node2", "node3");
    expectExit(await project.up(), 0);
    await lab.waitMembers(1, node(1));
    await addNodes(node(4), node(5));
    expectExit(await project.up(), 0);
    await expectCluster(lab, node(1), node(4), node(5));
  };

  const returnAfterRestore = async () => {
    await Promise.all([node(2).powerOff(), node(3).powerOff()]);
    await quorate("retire", "node2", "node3");
    const restore = { name: "two-gone", source: { kind: "survivor", node: "node1" } };
    await quorate("config", "set", "--path", "quorate:etcd.restore", JSON.stringify(restore));
    expectExit(await project.up(), 0);
    await quorate("config", "rm", "--path", "quorate:etcd.restore");
    await writer.expectNoLoss(lab.etcdctl, [node(1)]);
    await Promise.all([node(2).powerOn(), node(3).powerOn()]);
    await lab.waitMembers(3, node(2));
    // The old cluster passes the restored one's revision, or at least takes writes of its own.
    await lab.etcdctl("put on-the-old-cluster yes", node(2));
    writer = new CountingWriter([node(1)], kubesprayClient);
    expectExit(await project.preview("--expect-no-changes"), 7);
    expectExit(await project.up(), 0);
    for (const host of [node(2), node(3)]) await expectRetired(host);
    await expectCluster(lab, node(1));
  };

  const replaceLeaderThroughKills = async () => {
    await lab.lead(node(3));
    await quorate("retire", "node3");
    await addNodes(node(4));
    const effects = ["addEtcdMember", "promoteEtcdMember", "removeEtcdMember", "stopEtcdService", "archiveEtcdData"];
    const site = { ...lab, hosts: [...lab.hosts, node(4)] };
    expectExit(await repairThrough(site, project, effects), 0);
    await expectRetired(node(3));
    await expectCluster(lab, node(1), node(2), node(4));
  };

  const cases = [
    { name: "refuses to add a node in place of a dead one until that is retired", play: replaceDead, kind: "replace" },
    { name: "grows from 3 to 5 and shrinks to 3, retiring the leader", play: growAndShrink, kind: "size" },
    { name: "shrinks from 3 to 1 and grows to 3", play: shrinkAndGrow, kind: "size" },
    { name: "stops two retired machines that come back after a restore", play: returnAfterRestore, kind: "size" },
    { name: "replaces the live leader, killed before every effect", play: replaceLeaderThroughKills, kind: "replace" },
  ];
  for (const { name, play } of chooseCases("changing members under systemd", cases, ({ kind }) => kind)) it(name, play);
});

describe("changing the members of etcd under real monit", function () {
  this.timeout(10 * 60_000);
  let lab: PksLab;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
  });
  afterEach(cleanUp);
  after(() => lab?.close());

  it("retires the bootstrap instance so that it starts no cluster of its own, and adds it again", async () => {
    const [first = expect.fail("the lab has no host"), ...others] = lab.hosts;
    const masters = { ...lab, hostNames: lab.hosts.map(({ name }) => name) };
    project = await pksProject(masters);
    expectExit(await project.up(), 0);
    writer = new CountingWriter(lab.hosts, pksClient);
    await lab.lead(first);
    await quorate("retire", first.name);
    expectExit(await project.up(), 0);
    await reboot(first);
    // monit may forget over a power cut that the job is unmonitored. The job then tries to join, fails, and writes no log.
    const memberFiles = () => fs.readdirSync(path.join(first.diskDirectory, "var/vcap/store/etcd/member"));
    await waitUntil("monit has started the job or left it alone", async () => {
      const summary = await first.run("/var/vcap/bosh/bin/monit summary");
      return memberFiles().length > 0 || /Not monitored/.test(summary);
    });
    expect(memberFiles()).not.to.include("wal");
    expectExit(await project.up(), 0);
    expect(memberFiles()).to.deep.equal([]);
    await expectCluster(lab, ...others);
    await first.run("! pgrep -x etcd");

    writer = new CountingWriter(lab.hosts, pksClient);
    writePksStack(project, masters);
    expectExit(await project.up(), 0);
    await expectCluster(lab, ...lab.hosts);
  });
});
