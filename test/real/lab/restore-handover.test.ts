// A rollback stops at each kind of step, while a client writes. A second operator with another home follows doctor.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { findStack } from "../../../src/engine/stack";
import { pendingFileOf } from "../../../src/stack/pending-restore";
import { chooseCases } from "../../matrix";
import { acceptFlags } from "../../printed-ids";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { Newcomer } from "./newcomer";
import { followDoctor, signalAt, signalTree, startWriter } from "./operators";
import { expectExit } from "./project";

const stops = [
  { at: "the second stop", step: /stop etcd/, times: 2 },
  { at: "the first archive", step: /move the old data/, times: 1 },
  { at: "the last archive", step: /move the old data/, times: 3, isSuspended: true },
  { at: "the restore", step: /restore \S+ as a new cluster/, times: 1, hasProject: true },
  { at: "the first start", step: /start etcd/, times: 1 },
  { at: "the first new member", step: /add /, times: 1, hasProject: true },
  { at: "the first promotion", step: /promote /, times: 1 },
];

const cases = stops.flatMap((stop) =>
  (["finish", "go-back"] as const).map((way) => ({
    ...stop,
    way,
    name: `${way}: ${stop.isSuspended ? "suspended" : "killed"} at ${stop.at}${stop.hasProject ? ", with a project" : ""}`,
  })),
);

