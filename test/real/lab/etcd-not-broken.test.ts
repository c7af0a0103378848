// Members that look broken and are not, on three real hosts with a client that keeps writing: slow ones, misconfigured ones, and
// one whose data differs from a majority that is wrong.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import type { RunResult } from "../../../src/reports/run-result";
import { CountingWriter } from "./counting-writer";
import { declare, declareEtcd, declareEtcdctl, pksProject, systemdProject } from "./etcd-project";
import { kubesprayClient, pksClient } from "./etcd-sampler";
import type { LabHost } from "./host";
import { labOrSkip, openPksLab, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { type CommandEnd, expectExit, type Project } from "./project";

const wipe = "systemctl stop etcd; rm -rf /var/lib/etcd/member";

/** Accepts connections on etcd's client port and resets them, as a member does that crashes during the handshake. */
const resetter = `
import socket, struct
server = socket.create_server(("", 2379))
while True:
    client, _ = server.accept()
    client.recv(1)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    client.close()
`;

function resultOf(end: CommandEnd): RunResult {
  return JSON.parse(end.output.slice(end.output.indexOf("{"), end.output.lastIndexOf("}") + 1)) as RunResult;
}

describe("etcd members that are slow, misconfigured or outvoted", function () {
  this.timeout(15 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let writer: CountingWriter;
  let isUsed = false;
  const host = (index: number) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const memberIds = async () => (await lab.etcdctl("member list", host(0))).match(/^[0-9a-f]+/gm);
  const restartsOn = async (on: LabHost) => Number(await on.run("systemctl show -p NRestarts --value etcd"));
  const restartQuickly = (on: LabHost, setting: string) =>
    on.run(`sed -i 's/^RestartSec=.*/${setting}/' /etc/systemd/system/etcd.service; systemctl daemon-reload`);

  const declaredEtcd = (): object =>
    parse(readFileSync(join(project.folder, "stacks", `Pulumi.${project.stack}.yaml`), "utf8")).config["quorate:etcd"];

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
  });
  beforeEach(async () => {
    if (isUsed) await lab.reset();
    isUsed = true;
    project = await systemdProject(lab);
    await lab.writeKeys(200);
    expectExit(await project.up(), 0);
    writer = new CountingWriter(lab.hosts, kubesprayClient);
    await writer.waitForWrites();
  });
  afterEach(async () => {
    await writer?.stop();
    project?.remove();
  });
  after(() => lab?.close());

  it("refuses a member with an invalid setting, names the setting, and keeps the member", async () => {
    const ids = await memberIds();
    await restartQuickly(host(2), "RestartSec=3s");
    await host(2).run("echo ETCD_HEARTBEAT_INTERVAL=500 >>/etc/etcd.env; systemctl restart --no-block etcd");
    await waitUntil("etcd keeps exiting", async () => (await restartsOn(host(2))) >= 3);
    const refused = await project.up("--json");
    expectExit(refused, 3);
    const { blockers, steps } = resultOf(refused);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-start-failed"]);
    expect(blockers[0]?.message).to.contain("--heartbeat-interval[500ms]");
    expect(steps).to.deep.equal([]);
    await host(2).run("sed -i /HEARTBEAT/d /etc/etcd.env");
    expectExit(await project.up(), 0);
    expect(await memberIds()).to.deep.equal(ids);
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("starts two stopped members that had crashed before", async () => {
    const ids = await memberIds();
    for (const stopped of [host(1), host(2)]) {
      await restartQuickly(stopped, "RestartSec=3s");
      for (const count of [1, 2, 3]) {
        await stopped.run("systemctl kill -s KILL etcd");
        await waitUntil("etcd has restarted", async () => (await restartsOn(stopped)) >= count);
        await waitUntil("etcd is ready", () => stopped.run("systemctl is-active etcd"));
      }
    }
    for (const stopped of [host(1), host(2)]) await stopped.run("systemctl stop etcd");
    expectExit(await project.up(), 0);
    expect(await memberIds()).to.deep.equal(ids);
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("gives no all-clear for one node of three, and asks for the others before a restore", async () => {
    const doctor = () => project.run("doctor", "--ssh-config", lab.sshConfig, "-n", `a=root@${host(0).name}`);
    await host(2).run(wipe);
    expect(expectExit(await doctor(), 5))
      .to.contain(host(1).address)
      .and.contain(host(2).address);
    await host(1).run("systemctl stop etcd");
    await host(0).run("systemctl stop etcd");
    expect(expectExit(await doctor(), 2))
      .to.contain("add their nodes with --node")
      .and.contain("cannot be brought back");
  });

  it("starts two members again that systemd gave up on, once their port is free, and advises no restore", async () => {
    const ids = await memberIds();
    for (const failing of [host(1), host(2)]) {
      await restartQuickly(failing, "Restart=no");
      await failing.run("systemctl stop etcd; systemd-run -q --unit=squatter python3 -m http.server 2380");
      await waitUntil("the port is taken", () => failing.run("ss -Hltn | grep :2380"));
      await failing.run("! systemctl start etcd");
    }
    const refused = await project.up();
    expectExit(refused, 3);
    expect(refused.output).to.contain("etcd-start-failed").and.to.contain("address already in use");
    expect(refused.output).not.to.contain("restore");
    for (const failing of [host(1), host(2)]) await failing.run("systemctl stop squatter");
    expectExit(await project.up(), 0);
    expect(await memberIds()).to.deep.equal(ids);
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("replaces a member that exits because its log is damaged", async () => {
    const ids = await memberIds();
    await restartQuickly(host(2), "RestartSec=3s");
    await host(2).run(
      "systemctl stop etcd; sed -i s/value-of-100/VALUE-OF-100/ /var/lib/etcd/member/wal/*.wal; systemctl start --no-block etcd",
    );
    await waitUntil("etcd keeps exiting", async () => (await restartsOn(host(2))) >= 3);
    expectExit(await project.up(), 0);
    expect(await memberIds()).not.to.deep.equal(ids);
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("keeps a copy of each variant off the nodes before it replaces a member that two others outvote", async () => {
    for (const changed of [host(0), host(1)]) {
      await changed.run(
        "systemctl stop etcd; sed -i s/value-of-100/VALUE-OF-100/g /var/lib/etcd/member/snap/db; systemctl start etcd",
      );
      await lab.waitHealthy();
    }
    await writer.waitForWrites();
    // While clients write, the hashes are compared at the revision after the last compaction.
    await lab.etcdctl("compaction --physical 10", host(0));
    // On a busy machine, that second hash needs more than the default time.
    declare(project, { "quorate:probeTimeoutSeconds": 60 });
    const preview = await project.preview();
    expect(preview.output)
      .to.match(/either could be correct|the correct version is unknown/)
      .and.to.match(/copy \S+ to \S+variant-/);
    // The leader still has the whole log, so the new member gets the value that was written, and differs again.
    expect((await project.up()).exitCode).not.to.equal(0);
    expect(expectExit(await project.up(), 3)).to.contain("etcd-majority-suspect");
    const folder = join(project.folder, "snapshots");
    const copies = readdirSync(folder).filter((name) => /^variant-.*\.db$/.test(name));
    const holds = (text: string) => copies.filter((name) => readFileSync(join(folder, name)).includes(text));
    expect(copies).to.have.length(2);
    expect(holds("value-of-100").join()).to.match(/^variant-[0-9a-f]+-minority-node3-[^,]*$/);
    expect(holds("VALUE-OF-100").join()).to.match(/^variant-[0-9a-f]+-majority-node[12]-[^,]*$/);
    for (const each of lab.hosts) await each.run("systemctl stop etcd");
    declareEtcd(project, {
      ...declaredEtcd(),
      restore: { name: "outvoted", source: { kind: "survivor", node: "node3" } },
    });
    expectExit(await project.up(), 0);
    expect(await lab.etcdctl("get key100 --print-value-only", host(0))).to.equal("value-of-100");
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("reports two slow members beside a wiped one as a timeout, and runs no declared restore", async () => {
    const etcd = declaredEtcd();
    await host(0).run(wipe);
    // Freeze etcd on node2. On node3, make the probes of the data and the snapshots hang, so that even less is known about it.
    await host(1).run("systemctl kill --signal=STOP etcd");
    await host(2).run("cd /usr/local/bin; cat >stat; chmod +x stat", {
      input: '#!/bin/sh\ncase "$*" in *"owner %U:%G"*) exec sleep 600 ;; esac\nexec /usr/bin/stat "$@"\n',
    });
    await host(2).run(`printf '#!/bin/sh\\nexec sleep 600\\n' >/usr/local/bin/df; chmod +x /usr/local/bin/df`);
    const preview = await project.preview("--json", "--probe-timeout", "5");
    expectExit(preview, 5);
    expect(resultOf(preview).blockers.map(({ reason }) => reason)).to.include("etcd-timeout");
    expect(preview.output).not.to.match(/restore:|still (has its|have their) data|quorum-lost/);
    declareEtcd(project, { ...etcd, restore: { name: "too-early", source: { kind: "survivor", node: "node2" } } });
    const refused = await project.up("--json", "--probe-timeout", "5");
    expectExit(refused, 5);
    expect(resultOf(refused).steps).to.deep.equal([]);
    declareEtcd(project, etcd);
    await host(1).run("systemctl kill --signal=CONT etcd");
    await host(2).run("rm /usr/local/bin/stat /usr/local/bin/df");
    await writer.waitForWrites();
    expectExit(await project.up(), 0);
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("reports a node whose CPU is starved as timed out in preview, doctor and watch", async () => {
    await lab.lead(host(0));
    host(2).limitCpu(0.002);
    try {
      for (const command of [["preview"], ["doctor"], ["watch", "--once"]]) {
        const end = await project.run(...command, "--stack", project.stack, "--json", "--probe-timeout", "5");
        expectExit(end, 5);
        expect(resultOf(end).verdict).to.contain("node3 timed out");
        expect(resultOf(end).nodes.find(({ name }) => name === "node3")?.health).to.equal("unknown");
      }
    } finally {
      host(2).limitCpu(undefined);
    }
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("retries a slow member with more time, and then replaces the wiped one", async () => {
    await lab.lead(host(0));
    await host(2).run(wipe);
    declareEtcdctl(project, "/usr/local/bin/etcdctl");
    const slow =
      '#!/bin/sh\\ncase "$*" in *" alarm list "*) sleep 11 ;; esac\\nexec /usr/local/bin/etcdctl.quick "$@"\\n';
    await host(1).run(`cd /usr/local/bin; mv etcdctl etcdctl.quick; printf '${slow}' >etcdctl; chmod +x etcdctl`);
    expectExit(await project.preview(), 5);
    const up = await project.up();
    expectExit(up, 0);
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("does not blame the certificates of a wiped member that resets TLS handshakes", async () => {
    await host(2).run(`${wipe}; cat >/run/reset.py; systemd-run -q --unit=resetter python3 /run/reset.py`, {
      input: resetter,
    });
    await waitUntil("the port is taken", () => host(2).run("ss -Hltn | grep :2379"));
    const preview = await project.preview("--json");
    expect(resultOf(preview).blockers).to.deep.equal([]);
    expect(resultOf(preview).plan.map(({ kind }) => kind)).to.include("etcdAddMember");
    await host(2).run("systemctl stop resetter");
    expectExit(await project.up(), 0);
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  });
});

describe("a misconfigured member under real monit", function () {
  this.timeout(openTimeoutMs);

  it("is refused with its cause, and votes again with its own data after the fix", async function () {
    const lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
    const project = await pksProject({ ...lab, hostNames: lab.hosts.map(({ name }) => name) });
    const writer = new CountingWriter(lab.hosts, pksClient);
    try {
      const [healthy, , failing] = lab.hosts;
      if (healthy === undefined || failing === undefined) return expect.fail("the lab has too few hosts");
      expectExit(await project.up(), 0);
      const members = await lab.etcdctl("member list", healthy);
      const job = "/var/vcap/jobs/etcd/bin/etcd";
      await failing.run(
        `sed -i 's/ --name=/ --heartbeat-interval=500&/' ${job}; kill "$(cat /var/vcap/sys/run/bpm/etcd/etcd.pid)"`,
      );
      const refused = expectExit(await project.up(), 3);
      expect(refused).to.contain("etcd-start-failed").and.to.contain("--heartbeat-interval[500ms]");
      await failing.run(`sed -i 's/ --heartbeat-interval=500//' ${job}`);
      expectExit(await project.up(), 0);
      expect(await lab.etcdctl("member list", healthy)).to.equal(members);
      await writer.expectNoLoss(lab.etcdctl, lab.hosts);
    } finally {
      await writer.stop();
      project.remove();
      await lab.close();
    }
  });
});
