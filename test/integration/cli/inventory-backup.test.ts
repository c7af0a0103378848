// A Quorate backup as the source of a kubespray recovery, through the command, the stack and the resource. No host exists.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect } from "chai";
import { stringify } from "yaml";
import { putBackupFile, putRecord } from "../../../src/backup/repository";
import { recipientOf } from "../../../src/backup/repository/age";
import { openStore } from "../../../src/backup/repository/open-store";
import type { JsonObject } from "../../../src/core/json";
import { verifySnapshotHash } from "../../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import type { EtcdFacts } from "../../../src/kubespray/recovery";
import { recoveryInventoryResource } from "../../../src/provider/kubespray/inventory";
import type { ResourceContext } from "../../../src/provider/resource";
import { storeChain } from "../../backup/journal/stored-journal";
import { recordAt } from "../../backup/repository/stored-backups";
import { BackedUpProject, type NodeFiles, tarOf } from "../../cli/backup/backed-up-project";
import { keySpaceOf, keyValue, pair, withSnapshot } from "../../etcd-data/key-spaces";
import { down, up } from "../../kubespray/situation-case";
import { printedIds } from "../../printed-ids";
import { expectExit } from "../../real/lab/project";

const hosts = "[kube_control_plane]\ncp1 ip=10.0.0.9\n[etcd]\ndb1 ip=10.0.0.1\ndb2 ip=10.0.0.2\ndb3 ip=10.0.0.3\n";
const etcdHosts = ["db1", "db2", "db3"];
const etcdPaths = ["etc/ssl/etcd/ssl/ca.pem", "etc/ssl/etcd/ssl/ca-key.pem"];
const clusterPaths = "ca.crt ca.key front-proxy-ca.crt front-proxy-ca.key sa.key sa.pub secrets_encryption.yaml"
  .split(" ")
  .map((name) => `etc/kubernetes/ssl/${name}`);
const filesAt = (paths: readonly string[]): NodeFiles =>
  Object.fromEntries(paths.map((path) => [`/${path}`, `PRIVATE ${path}`]));
const nodes = {
  cp1: {
    ...filesAt([...clusterPaths, "etc/kubernetes/admin.conf"]),
    "/etc/kubernetes/pki": { link: "/etc/kubernetes/ssl" },
  },
  db1: filesAt(etcdPaths.slice(0, 1)),
  db2: filesAt(etcdPaths),
};
const idOf = (day: number) => `2026030${day}T120000Z`;

