// What restores leave on the operator's machine, and what they do if its disk is full. etcd runs under systemd, beside a writer.

import * as fs from "node:fs";
import { expect } from "chai";
import { CopiesSite, copiesDirectory } from "./copies-site";
import { CountingWriter } from "./counting-writer";
import { kubesprayClient } from "./etcd-sampler";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { signalAt } from "./operators";

const secret = "marked-secret-value";

describe("the copies that restores keep", function () {
  this.timeout(10 * 60_000);
  let lab: SystemdEtcdLab;
  let site: CopiesSite;
  let recipient: string;
  let writer: CountingWriter | undefined;

  const rollBack = () => `quorate restore --roll-back --identity ${site.user.at("site.key")} --yes`;
  const survivor = "quorate restore --survivor node1 --yes";
  const plainFiles = () => site.files(".").filter((file) => fs.readFileSync(site.user.at(file)).includes(secret));
  const stateOfNodes = () =>
    Promise.all(
      lab.hosts.map((host) =>
        host.run("systemctl show -p MainPID etcd; ls /var/lib/etcd* /var/lib/quorate/archive 2>&1 || true"),
      ),
    );

  async function startWriter(): Promise<CountingWriter> {
    await writer?.stop();
    writer = new CountingWriter(lab.hosts, kubesprayClient, 200);
    await writer.waitForWrites();
    return writer;
  }

  /** Runs a command while a directory is a file system with only so much space. */
  function withSmallDisk(directory: string, size: string, command: string): string {
    const path = site.user.at(directory);
    fs.mkdirSync(path, { recursive: true });
    return `unshare --mount sh -c 'mount -t tmpfs -o size=${size} tmpfs ${path} && exec ${command}'`;
  }

  async function expectFull(directory: string, named: string, size: string, exitCode: number, command: string) {
    const before = await stateOfNodes();
    const output = await site.run("site", exitCode, withSmallDisk(directory, size, command));
    expect(output.replace(/\s+/g, " ")).to.match(new RegExp(`${site.user.at(named)}\\S* is full`));
    expect(output).not.to.match(/permission|can read and write|damaged|--accept/);
    expect(await stateOfNodes()).to.deep.equal(before);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    site = new CopiesSite(lab);
    await lab.etcdctl(`put secret ${secret}`, lab.hosts[0]);
    recipient = await site.adopt("site");
    await site.run("site", 0, "quorate backup create");
    // The current data then needs much more space than the backup.
    for (const key of ["a", "b", "c", "d"]) await lab.etcdctl(`put large-${key}`, lab.hosts[0], "x".repeat(1_000_000));
  });
  after(async () => {
    await writer?.stop();
    site?.user.remove();
    await lab?.close();
  });

  it("names the full disk before a rollback changes a node", async () => {
    const writing = await startWriter();
    await expectFull(".local/state", copiesDirectory, "1m", 1, rollBack());
    for (const size of ["16k", "2m"]) await expectFull("scratch", "scratch", size, 1, rollBack());
    await writing.expectNoLoss(lab.etcdctl, lab.hosts);
  });

  it("names the key before a rollback, keeps no plain copy, and prints a way back that loses no write", async () => {
    const writing = await startWriter();
    const running = site.user.start(site.line("site", rollBack()));
    await waitUntil(
      "the old data is archived",
      async () => /^Updating[\s\S]*move the old data/m.test(running.output()),
      { deadlineMs: 240_000 },
    );
    await writing.stop();
    const { exitCode, output } = await running.ended;
    expect(exitCode, output).to.equal(0);
    expect(output.split(/^Previewing/m)[0]).to.contain(recipient);
    expect(plainFiles()).to.deep.equal([]);
    await site.run("site", 0, `${/before the restore: (.*)/.exec(output)?.[1] ?? expect.fail(output)} --yes`);
    await writing.expectHeld(lab.etcdctl, lab.hosts);
    expect(plainFiles()).to.deep.equal([]);
  });

  it("takes the way back from no member whose data differs from the majority's", async () => {
    const [first] = lab.hosts;
    await lab.etcdctl("put checked right-value", first);
    await first.run(
      "systemctl stop etcd; sed -i s/right-value/WRONG-VALUE/g /var/lib/etcd/member/snap/db; systemctl start etcd",
    );
    await lab.waitHealthy();
    expect(await lab.etcdctl("get checked", first)).to.contain("WRONG-VALUE");
    const output = await site.run("site", 0, rollBack());
    expect(output).to.contain("node1: quarantine the data");
    await site.run("site", 0, `${/before the restore: (.*)/.exec(output)?.[1] ?? expect.fail(output)} --yes`);
    for (const host of lab.hosts) expect(await lab.etcdctl("get checked", host)).to.contain("right-value");
  });

  it("names the full disk before a restore from a survivor changes a node", async () => {
    await (await startWriter()).expectNoLoss(lab.etcdctl, lab.hosts);
    await site.loseData(1, 2);
    await expectFull(".local/state", copiesDirectory, "1m", 3, survivor);
    await expectFull("scratch", "scratch", "2m", 3, survivor);
  });

  it("keeps no plain copy of a killed restore from a survivor, and finishes it without the private key", async () => {
    const earlier = site.copies();
    const running = site.user.start(site.line("site", survivor));
    await signalAt(running, /move the old data/, 1, "SIGKILL");
    await running.ended;
    const [kept = "", ...more] = site.copies().filter((file) => !earlier.includes(file));
    expect([kept.endsWith(".age"), more]).to.deep.equal([true, []]);

    for (const file of site.copies()) fs.utimesSync(file, 0, 0);
    await site.user.start(site.line("site", "quorate doctor")).ended;
    expect(plainFiles()).to.deep.equal([]);
    await site.run("site", 0, "quorate restore --finish --yes");
    await writer?.expectHeld(lab.etcdctl, lab.hosts);
    expect(site.copies(), "only the copy that this restore needed outlives its age").to.deep.equal([kept]);
    fs.utimesSync(kept, 0, 0);
    await site.run("site", 0, "quorate up --yes");
    expect(site.files(copiesDirectory)).to.deep.equal([]);
  });

  it("encrypts the copy of a declared restore, and says which key restores that copy", async () => {
    await site.loseData(1, 2);
    const declare = (name: string, source: object) => site.set("site", ["quorate:etcd", "restore"], { name, source });
    declare("first-night", { kind: "survivor", node: "node1" });
    await site.run("site", 0, "quorate up --yes");
    expect(plainFiles()).to.deep.equal([]);

    const [file = ""] = site.copies();
    const [, revision, sha256] = /r(\d+)-\d+-(\w+)\.db/.exec(file) ?? [];
    await site.loseData(0, 1, 2);
    declare("second-night", { kind: "snapshot", file, sha256, revision: Number(revision) });
    expect(await site.run("site", 3, "quorate up --yes")).to.contain(recipient);
    await site.run("site", 0, `env QUORATE_AGE_IDENTITY_FILE=${site.user.at("site.key")} quorate up --yes`);
    site.set("site", ["quorate:etcd", "restore"], undefined);
    await writer?.expectHeld(lab.etcdctl, lab.hosts);
    await waitUntil("the plugin's scratch directory is removed", async () => plainFiles().length === 0);
  });

  it("keeps a private copy without a policy, names it, and lets it expire", async () => {
    await site.loseData(1, 2);
    const output = await site.run(".", 0, `${survivor} ${site.nodes}`);
    const [plain = "", ...more] = plainFiles().map((file) => site.user.at(file));
    expect([fs.statSync(plain).mode & 0o777, more]).to.deep.equal([0o600, []]);
    expect(output).to.contain(plain);
    fs.utimesSync(plain, 0, 0);
    await site.run(".", 0, `quorate doctor ${site.nodes}`);
    expect(plainFiles()).to.deep.equal([]);
  });
});
