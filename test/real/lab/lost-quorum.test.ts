// Recovery without a quorum on three real hosts with etcd under systemd. Each test follows the next steps that quorate prints, and
// counts the acknowledged writes afterwards.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { chooseCases } from "../../matrix";
import { CountingWriter } from "./counting-writer";
import { systemdProject } from "./etcd-project";
import { kubesprayClient } from "./etcd-sampler";
import type { LabHost } from "./host";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";
import { zeroRootPage } from "./zero-page";

interface StackConfig {
  "quorate:nodes": Record<string, object>;
  "quorate:etcd": { members: Record<string, object>; [key: string]: unknown };
}

/** A lab with an adopted cluster and a writer, and the operator's actions on it. */
class Outage {
  readonly node1: LabHost;
  readonly node2: LabHost;
  readonly node3: LabHost;
  private readonly declared: StackConfig;

  constructor(
    readonly lab: SystemdEtcdLab,
    readonly project: Project,
    readonly writer: CountingWriter,
  ) {
    const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
    [this.node1, this.node2, this.node3] = [host(0), host(1), host(2)];
    this.declared = parse(fs.readFileSync(this.stackFile, "utf8")).config;
  }

  private get stackFile(): string {
    return path.join(this.project.folder, "stacks", `Pulumi.${this.project.stack}.yaml`);
  }

  edit(change: (config: StackConfig) => void): void {
    const stack = parse(fs.readFileSync(this.stackFile, "utf8"));
    change(stack.config);
    fs.writeFileSync(this.stackFile, stringify(stack));
  }

  /** Declares exactly these hosts, and no restore. */
  declareOnly(...hosts: readonly LabHost[]): void {
    const pick = (all: Record<string, object>) => Object.fromEntries(hosts.map(({ name }) => [name, all[name] ?? {}]));
    this.edit((config) => {
      const { restore: _restore, ...etcd } = config["quorate:etcd"];
      config["quorate:nodes"] = pick(this.declared["quorate:nodes"]);
      config["quorate:etcd"] = { ...etcd, members: pick(this.declared["quorate:etcd"].members) };
    });
  }

  /** Runs a preview that must refuse with this code, and pastes the first lines that it offers. Returns their title. */
  async followAdvice(code: string): Promise<string> {
    const { output } = await this.project.preview();
    expect(output).to.contain(`(${code})`);
    const [, indent = "", title = "", lines = ""] =
      /^( *)# (from .*):\n((?:\1 *\w+:.*\n)+)/m.exec(output) ?? expect.fail(output);
    const settings = parse(lines.replace(new RegExp(`^${indent}`, "gm"), ""));
    this.edit((config) => Object.assign(config["quorate:etcd"], settings));
    return title;
  }

  /** Expects `doctor` to report this finding, with and without the stack. Default: the lost quorum as a top-level fault. */
  async expectDoctorSays(
    finding = /^ {2}node1: no quorum: .*(quorum is lost|does not restore on its own)/m,
    withoutProject = finding,
  ): Promise<void> {
    const named = this.lab.hosts.flatMap(({ name }) => ["--node", `${name}=${name}`]);
    for (const [expected, ...args] of [
      [finding, "--stack", this.project.stack],
      [withoutProject, ...named, "--ssh-config", this.lab.sshConfig],
    ]) {
      const { output } = await this.project.run("doctor", ...args);
      expect(output).to.match(expected).and.not.to.contain("(unit-fails)");
    }
  }

  async up(): Promise<string> {
    return expectExit(await this.project.up(), 0);
  }

  /** Makes node1 the leader, so that it holds every acknowledged write when the others fail. */
  async leadFromNode1(): Promise<void> {
    await this.lab.lead(this.node1);
    await this.writer.waitForWrites();
  }

  async untilLeaderless(host: LabHost): Promise<void> {
    await waitUntil(`${host.name} has no leader`, async () =>
      (await this.lab.etcdctl("endpoint status", host)).includes("no leader"),
    );
  }

  async field(name: "cluster_id" | "revision", host: LabHost): Promise<string> {
    const status = await this.lab.etcdctl("endpoint status -w json", host);
    return new RegExp(`"${name}":(\\d+)`).exec(status)?.[1] ?? expect.fail(status);
  }

  expectNoLoss(...hosts: readonly LabHost[]): Promise<void> {
    return this.writer.expectNoLoss(this.lab.etcdctl, hosts);
  }
}

