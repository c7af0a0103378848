// One `up` repairs a PKS master's VM, its etcd and its other jobs, and leaves it alone if an operator has set it aside. The director is
// simulated; sshd, monit and etcd are real. The Pulumi CLI runs `up` if it is installed.

import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { needPulumi } from "../clis/pulumi-cli";
import { BoshProject, expectExit, expectFailure } from "./bosh-project";
import { labOrSkip, openPksLab, openTimeoutMs, type PksLab } from "./lab";
import { installFluentd, type LabDirector, serveLabDirector } from "./pks-director";

const stop = `/var/vcap/bosh/bin/monit stop etcd
for i in $(seq 300); do pgrep -x etcd >/dev/null || break; sleep 0.1; done`;
const wipe = `${stop}\nrm -rf /var/vcap/store/etcd/*`;

describe("the repair of PKS masters", function () {
  this.timeout(900_000);
  let lab: PksLab;
  let project: BoshProject;
  let front: LabDirector;
  let digest: string;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
  });
  after(() => lab?.close());
  afterEach(async () => {
    project?.remove();
    await front?.served.close();
    await lab?.reset();
  });

  async function open(masters = 3): Promise<void> {
    await lab.waitHealthy();
    await installFluentd(lab);
    await lab.writeKeys(50);
    digest = await lab.keysDigest(lab.hosts[0]);
    for (const host of lab.hosts.slice(masters).reverse()) {
      const members = await lab.etcdctl("member list", lab.hosts[0]);
      const [id] = members
        .split("\n")
        .find((line) => line.includes(host.name))
        .split(",");
      await host.run("systemctl stop monit");
      await lab.etcdctl(`member remove ${id}`, lab.hosts[0]);
    }
    front = await serveLabDirector(lab, { masters, followsEtcd: true });
    project = new BoshProject(lab, front, masters);
  }

  const operations = () => front.director.world.operations.map(({ kind, instance }) => `${kind} ${instance.index}`);
  const expectWhole = async () => {
    await lab.waitHealthy();
    for (const host of lab.hosts) expect(await lab.keysDigest(host)).to.equal(digest);
    await expectExit(project.preview("--expect-no-changes"), 0);
  };

  it("ends a lost job directory and lost etcd data in one `pulumi up`", async function () {
    needPulumi(this);
    await open();
    await project.declare();
    await expectExit(project.anyUp(), 0);
    await front.breakFluentd(1);
    await lab.hosts[2].run(wipe);
    await expectExit(project.anyUp(), 0);
    expect(operations()).to.deep.equal(["delete 1", "create 1"]);
    await expectWhole();
  });

  const cases = {
    "keeps a working master while a peer has lost its data, and fails without a ControlPlane": async () => {
      await open();
      await project.declareExample();
      await lab.hosts[2].run(wipe);
      await front.breakFluentd(1);
      expect(await expectFailure(project.anyUp())).to.contain("quorum needs 2");
      await front.repairFluentd(1);
      await lab.hosts[1].run(wipe);
      expect(await expectFailure(project.anyUp()))
        .to.contain("etcd is not running on")
        .and.to.contain("quorate init");
      expect(operations()).to.deep.equal([]);
    },
    "takes a snapshot of an undeclared etcd before it deletes a VM": async () => {
      await open();
      await project.declareExample();
      await front.breakFluentd(1);
      expect(await expectExit(project.anyUp(), 0)).to.contain("save and verify an etcd snapshot");
      expect(operations()).to.deep.equal(["delete 1", "create 1"]);
      await expectWhole();
    },
    "leaves a master alone that is stopped or ignored": async () => {
      await open();
      await project.declare();
      await expectExit(project.up(), 0);
      await lab.hosts[2].run(`${stop}\nmv /var/vcap/store/etcd/member /var/vcap/store/aside`);
      const members = await lab.etcdctl("member list", lab.hosts[0]);
      for (const [command, change] of [
        ["bosh stop", { state: "stopped", isIgnored: false }],
        ["bosh ignore", { state: "started", isIgnored: true }],
      ]) {
        Object.assign(front.master(2), change);
        expect(await expectExit(project.up(), 0)).to.contain(`left alone because of \`${command}\``);
        expect(await lab.etcdctl("member list", lab.hosts[0])).to.equal(members);
        expect(await lab.hosts[2].run("ls /var/vcap/store/etcd; pgrep -x etcd || true")).to.equal("");
      }
      front.master(2).isIgnored = false;
      await expectExit(project.up(), 0);
      await expectWhole();
    },
    "reboots two masters that are powered off": async () => {
      await open();
      await project.declare();
      await expectExit(project.up(), 0);
      for (const index of [0, 1]) await front.powerOff(index);
      for (const command of ["doctor", "preview"]) {
        const { next } = JSON.parse(/^\{[\s\S]*^\}/m.exec((await project.start(command, "--json").ended).output)[0]);
        expect(next.nextStep, command).to.match(/^run `quorate up/);
      }
      await expectExit(project.anyUp(), 0);
      expect(operations().sort()).to.deep.equal(["reboot 0", "reboot 1"]);
      await expectWhole();
    },
    "reboots a single master that is off, and replaces its VM with consent": async () => {
      await open(1);
      await project.declare();
      await expectExit(project.up(), 0);
      await front.powerOff(0);
      await expectExit(project.up(), 0);
      await front.breakFluentd(0);
      const [id] = /needed-vote-[0-9a-f]+/.exec(await expectFailure(project.up())) ?? expect.fail("no risk is printed");
      expect(operations()).to.deep.equal(["reboot 0"]);
      const output = await expectExit(project.start("up", "--yes", "--accept", id).ended, 0);
      expect(output).to.contain("save and verify an etcd snapshot");
      expect(operations()).to.deep.equal(["reboot 0", "delete 0", "create 0"]);
      expect(await lab.keysDigest(lab.hosts[0])).to.equal(digest);
    },
    "runs a declared restore before any job is restarted, and succeeds": async () => {
      await open();
      await project.declare();
      await expectExit(project.anyUp(), 0);
      for (const index of [0, 1, 2])
        front.master(index).vm.processes.push({ name: "kube-apiserver", state: "running", hasJobDirectory: true });
      for (const index of [1, 2]) await lab.hosts[index].run(wipe);
      await project.declare({}, { restore: { name: "first", source: { kind: "survivor", node: "master-0" } } });
      expect(await expectExit(project.anyUp(), 0)).not.to.contain("restart kube-apiserver on");
      expect(operations()).to.deep.equal([]);
      await expectWhole();
    },
  };
  const all = Object.entries(cases).map(([name, run]) => ({ name, run }));
  for (const { name, run } of chooseCases("repairs of PKS masters", all, () => "repair")) it(name, run);
});