describe("a kubespray recovery from a Quorate backup", function () {
  this.timeout(300_000);
  let project: BackedUpProject;
  let site: string;
  const out = (name = "") => join(site, "out", name);
  const store = () => ({ kind: "directory", path: project.storeDirectory }) as const;
  const revision = () => withSnapshot(out("decrypted/snapshot.db"), (snapshot) => snapshot.revision);
  const copies = () =>
    fs.readdirSync(site, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith("decrypted"));

  /** Stores a backup whose revision is its day. */
  async function backUp(day: number, archives: Readonly<Record<string, NodeFiles>>, network = "10.0.0", fields = {}) {
    const opened = openStore(store(), {});
    const recipients = [(await recipientOf(fs.readFileSync(project.identityFile, "utf8"))) ?? ""];
    const members = [1, 2, 3].map((n) =>
      pair(`a${n}`, JSON.stringify({ name: `etcd${n}`, peerURLs: [`https://${network}.${n}:2380`] })),
    );
    const file = join(project.folder, "snapshot.db");
    const secret = keyValue("/registry/secrets/a/b", "k8s:enc:secretbox:v1:lost:PRIVATE", day);
    writeSnapshot(file, keySpaceOf([secret]), { otherBuckets: () => new Map([["members", members]]) });
    const put = async (role: "snapshot" | "files", node: string, data: Buffer) => {
      return {
        ...(await putBackupFile(opened, idOf(day), `${role}-${node}`, Readable.from([data]), recipients)),
        role,
        node,
      };
    };
    const files = [await put("snapshot", "db1", fs.readFileSync(file))];
    for (const [node, content] of Object.entries(archives)) files.push(await put("files", node, await tarOf(content)));
    await putRecord(opened, recordAt(`2026-03-0${day}T12:00:00Z`, { revision: day, recipients, files, ...fields }));
  }

  before(async () => {
    project = await BackedUpProject.create();
    await backUp(2, nodes, "10.0.0", { hashDoubt: "disputed" });
    await backUp(3, nodes, "10.9.9");
    await backUp(4, { cp1: nodes.cp1 });
    await backUp(5, { db2: nodes.db2 });
    await backUp(6, nodes);
    await backUp(7, nodes);
    await storeChain(openStore(store(), {}), 1, "2026-03-07T12:00:00Z", "2026-03-07T13:00:00Z", "first");
  });
  beforeEach(() => {
    site = fs.mkdtempSync(join(project.folder, "site-"));
    fs.writeFileSync(join(site, "hosts.ini"), hosts);
  });
  after(() => project.remove());

  describe("quorate inventory", () => {
    const inventory = (words: string) =>
      project.run(
        ...["inventory", "-i", join(site, "hosts.ini"), "-o", out()],
        ...`--kubespray-version v2.31.0 -s prod --identity key.txt --broken-control-plane cp1 ${words}`.split(" "),
      );

    it("writes private copies of the state at a time, with certificates from different nodes", async () => {
      const output = expectExit(await inventory("--broken-etcd db1,db2,db3 --at 2026-03-07T12:30:00Z"), 0);
      expect(output)
        .to.include(`etcd data: backup ${idOf(7)}`)
        .and.include("etcd's CA from db2")
        .and.not.include("PRIVATE");
      expect(output).to.include("no key for k8s:enc:secretbox:v1:lost");
      const modes = ["", "snapshot.db", "pki.tar.gz"].map((name) => fs.statSync(out(`decrypted/${name}`)).mode & 0o777);
      expect(modes).to.deep.equal([0o700, 0o600, 0o600]);
      verifySnapshotHash(out("decrypted/snapshot.db"));
      const listed = execFileSync("tar", ["-xvzf", out("decrypted/pki.tar.gz"), "-C", site], { encoding: "utf8" });
      expect(listed.trim().split("\n")).to.have.members([...etcdPaths, ...clusterPaths, "etc/kubernetes/pki"]);
      expect(fs.readFileSync(join(site, "etc/kubernetes/pki/sa.key"), "utf8")).to.equal(
        "PRIVATE etc/kubernetes/ssl/sa.key",
      );
      expect(fs.readFileSync(out("recover.sh"), "utf8"))
        .to.include("decrypted/snapshot.db")
        .and.include("decrypted/pki.tar.gz");
    });

    it("takes only the certificates with a survivor, and removes the copies of the earlier recovery", async () => {
      const earlier = join(site, "earlier");
      fs.mkdirSync(join(earlier, "decrypted"), { recursive: true });
      for (const name of ["started", "backup-source.json"]) fs.writeFileSync(join(earlier, name), "");
      const words = `--broken-etcd db1,db2 --survivor db3 --files-from latest --earlier ${earlier} --json`;
      const { details } = JSON.parse(expectExit(await inventory(words), 0));
      expect(details.backup).to.include({ id: idOf(7), at: "2026-03-07T12:00:00.000Z", isDataRestored: false });
      expect(fs.readdirSync(out("decrypted"))).to.deep.equal(["pki.tar.gz"]);
      expect(copies()).to.deep.equal(["out/decrypted"]);
    });

    it("writes no recovery from a disputed backup without consent", async () => {
      const words = `--broken-etcd db1,db2,db3 --backup ${idOf(2)}`;
      const [accept] = /--accept disputed-backup-\w+/.exec(expectExit(await inventory(words), 3)) ?? [];
      expect(copies()).to.deep.equal([]);
      expect(expectExit(await inventory(`${words} ${accept}`), 0)).to.contain(`warning: the data of backup ${idOf(2)}`);
      expect(revision()).to.equal(2);
      const listed = (await project.run("backup", "list", "-s", "prod")).output;
      expect(listed.split("\n").find((line) => line.startsWith(idOf(2)))).to.contain("disputed");
    });

    it("rejects two sources, and a key without a backup", async () => {
      expect(expectExit(await inventory("--backup latest --survivor db3"), 1)).to.include("--files-from");
      expect(expectExit(await inventory("--broken-etcd db1"), 1)).to.include("--identity needs");
    });
  });

  it("is declared by a stack, and no key reaches its state or output", async () => {
    const settings = {
      ...{ topology: "kubespray", inventory: join(site, "hosts.ini"), output: out(), kubesprayVersion: "v2.31.0" },
      ...{
        brokenEtcd: etcdHosts,
        brokenControlPlane: ["cp1"],
        at: "2026-03-06T12:00:00Z",
        identity: project.identityFile,
      },
      backupPolicy: { store: store(), recipients: [] },
    };
    const config = Object.fromEntries(Object.entries(settings).map(([name, value]) => [`quorate:${name}`, value]));
    await project.initStack("recovery");
    fs.appendFileSync(join(project.folder, "stacks/Pulumi.recovery.yaml"), stringify({ config }));
    const output = await project.succeed("up", "-s", "recovery", "--yes");
    expect(output).to.include(`etcd data: backup ${idOf(6)}`);
    expect(output + (await project.succeed("stack", "export", "-s", "recovery"))).not.to.match(/PRIVATE|AGE-SECRET/);
    expect(revision()).to.equal(6);

    // This backup has other members.
    await project.succeed("config", "set", "-s", "recovery", "quorate:at", "2026-03-03T12:00:00Z");
    const update = ["up", "-s", "recovery", "--yes", "--json"];
    const [id] = /other-members-\w+/.exec((await project.run(...update)).output) ?? expect.fail("no risk was named");
    const { accepted, verdict } = JSON.parse(await project.succeed(...update, "--accept", id));
    expect([accepted[0].id, verdict, revision()]).to.deep.equal([id, "1 resource updated.", 3]);
  });

  describe("RecoveryInventory", () => {
    let facts: EtcdFacts;
    let recorded: JsonObject;
    let log: string[];
    const resource = recoveryInventoryResource(async () => ({ facts, summary: "", evidence: [], notes: [] }));
    const context = (): ResourceContext => ({
      recorded,
      log: async (_severity, ...messages) => void log.push(...messages),
      status: async () => undefined,
      isSecret: () => false,
      isCancelled: () => false,
      openRecord: () => undefined,
    });
    const lost = { brokenEtcd: etcdHosts, brokenControlPlane: ["cp1"] };
    const latest = { ...lost, backup: "latest" };
    const inputs = (more: JsonObject): JsonObject => ({
      ...{ programFolder: site, inventory: "hosts.ini", output: "out", kubesprayVersion: "v2.31.0" },
      ...{ identity: "../key.txt", backupPolicy: { store: store(), recipients: [] }, ...more },
    });
    const converge = async (more: JsonObject) => {
      recorded = (await resource.converge(inputs(more), context())).outputs;
    };
    const drift = async (more: JsonObject) => (await resource.read(inputs(more), context())).inputs.unproven;
    beforeEach(() => {
      [recorded, log] = [{}, []];
    });

    it("names the backup in a preview and writes nothing", async () => {
      await resource.preview(inputs(latest), context());
      expect(log.join()).to.include(`source: backup ${idOf(7)}`);
      expect(fs.readdirSync(site)).to.deep.equal(["hosts.ini"]);
    });

    it("has drifted without its copies, unless it finished", async () => {
      await converge(latest);
      fs.rmSync(out("decrypted"), { recursive: true });
      expect(await drift(latest)).to.have.keys("decrypted/snapshot.db", "decrypted/pki.tar.gz");
      await converge(latest);
      expect(await drift(latest)).to.deep.equal({});
      fs.rmSync(out("decrypted"), { recursive: true });
      for (const marker of ["started", "finished"]) fs.writeFileSync(out(marker), "");
      expect(await drift(latest)).to.deep.equal({});
      await converge(latest);
      expect(copies()).to.deep.equal([]);
    });

    it("replaces the copies when the backup or the output directory changes", async () => {
      await converge(latest);
      const older = { ...lost, backup: idOf(3) };
      const refusal = await converge(older).then(
        () => "",
        ({ hint }) => String(hint),
      );
      await converge({ ...older, accept: printedIds(refusal) });
      expect(revision()).to.equal(3);
      await converge({ ...latest, output: "other" });
      expect(copies()).to.deep.equal(["other/decrypted"]);
    });

    it("takes only the certificates while etcd has quorum", async () => {
      await converge({ brokenControlPlane: ["cp1"], filesFrom: idOf(6) });
      expect(log.join()).to.include("only the certificates");
      expect(fs.readdirSync(out("decrypted"))).to.deep.equal(["pki.tar.gz"]);
    });

    it("removes the copies of a recovery that is set aside or withdrawn", async () => {
      const observed = { observe: true, backup: "latest" };
      facts = { verdict: "quorum-lost", hosts: etcdHosts.map((host, index) => down(host, `etcd${index + 1}`)) };
      await converge(observed);
      fs.writeFileSync(out("started"), "");
      await converge(observed);
      expect(fs.readdirSync(site)).to.include("out.earlier-1");
      expect(copies()).to.deep.equal(["out/decrypted"]);
      facts = { verdict: "healthy", hosts: etcdHosts.map((host, index) => up(host, `etcd${index + 1}`)) };
      await converge(observed);
      expect(copies()).to.deep.equal([]);
    });

    const refusals: readonly (readonly [string, JsonObject, string])[] = [
      ["the backup of another cluster", { ...lost, backup: idOf(3) }, "10.9.9.1"],
      ["a backup without etcd's CA", { ...lost, backup: idOf(4) }, "ca-key.pem"],
      ["a backup without the cluster's keys", { ...lost, backup: idOf(5) }, "sa.key"],
      ["a time that is not in the store", { ...lost, at: "2026-03-06T15:00:00Z" }, "not in the store"],
      ["a file that is not a key", { ...latest, identity: "hosts.ini" }, "no age private key"],
      ["a restore while etcd has quorum", { brokenControlPlane: ["cp1"], backup: "latest" }, "--files-from"],
    ];
    for (const [title, more, text] of refusals)
      it(`refuses ${title} and writes nothing`, async () => {
        expect(await converge(more).catch((error) => `${error.message} ${error.problems}`)).to.include(text);
        expect(fs.readdirSync(site)).to.deep.equal(["hosts.ini"]);
      });

    it("rejects a relative time, two sources, and a key in place of its file", () => {
      expect(resource.check(inputs(latest)).kind).to.equal("valid");
      for (const more of [
        { ...lost, at: "10m ago" },
        { ...latest, snapshot: "a.db" },
        { ...latest, identity: "AGE-SECRET-KEY-1" },
      ])
        expect(JSON.stringify(resource.check(inputs(more))))
          .to.include('"invalid"')
          .and.not.include("AGE-SECRET");
    });
  });
});
