// Runs `quorate backup stream` against three real etcd members under 200 writes a second, destroys them, and restores.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { openPoint } from "../../../src/backup/journal/point-in-time";
import { createPrng } from "../../../src/core/prng";
import { chooseCases, testSeed } from "../../matrix";
import { labOrSkip, openTimeoutMs } from "../lab/lab";
import { installPrograms } from "../lab/requirements";
import { expectRandomTimes, expectSmallLoss } from "./journal-checks";
import { StreamSite } from "./stream-site";
import { useEtcd } from "./use-etcd";
import { contentInEtcd, gatewayOf, WriteLoad } from "./write-load";

const versions = (["3.4", "3.5", "3.6", "3.7"] as const).map((name) => ({ name }));

for (const { name: minor } of chooseCases("backup stream on etcd", versions, () => "version")) {
  describe(`backup stream on etcd ${minor}`, function () {
    this.timeout(240_000);
    const etcd = useEtcd(minor);
    const prng = createPrng(`${testSeed} ${minor}`);
    let site: StreamSite;
    let load: WriteLoad;
    let destroyedAtMs: number;

    before(async function () {
      this.timeout(openTimeoutMs);
      const missing = await installPrograms([["/usr/bin/age", "age"]]);
      if (missing !== undefined) labOrSkip(this, missing);
      site = await StreamSite.open(etcd());
      load = new WriteLoad(gatewayOf(site.cluster), prng.fork("load"), 200);
      await load.untilMore(100);
      const stream = site.stream("--backup-after", "10s");
      await stream.until("backup");
      await stream.until("backup", stream.lines.length);
      await load.untilMore(prng.integer(1000, 3000));
      // The stream dies too, so only what it has stored counts.
      destroyedAtMs = Date.now();
      await Promise.all([stream.stop("SIGKILL"), site.destroyMembers(), load.stop()]);
    });
    after(async () => {
      await load?.stop();
      await site?.close();
    });

    it("loses at most 5 seconds of writes, and etcd restores the rest", async () => {
      const point = await openPoint(site.store, { kind: "latest" }, [site.identity]);
      const { revision } = point.writeSnapshot(site.file("latest.db"));
      point.close();
      expectSmallLoss(`etcd ${minor}`, load, revision, destroyedAtMs);
      await site.restoreMembers(site.file("latest.db"));
      expect(await contentInEtcd(gatewayOf(site.cluster))).to.deep.equal(load.contentAt(revision));
    });

    it("restores 100 random times to the recorded truth, key by key", async () => {
      await expectRandomTimes(`etcd ${minor}`, load, site, prng);
    });

    it("passes `backup verify --journal`, and its segments open without Quorate", async () => {
      const keyFile = site.file("key.txt");
      writeFileSync(keyFile, site.identity, { mode: 0o600 });
      const { output } = await site.project.run(
        "backup",
        "verify",
        "--stack",
        "site",
        "--journal",
        "--identity",
        keyFile,
      );
      expect(output).to.match(/^Journal: .* equals backup .*, key by key$/m);
      const script = 'tail -n +3 "$(ls -S "$0"/journal/*.segment | head -n 1)" | age --decrypt -i "$1" | gunzip';
      const lines = execFileSync("sh", ["-c", script, site.store.location, keyFile], { maxBuffer: 2 ** 26 });
      expect(JSON.parse(lines.toString().split("\n")[0] ?? "").key).to.contain("/registry/configmaps/shop/");
    });

    it("has exported its lag", () => {
      const metrics = readFileSync(site.metricsFile, "utf8");
      expect(metrics).to.match(/^quorate_journal_lag_seconds\{stack="site",control_plane="[^"]+"\} [0-9.]+$/m);
      expect(metrics).to.match(/^quorate_journal_restorable\{.*\} 1$/m);
    });
  });
}
