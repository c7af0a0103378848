// Runs `quorate backup stream` against three real etcd members under 200 writes a second, destroys them, and restores.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { timeToleranceMs } from "../../../src/backup/journal";
import { journalReach } from "../../../src/backup/store/journal-reach";
import { openPoint } from "../../../src/backup/store/point-in-time";
import { createPrng } from "../../../src/core/prng";
import { chooseCases, testSeed } from "../../matrix";
import { labOrSkip, openTimeoutMs } from "../lab/lab";
import { logCommand } from "../lab/project";
import { installPrograms } from "../lab/requirements";
import { StreamSite } from "./stream-site";
import { useEtcd } from "./use-etcd";
import { contentInEtcd, contentOf, WriteLoad } from "./write-load";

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
      load = new WriteLoad(site.cluster, prng.fork("load"), 200);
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
      const lost = load.writes.filter((write) => write.revision > revision);
      const lostMs = destroyedAtMs - Math.min(destroyedAtMs, ...lost.map((write) => write.acknowledgedAtMs));
      const seconds = (destroyedAtMs - (load.writes[0]?.sentAtMs ?? 0)) / 1000;
      logCommand(`etcd ${minor}: ${load.writes.length} writes in ${seconds} s; lost ${lost.length} in ${lostMs} ms\n`);
      expect(lostMs).to.be.at.most(5000);
      await site.restoreMembers(site.file("latest.db"));
      expect(await contentInEtcd(site.cluster)).to.deep.equal(load.contentAt(revision));
    });

    it("restores 100 random times to the recorded truth, key by key", async () => {
      const { ranges } = await journalReach(site.store);
      let latestMissedMs = 0;
      for (let count = 0; count < 100; count += 1) {
        const range = prng.pick(ranges as [(typeof ranges)[number]]);
        const atMs = prng.integer(range.fromMs, range.untilMs);
        const point = await openPoint(site.store, { kind: "time", atMs }, [site.identity]);
        const { revision } = point.keys;
        const content = contentOf(point.keys);
        point.close();
        expect(content, `revision ${revision}`).to.deep.equal(load.contentAt(revision));
        // The oldest backup stands for the moment when it was requested, which is just before etcd read it.
        const isFolded = revision > point.record.revision;
        const early = load.writes.filter((write) => isFolded && write.revision <= revision && write.sentAtMs > atMs);
        expect(early, "writes after the requested time").to.deep.equal([]);
        const missed = load.writes.filter((write) => write.revision > revision);
        latestMissedMs = Math.max(latestMissedMs, ...missed.map((write) => atMs - write.acknowledgedAtMs));
      }
      logCommand(`etcd ${minor}: ${ranges.length} ranges; a write's time was at most ${latestMissedMs} ms late\n`);
      expect(latestMissedMs).to.be.at.most(timeToleranceMs);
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
