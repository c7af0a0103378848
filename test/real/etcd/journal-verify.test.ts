// `backup verify --all --journal` on the journal that `backup stream` wrote from a real etcd.

import { truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { listSequences, segmentKey } from "../../../src/backup/journal/segment";
import { StreamSite, untilReached } from "./stream-site";
import { useEtcd } from "./use-etcd";
import { base64, callEtcd } from "./write-load";

describe("a real journal with two chains", function () {
  this.timeout(180_000);
  const etcd = useEtcd("3.6");
  let site: StreamSite;
  after(() => site?.close());

  it("fails the verification if a segment of the earlier chain is damaged", async () => {
    site = await StreamSite.open(etcd());
    const put = (key: string) => callEtcd(site.cluster, "kv/put", { key: base64(key) });
    const writeChain = async (key: string) => {
      const stream = site.stream();
      await stream.until("backup");
      await put(key);
      await untilReached(site.store);
      await stream.stop("SIGTERM");
    };
    await put("/first");
    await writeChain("/earlier");
    const earlier = await listSequences(site.store);
    await put("/missed");
    await callEtcd(site.cluster, "kv/compaction", { revision: (await put("/last")).header.revision, physical: true });
    await writeChain("/later");

    writeFileSync(site.file("verify.key"), site.identity);
    const options = ["--all", "--journal", "--identity", site.file("verify.key"), "--stack", "site"];
    const intact = await site.project.run("backup", "verify", ...options);
    expect(intact.exitCode, intact.output).to.equal(0);
    truncateSync(join(site.declaredStore.path, segmentKey(earlier.at(-1))), 10);
    const damaged = await site.project.run("backup", "verify", ...options);
    expect(damaged.exitCode, damaged.output).to.equal(2);
  });
});
