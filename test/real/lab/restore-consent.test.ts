// A restore over data that its source lacks, on three real hosts with etcd under systemd and a writer.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { kindOfId } from "../../../src/core/consent/ids";
import { CountingWriter } from "./counting-writer";
import { systemdProject } from "./etcd-project";
import { kubesprayClient } from "./etcd-sampler";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";
import { expectExit, type Project } from "./project";
import { declareBackups, forgetState } from "./restore-project";

describe("a restore that would discard data", function () {
  this.timeout(12 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;
  let project: Project | undefined;

  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const onAll = (script: string) => Promise.all(lab.hosts.map((member) => member.run(script)));
  const wipe = "systemctl stop etcd; rm -rf /var/lib/etcd/member";
  const put = (value: string) => lab.etcdctl(`put state ${value}`, host(0));
  const state = async () => (await lab.etcdctl("get state --print-value-only --consistency s", host(0))).trim();
  const status = async () => JSON.parse(await lab.etcdctl("endpoint status -w json", host(0)))[0].Status.header;
  const idsIn = (output: string) => [...new Set(output.match(/(?<=--accept\s+)[a-z-]+-[0-9a-f]{10}/g))];
  const restoreFile = (hosts = lab.hosts) =>
    `quorate restore --snapshot s.db --yes ${hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;

  async function saveSnapshot(): Promise<void> {
    await lab.etcdctl("snapshot save /root/s.db", host(0));
    fs.writeFileSync(user.at("s.db"), Buffer.from(await host(0).run("base64 /root/s.db"), "base64"));
  }

  async function startEmpty(): Promise<void> {
    await onAll(`${wipe}; sed -i s/=existing/=new/ /etc/etcd.env`);
    await onAll("systemctl start --no-block etcd");
    await lab.waitHealthy();
    await onAll("sed -i s/=new/=existing/ /etc/etcd.env");
  }

  async function withWriter(action: (writer: CountingWriter) => Promise<unknown>): Promise<void> {
    const writer = new CountingWriter(lab.hosts, kubesprayClient);
    try {
      await writer.waitForWrites();
      await action(writer);
    } finally {
      await writer.stop();
    }
  }

  beforeEach(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    user = new Newcomer();
  });
  afterEach(async () => {
    user?.remove();
    project?.remove();
    project = undefined;
    await lab?.close();
  });

  it("keeps a survivor from another cluster's snapshot with the same IDs and a higher revision", async () => {
    await put("other");
    await lab.writeKeys(30_000);
    await saveSnapshot();
    const other = await status();
    await startEmpty();
    await put("own");
    await withWriter(() => Promise.all([host(1).run(wipe), host(2).run(wipe)]));
    await waitUntil("node1 has no leader", async () =>
      (await lab.etcdctl("endpoint status", host(0))).includes("no leader"),
    );
    const own = await status();
    expect([own.cluster_id, own.revision < other.revision]).to.deep.equal([other.cluster_id, true]);

    const running = await user.expect(3, restoreFile());
    expect(running).to.contain("quorate restore --survivor node1 -n node1=");
    expect(await state()).to.equal("own");
    await host(0).run("systemctl stop etcd");
    const stopped = await user.expect(3, restoreFile());
    for (const output of [running, stopped]) expect(output).to.match(/has\s+another\s+history/);
    for (const output of [running, stopped])
      expect(idsIn(output).map(kindOfId).sort()).to.deep.equal(["discard-data", "foreign-source"]);
  });

  it("asks only about the machine that is gone if the snapshot has the survivor's writes", async () => {
    await put("early");
    await host(1).run("systemctl stop etcd");
    await waitUntil("etcd takes a write", () => put("saved"));
    await saveSnapshot();
    await Promise.all([host(0).run(wipe), host(2).run(wipe)]);
    const command = restoreFile(lab.hosts.slice(0, 2));
    expect(await user.expect(3, command)).to.contain(`the machine at https://${host(2).address}:2380 answers`);
    await host(2).powerOff();
    const ids = idsIn(await user.expect(1, command));
    expect(ids.join()).to.match(/^member-gone-\w+$/);
    expect(await user.expect(0, `${command} --accept ${ids[0]}`))
      .to.contain(ids[0])
      .and.not.to.contain("accepts nothing");
    expect(await state()).to.equal("saved");
  });

  it("rescues the data of members that all run on deleted files", async () => {
    const site = await systemdProject(lab);
    project = site;
    expectExit(await site.up(), 0);
    // etcd looks for its files every 30 s after its start.
    await onAll("systemctl stop etcd");
    await onAll("systemctl start --no-block etcd");
    await waitUntil("etcd takes a write", () => put("last"));
    await onAll("rm -rf /var/lib/etcd/member");
    const refusal = expectExit(await site.run("preview", "-s", site.stack, "--json"), 3);
    const [{ nextStep }] = JSON.parse(refusal).blockers;
    const [copy] = (await host(1).run(nextStep.slice(nextStep.indexOf("\n")))).split(":");
    fs.writeFileSync(path.join(site.folder, "FILE"), Buffer.from(await host(1).run(`base64 ${copy}`), "base64"));
    await onAll("systemctl stop etcd");
    const [, command = expect.fail(nextStep)] = /`quorate (restore [^`]*)`/.exec(nextStep) ?? [];
    expectExit(await site.run(...command.split(" "), "-s", site.stack, "--yes"), 0);
    expect(await state()).to.equal("last");
  });

  it("keeps stopped members that another operator has restored, and resumes with the same ID once it is accepted", async () => {
    const site = await systemdProject(lab);
    project = site;
    const at = (name: string) => path.join(site.folder, name);
    const identity = await declareBackups(site, { kind: "directory", path: at("store") });
    const words = ["restore", "-s", site.stack, "--identity", identity, "--yes"];
    const restore = (...args: readonly string[]) => site.run(...words, ...args);
    await put("old");
    expectExit(await site.up(), 0);
    await site.succeed("backup", "create", "-s", site.stack);
    fs.cpSync(at("state"), at("stale"), { recursive: true });
    let earlier = "";
    await withWriter(async () => {
      [earlier = ""] = idsIn(expectExit(await restore(), 3));
      expect(expectExit(await restore("--accept", earlier), 0)).not.to.contain("restore-not-needed");
    });

    /** An ID from before the first restore is refused as a repeat, which has a consent of its own. */
    async function repeatWith(outdated: string) {
      const [repeat = ""] = idsIn(expectExit(await restore("--accept", outdated), 3));
      expect(repeat).to.match(/^repeat-restore-/);
      const output = expectExit(await restore("--accept", outdated, "--accept", repeat), 3);
      return { repeat, output, id: idsIn(output).find((own) => own.startsWith("discard-data-")) ?? "" };
    }

    let stale = "";
    await put("new");
    await withWriter(async (writer) => {
      await onAll("systemctl stop etcd");
      forgetState(site);
      expectExit(await restore(), 3);
      fs.cpSync(at("stale"), at("state"), { recursive: true });
      const { output, id } = await repeatWith(earlier);
      expect(output)
        .to.match(/ [1-9]\d* objects? will vanish/)
        .and.to.match(/accepts\s+nothing/);
      stale = id;
      await onAll("systemctl start --no-block etcd");
      await lab.waitHealthy();
      await writer.expectNoLoss(lab.etcdctl, lab.hosts);
    });

    await put("newer");
    await onAll("systemctl stop etcd");
    const { repeat, id } = await repeatWith(stale);
    const killed = site.start([...words, "--accept", id, "--accept", repeat]);
    const isArchiving = () => /^Updating[\s\S]*node3: move the old data/m.test(killed.output());
    killed.child.stdout?.on("data", () => isArchiving() && killed.child.kill("SIGKILL"));
    await killed.ended;
    const output = expectExit(await restore("--accept", id, "--json"), 0);
    const { accepted, details } = JSON.parse(output.slice(output.indexOf("{"), output.lastIndexOf("}") + 1));
    expect([details.restore.isResumed, accepted.map((risk) => risk.id)]).to.deep.equal([true, [id]]);
    expect(await state()).to.equal("old");
    expect(await site.succeed("history", "-s", site.stack, "--json")).to.contain(id);
  });
});
