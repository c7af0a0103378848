// Kills the stream, the member that it follows and the store while etcd is written to. Every write must end up in the journal, or the
// journal must show a gap. The cases of one version share a cluster and run in order.

import { rmSync } from "node:fs";
import { expect } from "chai";
import { openPoint } from "../../../src/backup/journal/point-in-time";
import { journalReach } from "../../../src/backup/journal/reach";
import { createPrng } from "../../../src/core/prng";
import { chooseCases, testSeed } from "../../matrix";
import { expectExit } from "../lab/project";
import { useS3 } from "./s3-server";
import { type StreamProcess, StreamSite, untilReached } from "./stream-site";
import { useEtcd } from "./use-etcd";
import { base64, callEtcd, contentInEtcd, contentOf, gatewayOf, WriteLoad } from "./write-load";

const versions = (["3.4", "3.5", "3.6", "3.7"] as const).map((name) => ({ name }));

for (const { name: minor } of chooseCases("backup stream with faults", versions, () => "version")) {
  describe(`backup stream with faults, on etcd ${minor} and S3`, function () {
    this.timeout(180_000);
    const etcd = useEtcd(minor);
    const s3 = useS3("minio");
    const prng = createPrng(`${testSeed} ${minor}`);
    let site: StreamSite;
    let load: WriteLoad;
    let stream: StreamProcess;
    const someWrites = () => load.untilMore(prng.integer(1, 150));
    const breaks = async () =>
      (await journalReach(site.store)).gaps.map(({ reason }) => reason).filter((reason) => reason !== "interrupted");

    /** Compares the latest state in the store with etcd's own history. Returns the backup that the state is built on. */
    async function expectRestorable(): Promise<string> {
      await untilReached(site.store);
      const point = await openPoint(site.store, { kind: "latest" }, [site.identity]);
      try {
        expect(point.warnings).to.deep.equal([]);
        expect(contentOf(point.keys)).to.deep.equal(await contentInEtcd(gatewayOf(site.cluster), point.keys.revision));
        return point.record.id;
      } finally {
        point.close();
      }
    }

    let firstBackup: string;
    async function expectUnbroken(): Promise<void> {
      expect([await expectRestorable(), await breaks()]).to.deep.equal([firstBackup, []]);
    }

    before(async () => {
      site = await StreamSite.open(etcd(), await s3().newBucket());
      load = new WriteLoad(gatewayOf(site.cluster), prng.fork("load"), 50);
      await load.untilMore(20);
      stream = site.stream();
      await stream.until("backup");
      firstBackup = await expectRestorable();
    });
    after(async () => {
      await load?.stop();
      await site?.close();
    });

    it("refuses a second stream", async () => {
      const output = expectExit(await site.project.run("backup", "stream", "--stack", "site"), 1);
      expect(output).to.contain("another `quorate backup stream`");
    });

    it("records a revision that is too large for one transaction, and the expiry of a lease", async () => {
      const value = base64("x".repeat(100_000));
      const { ID: lease } = await callEtcd(site.cluster, "lease/grant", { TTL: 600 });
      const puts = (batch: number) =>
        Array.from({ length: 100 }, (_, index) => ({ requestPut: { key: base64(`/big/${batch}/${index}`), lease } }));
      for (let batch = 0; batch < 3; batch += 1) await callEtcd(site.cluster, "kv/txn", { success: puts(batch) });
      await expectUnbroken();
      // These arrive while the stream is away, so etcd sends them in fragments.
      expect(await stream.stop("SIGTERM")).to.equal(0);
      for (let index = 0; index < 60; index += 1)
        await callEtcd(site.cluster, "kv/put", { key: base64(`/big/value/${index}`), value, lease });
      await callEtcd(site.cluster, "lease/revoke", { ID: lease });
      stream = site.stream();
      await expectUnbroken();
    });

    it("continues after it is killed, and refuses the times that it did not see", async () => {
      await someWrites();
      await stream.stop("SIGKILL");
      await load.untilMore(200);
      const atMs = Date.now();
      stream = site.stream();
      await expectUnbroken();
      const refusal = await openPoint(site.store, { kind: "time", atMs }, [site.identity]).catch((error) => error);
      expect(refusal.message).to.contain("the stream was interrupted");
    });

    it("fails over when its member is killed", async () => {
      await someWrites();
      const [{ followed }, seen] = [stream, stream.lines.length];
      await site.cluster.stop(followed);
      expect(await stream.until("following", seen)).not.to.contain(followed);
      site.start(followed);
      await site.cluster.untilServing();
      await expectUnbroken();
    });

    it("fails over when its member hangs", async () => {
      await someWrites();
      const [{ followed }, seen] = [stream, stream.lines.length];
      site.cluster.signal(followed, "SIGSTOP");
      const message = await stream.until("following", seen).finally(() => site.cluster.signal(followed, "SIGCONT"));
      expect(message).not.to.contain(followed);
      await site.cluster.untilServing();
      await expectUnbroken();
    });

    it("keeps the writes while the store is down", async () => {
      await someWrites();
      const seen = stream.lines.length;
      await s3().kill();
      await stream.until("store-failed", seen).finally(() => s3().start());
      await stream.until("store-recovered", seen);
      await expectUnbroken();
    });

    it("records a gap and takes a backup after a compaction", async () => {
      await stream.stop("SIGKILL");
      await someWrites();
      const { header } = await callEtcd(site.cluster, "kv/put", { key: base64("/last") });
      await callEtcd(site.cluster, "kv/compaction", { revision: header.revision, physical: true });
      stream = site.stream();
      await stream.until("gap");
      await stream.until("backup");
      expect(await expectRestorable()).not.to.equal(firstBackup);
      expect(await breaks()).to.deep.equal(["compacted"]);
    });

    for (const [token, reason] of [
      ["loopback", "history-differs"],
      ["restored", "cluster-changed"],
    ] as const)
      it(`begins a new chain after a restore: ${reason}`, async () => {
        const file = site.file(`${token}.db`);
        const point = await openPoint(site.store, { kind: "latest" }, [site.identity]);
        point.writeSnapshot(file);
        point.close();
        await load.untilMore(20);
        await untilReached(site.store);
        const seen = stream.lines.length;
        await site.destroyMembers();
        await site.restoreMembers(file, token);
        rmSync(file);
        await stream.until("gap", seen);
        await stream.until("backup", seen);
        await expectRestorable();
        expect((await breaks()).at(-1)).to.equal(reason);
      });
  });
}
