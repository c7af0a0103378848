// Runs the backup commands against two real single-member clusters that name the same store.

import { once } from "node:events";
import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { field, protobufObject } from "../../objects/stored-objects";
import { openTimeoutMs } from "../lab/lab";
import { expectExit } from "../lab/project";
import { SingleMemberSite } from "./single-member-site";
import { useEtcd } from "./use-etcd";

describe("a store that has a cluster's backup", function () {
  this.timeout(300_000);
  const etcd = useEtcd("3.5");
  let owner: SingleMemberSite;
  let other: SingleMemberSite;
  const run = (site: SingleMemberSite, command: string) => site.project.run("backup", command, "--stack", "site");
  const stored = () =>
    readdirSync(owner.storeDirectory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
      .length;

  async function bootstrap(site: SingleMemberSite, uid: string, writes: number): Promise<void> {
    const namespace = protobufObject("v1", "Namespace", "kube-system", {}, field(5, uid));
    for (let count = 0; count < writes; count += 1) await site.put([["/registry/namespaces/kube-system", namespace]]);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    owner = await SingleMemberSite.open(etcd());
    other = await SingleMemberSite.open(etcd());
    await bootstrap(owner, "first", 2);
    expectExit(await run(owner, "create"), 0);
    symlinkSync(owner.storeDirectory, other.storeDirectory);
  });
  after(() => Promise.all([owner?.close(), other?.close()]));

  it("refuses another cluster, and passes verification only for its own", async () => {
    await bootstrap(other, "other", 5);
    expect(expectExit(await run(other, "create"), 3)).to.contain("different CA");
    expect(expectExit(await run(other, "verify"), 2)).to.contain("another cluster");
    expectExit(await run(owner, "verify"), 0);
  });

  it("stores neither a backup nor a segment of the emptied member", async () => {
    const before = stored();
    await owner.wipe();
    await bootstrap(owner, "second", 5);
    expect(expectExit(await run(owner, "create"), 3)).to.contain("UID second");
    const { child } = owner.project.start(["backup", "stream", "--stack", "site"]);
    const closed = once(child, "close");
    const [line] = await Promise.race([once(child.stdout ?? child, "data"), closed]);
    child.kill("SIGTERM");
    expect([(await closed)[0], stored()]).to.deep.equal([2, before]);
    expect(String(line)).to.contain("UID second");
  });
});

describe("a backup and a copy of snap/db", function () {
  this.timeout(300_000);
  const etcd = useEtcd("3.5");

  it("restore into a scratch etcd, under a long TMPDIR", async () => {
    const site = await SingleMemberSite.open(etcd());
    try {
      const { project, cluster } = site;
      const TMPDIR = join(project.folder, "encrypted disk_".repeat(8));
      mkdirSync(TMPDIR);
      for (let count = 0; count < 50; count += 1) await site.put([[`/key/${count % 20}`, "x".repeat(count * 100)]]);
      await project.succeed("backup", "create", "--stack", "site");
      await cluster.stop("cp-0");
      for (const source of [
        ["--store", site.storeDirectory, "--identity", site.keyFile],
        [join(cluster.member("cp-0").dataDirectory, "member/snap/db")],
      ]) {
        const args = ["backup", "verify", ...source, "--restore", "--etcd", etcd().etcd];
        expect(expectExit(await project.start(args, { TMPDIR }).ended, 0)).to.contain("restored 20 keys");
      }
    } finally {
      await site.close();
    }
  });
});
