// Runs `quorate backup stream` against three real etcd members under load, destroys them, and checks the leases of the restored cluster.

import { Readable } from "node:stream";
import { expect } from "chai";
import { openPoint } from "../../../src/backup/journal/point-in-time";
import { createPrng } from "../../../src/core/prng";
import { chooseCases, testSeed } from "../../matrix";
import { openTimeoutMs } from "../lab/lab";
import { StreamSite, untilReached } from "./stream-site";
import { useEtcd } from "./use-etcd";
import { base64, contentInEtcd, gatewayOf, WriteLoad } from "./write-load";

const versions = (["3.4", "3.5", "3.6", "3.7"] as const).map((name) => ({ name }));

for (const { name: minor } of chooseCases("the journal's leases on etcd", versions, () => "version")) {
  describe(`the journal's leases on etcd ${minor}`, function () {
    this.timeout(240_000);
    const etcd = useEtcd(minor);
    let site: StreamSite;
    let load: WriteLoad;
    const call = (path: string, request: object) => gatewayOf(site.cluster)(path, request);
    const grant = async (TTL: number, ID = "0"): Promise<string> => (await call("lease/grant", { TTL, ID })).ID;
    /** Key -> the time that its lease must have after the restore. */
    const expected: Record<string, number> = {};
    async function put(key: string, seconds: number, lease?: string): Promise<void> {
      await call("kv/put", { key: base64(key), value: base64("value"), lease: lease ?? (await grant(seconds)) });
      expected[key] = seconds;
    }
    /** Writes 300 keys, each with a lease of its own. */
    const putMany = (prefix: string, seconds: number) =>
      Readable.from(Array(300).keys())
        .map((index) => put(`${prefix}/${index}`, seconds + index), { concurrency: 20 })
        .toArray();

    before(async function () {
      this.timeout(openTimeoutMs);
      site = await StreamSite.open(etcd());
    });
    after(async () => {
      await load?.stop();
      await site?.close();
    });

    it("restores each key with the time that its lease was granted for", async () => {
      const early = await grant(5000);
      await put("/moved", 4000);
      await put("/regranted", 600, await grant(600, "77"));
      const first = site.stream();
      await first.until("backup");
      load = new WriteLoad(gatewayOf(site.cluster), createPrng(`${testSeed} ${minor}`), 20);
      await put("/day", 86_400);
      await put("/granted-before-the-stream", 5000, early);
      await put("/moved", 9000);
      await put("/negative-id", 7000, await grant(7000, "-5"));
      await call("kv/lease/revoke", { ID: "77" });
      await put("/regranted", 8000, await grant(8000, "77"));
      await putMany("/registry/events/live", 3600);
      await untilReached(site.store);
      await first.stop("SIGKILL");

      await putMany("/registry/events/missed", 7200);
      const revoked = await grant(900);
      await call("kv/put", { key: base64("/revoked"), lease: revoked });
      await call("kv/lease/revoke", { ID: revoked });
      const second = site.stream();
      await second.until("following");
      await load.stop();
      await untilReached(site.store);
      const content = await contentInEtcd(gatewayOf(site.cluster));
      await Promise.all([second.stop("SIGKILL"), site.destroyMembers()]);

      const point = await openPoint(site.store, { kind: "latest" }, [site.identity]);
      const { revision } = point.writeSnapshot(site.file("latest.db"));
      point.close();
      expect(revision - point.record.revision, "revisions from the journal").to.be.above(600);
      await site.restoreMembers(site.file("latest.db"));
      const restored: Record<string, number> = {};
      for (const key of Object.keys(expected)) {
        const { kvs } = await call("kv/range", { key: base64(key) });
        restored[key] = Number((await call("kv/lease/timetolive", { ID: kvs[0].lease })).grantedTTL);
      }
      expect(restored).to.deep.equal(expected);
      expect(await contentInEtcd(gatewayOf(site.cluster))).to.deep.equal(content);
      expect(point.warnings).to.deep.equal([]);
    });
  });
}
