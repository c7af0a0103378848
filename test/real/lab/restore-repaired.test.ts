// A rollback is killed after it has stopped the members, and a colleague starts them by hand. The commands from before must lose no write.

import * as fs from "node:fs";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { Newcomer } from "./newcomer";
import { signalAt, startWriter } from "./operators";
import { declareBackups } from "./restore-project";
import { waitUntil } from "./wait-until";

const cases = [
  { name: "all members serve", started: 3 },
  { name: "two members serve", started: 2 },
  { name: "the members have served, and are down again", started: 3, isDownAgain: true },
];

describe("a rollback that a colleague has undone by hand", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;
  let nodes: string;

  const rollBack = () => `quorate restore --snapshot old.db ${nodes} --roll-back --yes`;
  const put = (key: string, count = 0) => lab.etcdctl(`put ${key} x`, lab.hosts[count % 2]);
  const onAll = (command: string) => Promise.all(lab.hosts.map((host) => host.run(command)));
  const start =
    "rm -rf /run/systemd/system/etcd.service.d && systemctl daemon-reload && systemctl start --no-block etcd";

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
  });
  beforeEach(() => {
    user = new Newcomer();
  });
  afterEach(async () => {
    user?.remove();
    await lab?.reset();
  });
  after(() => lab?.close());

  /** Returns the command that doctor prints to finish the rollback, and the keys that were written before and after the repair. */
  async function abandonAndRepair(started: number) {
    await lab.writeKeys(20);
    await lab.etcdctl("snapshot save /root/old.db", lab.hosts[0]);
    fs.writeFileSync(user.at("old.db"), Buffer.from(await lab.hosts[0].run("base64 /root/old.db"), "base64"));
    await put("w/later");
    await signalAt(user.start(rollBack()), /stop etcd/, 3, "SIGKILL");
    await onAll("flock -w 150 /run/quorate/node.lock true");
    const report = await user.expect(2, `quorate doctor ${nodes}`);
    expect(report.indexOf("--go-back")).to.be.within(0, report.indexOf("--finish"));
    const [, finish] = /`(quorate restore --finish[^`]*)`/.exec(report) ?? expect.fail(report);
    expect(finish).to.contain("--roll-back");
    await onAll("systemctl stop etcd");
    await Promise.all(lab.hosts.slice(0, started).map((host) => host.run(start)));
    await waitUntil("the cluster serves", () => put("w/repaired"));
    return `${finish} --yes`;
  }

  async function expectKept(written: readonly string[]) {
    await lab.waitHealthy();
    const keys = (await lab.etcdctl("get w/ --prefix --keys-only", lab.hosts[0])).split(/\s+/);
    expect(keys).to.include.members(["w/later", "w/repaired", ...written]);
  }

  for (const { name, started, isDownAgain } of chooseCases("undone rollbacks", cases, () => "any"))
    it(`is not finished when ${name}`, async () => {
      const finish = await abandonAndRepair(started);
      if (isDownAgain) await onAll("systemctl stop etcd");
      const stop = startWriter("since", put);
      let written: readonly string[];
      try {
        expect(await user.expect(3, finish)).to.contain("that restore has ended");
        expect(await user.expect(3, rollBack())).to.contain("--accept repeat-restore-");
        const report = await user.expect(started === 3 && !isDownAgain ? 0 : 2, `quorate doctor ${nodes}`);
        expect(report).not.to.contain("--finish");
        const [, back] = /`(quorate restore --go-back[^`]*)`/.exec(report) ?? [];
        expect(back !== undefined, report).to.equal(started === 2);
        if (back !== undefined) await user.expect(0, `${back} --yes`);
      } finally {
        written = await stop();
      }
      if (isDownAgain) await onAll(start);
      else expect(written).not.to.be.empty;
      await expectKept(written);
    });

  it("has ended once the cluster is backed up, so the backup is restored after a total loss", async () => {
    const inProject = "cd site && export PULUMI_CONFIG_PASSPHRASE=x && ";
    await user.expect(0, `quorate init site ${nodes} && ${inProject}quorate stack init prod && quorate up --yes`);
    const project = { folder: user.at("site"), stack: "prod" };
    const identity = await declareBackups(project, { kind: "directory", path: user.at("backups") });
    const finish = await abandonAndRepair(3);
    await lab.waitHealthy();
    await user.expect(0, `${inProject}quorate backup create`);
    await onAll("systemctl stop etcd && rm -rf /var/lib/etcd/member");
    expect(await user.expect(2, `quorate doctor ${nodes}`)).not.to.contain("--finish");
    expect(await user.expect(3, finish)).to.contain("that restore has ended");
    await user.expect(0, `${inProject}quorate restore --identity ${identity} --yes`);
    await expectKept([]);
  });
});