async function returningMachines(outage: Outage): Promise<void> {
  const { lab, project, writer, node1, node2, node3 } = outage;
  await outage.leadFromNode1();
  await Promise.all([node2.powerOff(), node3.powerOff()]);
  await outage.untilLeaderless(node1);
  outage.declareOnly(node1);
  await outage.followAdvice("etcd-quorum-lost");
  await outage.up();
  outage.declareOnly(node1);
  await outage.up();
  await writer.waitForWrites();
  await writer.stop();
  await Promise.all([node2.powerOn(), node3.powerOn()]);
  await lab.waitMembers(3, node2);
  const ahead = Number(await outage.field("revision", node1)) - Number(await outage.field("revision", node2)) + 5;
  // From 3.5 on a restore raises the revision by a billion, which the old cluster does not pass.
  const puts = ahead < 2000 ? ahead : 1;
  await node2.run(`set -a; . /etc/etcd.env; for put in $(seq ${puts}); do etcdctl put old-cluster-$put x; done`);
  const idsNow = () => Promise.all(lab.hosts.map((host) => outage.field("cluster_id", host)));
  const before = await idsNow();
  outage.declareOnly(...lab.hosts);
  const refused = await project.up();
  expect(refused.exitCode, refused.output).to.not.equal(0);
  expect(refused.output).to.contain("(etcd-forked)");
  expect(await idsNow()).to.deep.equal(before);
  const firstOffer = /next: to keep the recorded cluster running on node1[^`]*`quorate up --accept (\S+)`/;
  const id = firstOffer.exec(refused.output)?.[1] ?? expect.fail(refused.output);
  expectExit(await project.up("--accept", id), 0);
  await lab.waitHealthy();
  expect(await idsNow()).to.deep.equal(lab.hosts.map(() => before[0]));
  await writer.expectHeld(lab.etcdctl, lab.hosts);
}

async function damagedPages(outage: Outage): Promise<void> {
  const { lab, writer, node1, node2, node3 } = outage;
  await outage.leadFromNode1();
  await Promise.all([node2.powerOff(), node3.powerOff()]);
  await node1.powerOff();
  for (const { diskDirectory } of [node2, node3]) zeroRootPage(path.join(diskDirectory, "var/lib/etcd/member/snap/db"));
  await Promise.all(lab.hosts.map((host) => host.powerOn()));
  await outage.expectDoctorSays();
  expect(await outage.followAdvice("etcd-quorum-lost")).to.match(/^from node1/);
  await outage.up();
  await writer.expectNoLoss(lab.etcdctl, lab.hosts);
}

async function survivorDies(outage: Outage): Promise<void> {
  const { project, node1, node2, node3 } = outage;
  const stateHome = path.join(project.folder, "state-home");
  Object.assign(project.environment, { XDG_STATE_HOME: stateHome });
  outage.edit((config) => delete config["quorate:etcd"].storedSnapshots);
  await outage.leadFromNode1();
  for (const host of [node2, node3]) await host.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  await outage.untilLeaderless(node1);
  expect(await outage.followAdvice("etcd-quorum-lost")).to.match(/^from node1/);
  const running = project.start(["up", "--stack", project.stack, "--yes", "--skip-preview"]);
  const isCollected = (): boolean =>
    fs.existsSync(stateHome) &&
    fs.readdirSync(stateHome, { recursive: true, encoding: "utf8" }).some((file) => /\/r\d+-.*\.db$/.test(file));
  await waitUntil("the snapshot is collected", async () => isCollected());
  await node1.powerOff();
  expect((await running.ended).exitCode).to.not.equal(0);
  outage.declareOnly(node2, node3);
  expect(await outage.followAdvice("etcd-quorum-lost")).to.match(/^from a stored snapshot/);
  await outage.up();
  await outage.expectNoLoss(node2, node3);
}

async function twoGoneForGood(outage: Outage, timeZone: string): Promise<void> {
  const { node1, node2, node3 } = outage;
  await node1.run(
    `mkdir -p /etc/systemd/system/etcd.service.d; printf '[Service]\\nEnvironment=TZ=${timeZone}\\n' > /etc/systemd/system/etcd.service.d/zone.conf; systemctl daemon-reload`,
  );
  await outage.leadFromNode1();
  await Promise.all([node2.powerOff(), node3.powerOff()]);
  if (timeZone === "UTC") {
    await outage.untilLeaderless(node1);
    await outage.expectDoctorSays();
  }
  // After a restart without a quorum, the member responds to no request, so only its files show that it has peers.
  await node1.run("systemctl restart --no-block etcd");
  if (timeZone !== "UTC")
    await waitUntil("its log has local times", async () =>
      (await node1.run("journalctl -u etcd -o cat -n 20")).includes(await node1.run(`date -u -d '+9 hours' +%H:%M:`)),
    );
  if (timeZone === "UTC") {
    await waitUntil("the old process has exited", async () =>
      (await node1.run("systemctl show etcd -p ActiveState")).includes("=activating"),
    );
    // A silent member does not show whether the unreachable nodes have a quorum, so the advice covers both cases.
    await outage.expectDoctorSays(
      /bring node2 and node3 back first; .*`quorate retire node2 node3`/,
      /bring node2 and node3 back first; .*keep them off.*quorate restore --survivor node1 /s,
    );
  }
  outage.declareOnly(node1);
  outage.edit((config) =>
    Object.assign(config["quorate:etcd"], {
      restore: { name: "night-one", source: { kind: "survivor", node: "node1" } },
    }),
  );
  await outage.up();
  await outage.expectNoLoss(node1);
}

async function voterDiesBesideLearner(outage: Outage): Promise<void> {
  const { lab, node1, node2, node3 } = outage;
  await outage.leadFromNode1();
  const id = (await lab.etcdctl("endpoint status", node3)).split(", ")[1];
  await node3.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  await waitUntil("node3 is removed", () => lab.etcdctl(`member remove ${id}`, node1));
  await waitUntil("node3 is added", () =>
    lab.etcdctl(`member add etcd3 --learner --peer-urls=https://${node3.address}:2380`, node1),
  );
  await node3.run("systemctl start --no-block etcd");
  await lab.waitMembers(3, node1);
  await node2.powerOff();
  await outage.untilLeaderless(node1);
  expect(await lab.etcdctl("endpoint status -w json", node3)).to.match(/"leader":[1-9].*"isLearner":true/);
  outage.declareOnly(node1, node3);
  expect(await outage.followAdvice("etcd-quorum-lost")).to.match(/^from node1/);
  await outage.up();
  await outage.expectNoLoss(node1, node3);
}