describe("a restore that its operator cannot finish", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let first: Newcomer;
  let second: Newcomer;
  let nodes: string;
  let round = 0;

  const rollBack = () => `quorate restore --snapshot old.db ${nodes} --roll-back --yes`;
  const inProject = "cd site && export PULUMI_CONFIG_PASSPHRASE=x && ";
  const keys = async () => (await lab.etcdctl("get w/ --prefix --keys-only", lab.hosts[0])).split(/\s+/);
  const header = async (host) => JSON.parse(await lab.etcdctl("get none -w json", host)).header;
  const unlocked = () => Promise.all(lab.hosts.map((host) => host.run("flock -w 150 /run/quorate/node.lock true")));
  const record = "/var/lib/quorate/archive/restore.json";
  const onAll = (command: string) => Promise.all(lab.hosts.map((host) => host.run(command)));

  /** Returns the acknowledged keys, and the highest revision that the client has seen. */
  async function interrupt(step: RegExp, times: number, signal: NodeJS.Signals) {
    let seen = 0;
    const stop = startWriter(`r${round}`, async (key, count) => {
      const { header } = JSON.parse(await lab.etcdctl(`put ${key} x -w json`, lab.hosts[count % 3]));
      seen = Math.max(seen, header.revision);
      if (header.cluster_id !== old.cluster_id) throw new Error("this write has gone to the restored cluster");
    });
    const running = first.start(rollBack());
    let written: readonly string[];
    try {
      await signalAt(running, step, times, signal);
    } finally {
      written = await stop();
    }
    await unlocked();
    return { running, written, seen };
  }

  async function expectOneCluster(seen: number) {
    await lab.waitHealthy();
    const headers = await Promise.all(lab.hosts.map(header));
    expect(new Set(headers.map(({ cluster_id }) => cluster_id)).size).to.equal(1);
    expect(headers[0].revision).to.be.at.least(seen);
    expect(await second.expect(0, `quorate doctor ${nodes}`)).not.to.contain("began to restore");
  }

  let old: { cluster_id: number };
  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
  });
  beforeEach(async () => {
    round += 1;
    [first, second] = [new Newcomer(), new Newcomer()];
    await lab.writeKeys(20);
    await lab.etcdctl("snapshot save /root/old.db", lab.hosts[0]);
    fs.writeFileSync(first.at("old.db"), Buffer.from(await lab.hosts[0].run("base64 /root/old.db"), "base64"));
    await lab.etcdctl("put w/later x", lab.hosts[0]);
    old = await header(lab.hosts[0]);
  });
  afterEach(async function () {
    for (const user of [first, second]) user?.remove();
    if (this.currentTest?.state === "failed") await lab.reset();
    else await lab.etcdctl("del w/ --prefix", lab.hosts[0]);
  });
  after(() => lab?.close());

  for (const { name, way, step, times, isSuspended, hasProject } of chooseCases(
    "handed-over restores",
    cases,
    ({ way }) => way,
  ))
    it(name, async () => {
      if (hasProject)
        await second.expect(0, `quorate init site ${nodes} && ${inProject}quorate stack init prod && quorate up --yes`);
      const { running, written, seen } = await interrupt(step, times, isSuspended ? "SIGSTOP" : "SIGKILL");
      try {
        const doctor = hasProject ? "quorate doctor" : `quorate doctor ${nodes}`;
        const { report } = await followDoctor(second, doctor, way, hasProject ? inProject : "");
        expect(report).to.match(/began to restore the snapshot \S*old\.db/);
        await lab.etcdctl("put w/afterwards x", lab.hosts[0]);
      } finally {
        if (isSuspended) signalTree(running.child.pid, "SIGCONT");
      }
      if (isSuspended && way === "finish") expectExit(await running.ended, 0);
      else if (isSuspended) expect(expectExit(await running.ended, 3)).to.contain("(run-overtaken)");
      else if (way === "finish")
        expect(await first.expect(3, rollBack())).to.contain("has already restored this source");
      else
        expect(await first.expect(3, `quorate restore --finish ${nodes} --yes`)).to.contain("restore-none-unfinished");
      await expectOneCluster(seen);
      if (hasProject) await second.expect(0, `${inProject}quorate preview --expect-no-changes`);
      const remaining = await keys();
      expect(remaining).to.include("w/afterwards");
      if (way === "finish") expect(remaining).not.to.include("w/later");
      else expect(remaining).to.include.members(["w/later", ...written]);
    });

  it("leaves etcd serving and no copy of the data if it is killed while it copies its snapshot", async () => {
    fs.mkdirSync(first.at("scratch"));
    const inScratch = `TMPDIR=${first.at("scratch")} `;
    const copies = () =>
      fs.readdirSync(first.at("scratch"), { recursive: true }).filter((name) => name.endsWith(".db"));
    await signalAt(first.start(`${inScratch}${rollBack()}`), /copy /, 1, "SIGKILL");
    await unlocked();
    await first.expect(0, `${inScratch}quorate doctor ${nodes}`);
    expect(copies()).to.deep.equal([]);
    const stop = startWriter("during", (key, count) => lab.etcdctl(`put ${key} x`, lab.hosts[count % 3]));
    const output = await first.expect(0, rollBack()).finally(stop);
    const hashes = [...output.matchAll(/^ +node\d .* (\S+) +voting$/gm)].map(([, hash]) => hash);
    expect([hashes.length, new Set(hashes).size]).to.deep.equal([3, 1]);
  });

  it("trusts no damaged record, and takes the revision from the archives", async () => {
    await first.expect(0, rollBack());
    await lab.etcdctl("put w/later x", lab.hosts[0]);
    old = await header(lab.hosts[0]);
    await lab.etcdctl("snapshot save /root/newer.db", lab.hosts[0]);
    fs.copyFileSync(first.at("old.db"), second.at("old.db"));
    fs.writeFileSync(first.at("old.db"), Buffer.from(await lab.hosts[0].run("base64 /root/newer.db"), "base64"));
    const { seen } = await interrupt(/move the old data/, 3, "SIGKILL");
    await onAll(`truncate -s 100 ${record} && rm -rf /var/lib/etcd/member`);
    const report = await second.expect(2, `quorate doctor ${nodes}`);
    expect(report).to.contain("is damaged").and.to.contain("--data-dir").and.not.to.contain("--finish");
    await second.expect(3, `quorate restore --finish ${nodes} --yes`);
    await second.expect(0, `quorate restore --snapshot old.db ${nodes} --yes`);
    await expectOneCluster(seen);
  });

  it("finishes a restore of which only the local record of release 0.3.0 exists", async () => {
    await first.expect(0, `quorate init site ${nodes} && ${inProject}quorate stack init prod && quorate up --yes`);
    const restore = `${inProject}quorate restore --snapshot ../old.db --roll-back --yes`;
    const [, clusterId] =
      /"etcdLastCluster": "(\w+)"/.exec(await first.expect(0, `${inProject}quorate stack export`)) ?? [];
    await signalAt(first.start(restore), /start etcd/, 1, "SIGKILL");
    await unlocked();
    const { name, source } = JSON.parse(await lab.hosts[0].run(`cat ${record}`));
    await onAll(`rm ${record}`);
    const file = pendingFileOf(findStack({ cwd: first.at("site"), stack: "prod", env: { HOME: first.at("") } }));
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(
      file,
      JSON.stringify({ name, subject: `ControlPlane control-plane, snapshot ${source.sha256}, ${clusterId}` }),
    );
    expect(await first.expect(0, restore)).to.contain("Resuming the restore");
    expect(fs.existsSync(file)).to.equal(false);
    await expectOneCluster(0);
  });

  it("is no all-clear before the last member has joined, even without a record", async () => {
    await interrupt(/promote /, 1, "SIGKILL");
    await onAll(`rm ${record}`);
    await second.expect(2, `quorate doctor ${nodes}`);
    // Only the record showed that the running cluster came from this snapshot.
    const accept = acceptFlags(await first.expect(3, rollBack()), "foreign-source");
    await first.expect(0, `${rollBack()} ${accept}`);
  });
});