const outages: Readonly<Record<string, (outage: Outage) => Promise<void>>> = {
  "keeps the restored cluster when two machines return with the old one": returningMachines,
  "offers the silent survivor of a power cut that damaged two databases, and restores from it": damagedPages,
  "offers the collected snapshot after the survivor died and left the declaration": survivorDies,
  "restores after two of three have left the declaration": (outage) => twoGoneForGood(outage, "UTC"),
  "restores after two of three have left the declaration, in Asia/Seoul": (outage) =>
    twoGoneForGood(outage, "Asia/Seoul"),
  "restores when a voter dies while the new member is a learner": voterDiesBesideLearner,
};

const all = (["3.4", "3.5"] as const).flatMap((version) =>
  Object.entries(outages).map(([title, play]) => ({ name: `${title} (etcd ${version})`, version, play })),
);

describe("recovery without a quorum under real systemd", function () {
  this.timeout(openTimeoutMs);
  let lab: SystemdEtcdLab | undefined;
  let project: Project | undefined;
  let writer: CountingWriter | undefined;
  afterEach(async () => {
    await writer?.stop();
    project?.remove();
    await lab?.close();
    [lab, project, writer] = [undefined, undefined, undefined];
  });

  for (const { name, version, play } of chooseCases("recovery without a quorum", all, () => "one"))
    it(name, async function () {
      lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: version }));
      project = await systemdProject(lab);
      writer = new CountingWriter(lab.hosts, kubesprayClient);
      const outage = new Outage(lab, project, writer);
      await writer.waitForWrites();
      await outage.up();
      await play(outage);
    });

  it("offers the restored cluster first if it has an undeclared voter when the old machines return", async function () {
    lab = labOrSkip(this, await openSystemdEtcdLab({ spareNames: ["node4"] }));
    project = await systemdProject(lab);
    writer = new CountingWriter(lab.hosts, kubesprayClient);
    const outage = new Outage(lab, project, writer);
    const { node1, node2, node3 } = outage;
    const [node4] = lab.spares;
    await outage.up();
    await outage.leadFromNode1();
    await Promise.all([node2.powerOff(), node3.powerOff(), node4.powerOn()]);
    await outage.untilLeaderless(node1);
    outage.declareOnly(node1);
    await outage.followAdvice("etcd-quorum-lost");
    await outage.up();
    await writer.stop();
    const [first, fourth] = [node1, node4].map(({ address }) => `https://${address}:2380`);
    await lab.etcdctl(`member add etcd4 --peer-urls=${fourth}`, node1);
    await node4.run(`sed -i 's|^ETCD_INITIAL_CLUSTER=.*|ETCD_INITIAL_CLUSTER=etcd1=${first},etcd4=${fourth}|' /etc/etcd.env
      systemctl restart etcd`);
    await Promise.all([node2.powerOn(), node3.powerOn()]);
    await lab.waitMembers(3, node2);
    outage.declareOnly(...lab.hosts);
    expect(expectExit(await project.up(), 3)).to.match(/\(etcd-forked\)\s+next: to keep the data on node1/);
  });
});
