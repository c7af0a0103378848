// Kills real etcd, damages its files, salvages them, and restores the result with real etcd.

import { deepStrictEqual } from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { serialize } from "node:v8";
import { brotliCompressSync } from "node:zlib";
import { expect } from "chai";
import { Command } from "commander";
import { runCommandLine } from "../../../src/cli/program";
import { createPrng } from "../../../src/core/prng";
import { salvage } from "../../../src/etcd-data/salvage";
import { isWhole } from "../../../src/etcd-data/salvage/report";
import { TestContext } from "../../cli/test-context";
import { sortedEntries } from "../../etcd-data/key-spaces";
import { type Damaged, judge, recordingFile, salvageMember, writeMember } from "../../etcd-data/salvage/crashed-member";
import { damageWal, databaseDamage, pageBytes, zeroed } from "../../etcd-data/salvage/damage";
import { chooseCases, testSeed } from "../../matrix";
import { crashMember, Workload } from "./crashed-member";
import { askGateway, deleteRequest, putRequest, readAllKeys, transact } from "./json-gateway";
import { LoopbackCluster, runTool } from "./loopback-cluster";
import { useEtcd } from "./use-etcd";

const name = "cp-0";
const versions = (["3.4", "3.5", "3.6", "3.7"] as const).map((minor) => ({ name: minor }));

for (const { name: minor } of chooseCases("salvage", versions, (version) => (version.name === "3.4" ? "old" : "new")))
  describe(`salvage of real etcd ${minor} (QUORATE_TEST_SEED=${testSeed})`, function () {
    this.timeout(240_000);
    const etcd = useEtcd(minor);
    const random = createPrng(`${testSeed} ${minor}`);
    let lab: LoopbackCluster;
    let member: Awaited<ReturnType<typeof crashMember>>;
    const copy = () => join(lab.folder, "copy");

    before(async () => {
      lab = await LoopbackCluster.create(etcd(), [name]);
      member = await crashMember(lab, random.fork("workload"));
      if (minor === "3.6" && process.env.QUORATE_TEST_GOLDEN === "update" && !existsSync(recordingFile))
        writeFileSync(recordingFile, brotliCompressSync(serialize({ ...member, firstWal: undefined })));
    });
    afterEach(() => lab.stop(name));
    after(() => lab?.close());

    /** Runs the command, restores its snapshot with etcd's own tool, and reads all keys from etcd. */
    async function salvageAndRestore(damaged: Damaged) {
      writeMember(copy(), member, damaged);
      const out = join(lab.folder, "salvaged.db");
      rmSync(out, { force: true });
      const context = new TestContext();
      const backup = damaged.backup === undefined ? [] : ["--backup", `${copy()}.db`];
      await runCommandLine(
        ["salvage", copy(), "--output", out, "--json", ...backup],
        context,
        new Command().exitOverride(),
      );
      const { dataDirectory, peerUrl, clientUrl } = lab.member(name);
      rmSync(dataDirectory, { recursive: true });
      const flags = [
        `--name=${name}`,
        `--initial-advertise-peer-urls=${peerUrl}`,
        `--initial-cluster=${lab.initialCluster()}`,
      ];
      const restored = runTool(
        etcd().etcdutl ?? etcd().etcdctl,
        ["snapshot", "restore", out, `--data-dir=${dataDirectory}`, ...flags],
        60_000,
      );
      expect(restored.exitCode, restored.stderr + context.err).to.equal(0);
      lab.start(name);
      await lab.untilServing();
      const { revision, entries } = await readAllKeys(clientUrl);
      return { exitCode: context.code, revision, ...judge(member, JSON.parse(context.out).details, entries) };
    }

    async function startEmpty(...extra: readonly string[]): Promise<string> {
      rmSync(lab.member(name).dataDirectory, { recursive: true });
      lab.start(name, { extra });
      await lab.untilServing();
      return lab.member(name).clientUrl;
    }

    const salvageWithoutDatabase = () => salvageDataDirectory(join(lab.folder, "missing"));

    function salvageDataDirectory(databaseFile = join(lab.member(name).dataDirectory, "member/snap/db")) {
      const walDirectory = join(lab.member(name).dataDirectory, "member/wal");
      const salvaged = salvage({ databaseFile, walDirectory });
      const entries = sortedEntries(salvaged.entries());
      salvaged.close();
      return { report: salvaged.report, keys: { revision: salvaged.revision, entries } };
    }

    it("gives every key with its revisions if the files are intact", () => {
      const { report, entries } = salvageMember(copy(), member, {});
      expect(report).to.include({ method: "database-and-wal", revision: member.revision });
      expect(isWhole(report)).to.equal(true);
      deepStrictEqual(entries, member.entries);
    });

    it("gives every key from both WAL files alone", () => {
      const files = writeMember(copy(), member, { database: null });
      writeFileSync(join(files.walDirectory, member.firstWal[0]), member.firstWal[1]);
      const salvaged = salvage(files);
      expect(salvaged.report).to.include({ method: "replay-from-creation", revision: member.revision });
      deepStrictEqual(sortedEntries(salvaged.entries()), member.entries);
      salvaged.close();
    });

    it("restores all keys and leases from the backup and the WAL when etcd cannot open its database", async () => {
      const database = zeroed(member.database, 2 * pageBytes, member.database.length);
      writeFileSync(join(lab.member(name).dataDirectory, "member/snap/db"), database);
      lab.start(name);
      await lab.until("etcd exits", () => !lab.isRunning(name));
      const { exitCode, entries, revision } = await salvageAndRestore({ database, backup: member.recentBackup });
      expect({ exitCode, revision }).to.deep.equal({ exitCode: 0, revision: member.revision });
      deepStrictEqual(entries, member.entries);
      for (const lease of new Set(entries.map((entry) => entry.lease).filter((id) => id !== 0n))) {
        const answer = await askGateway(lab.member(name).clientUrl, "lease/timetolive", { ID: String(lease) });
        expect(answer.grantedTTL).to.equal("3600");
      }
      expect(readFileSync(join(copy(), "member/snap/db")).equals(database)).to.equal(true);
    });

    it("restores a merge that etcd can write to and compact, and lists every wrong key", async () => {
      const database = zeroed(member.database, 0, Math.floor(member.database.length / 4));
      const { exitCode, report, unreported, revision } = await salvageAndRestore({
        database,
        backup: member.oldBackup,
      });
      expect({ exitCode, method: report.method, unreported }).to.deep.equal({
        exitCode: 2,
        method: "merge",
        unreported: [],
      });
      expect(revision).to.be.at.least(member.revision);
      const url = lab.member(name).clientUrl;
      const next = await transact(url, [deleteRequest("/registry/pods/", "/registry/pods0")]);
      await askGateway(url, "kv/compaction", { revision: next, physical: true });
      expect(next).to.equal(revision + 1);
    });

    for (const [kind, damage] of Object.entries(databaseDamage))
      it(`loses nothing with a recent backup, and otherwise reports each loss, after ${kind}`, () => {
        for (let round = 0; round < 10; round += 1) {
          const damaged = damage(member, random.fork(`${kind} ${round}`));
          const exact = salvageMember(copy(), member, { ...damaged, backup: member.recentBackup });
          deepStrictEqual(exact.entries, member.entries);
          const gap = damageWal(member, random.fork(`WAL ${round}`));
          const cases = [{}, { backup: member.oldBackup }, gap, { ...gap, backup: member.recentBackup }];
          for (const [index, more] of cases.entries())
            expect(
              salvageMember(copy(), member, { ...damaged, ...more }).unreported,
              `round ${round}, case ${index}`,
            ).to.deep.equal([]);
        }
      });

    it("keeps every acknowledged write of a member that is killed while it is written to", async () => {
      const url = await startEmpty();
      const workload = new Workload(url, random.fork("kill"));
      const writing = workload.run(1e9, 100).catch(() => undefined);
      const killAt = random.integer(100, 300);
      await lab.until("enough writes", () => workload.revision > killAt);
      await lab.stop(name);
      await writing;
      const { keys } = salvageWithoutDatabase();
      expect(keys.revision).to.be.at.least(workload.revision);
      lab.start(name);
      await lab.untilServing();
      await transact(url, [deleteRequest("none")]);
      deepStrictEqual(keys, await readAllKeys(url));
    });

    it("replays ranges, nested transactions, all comparisons and rejected writes as etcd does", async () => {
      const url = await startEmpty();
      const base64 = (text: string) => Buffer.from(text).toString("base64");
      const keys = ["a", "b", "c", "d", "e"] as const;
      const operation = (key: string, depth: number): object => {
        const kind = random.integer(0, depth < 2 ? 7 : 5);
        const value = Buffer.from(random.pick(["", "1", "2"]));
        if (kind > 5) return { request_txn: txn(depth + 1) };
        if (kind === 5) return deleteRequest(key, random.pick(["", "", "d", "\0"]));
        return putRequest(key, value, random.pick([0n, 0n, 1n, 2n]));
      };
      const txn = (depth: number): object => ({
        compare: [
          {
            key: base64(random.pick(keys)),
            range_end: base64(random.pick(["", "", "e"])),
            result: random.pick(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]),
            ...random.pick<object>([
              { target: "VERSION", version: random.integer(0, 3) },
              { target: "CREATE", create_revision: random.integer(0, 200) },
              { target: "MOD", mod_revision: random.integer(0, 1) },
              { target: "VALUE", value: base64("1") },
              { target: "LEASE", lease: random.integer(0, 2) },
            ]),
          },
        ],
        success: random
          .shuffle(keys)
          .slice(0, random.integer(0, 2))
          .map((key) => operation(key, depth)),
        failure: [operation(random.pick(keys), depth)],
      });
      const raiseAlarm = (action: string) =>
        askGateway(url, "maintenance/alarm", { action, memberID: 1, alarm: "NOSPACE" });
      for (let count = 0; count < 800; count += 1) {
        if (count === 300 || count === 340) await raiseAlarm(count === 300 ? "ACTIVATE" : "DEACTIVATE");
        const leaseCall = random.pick(["lease/grant", "lease/grant", "lease/revoke"]);
        const request =
          count % 10 === 0
            ? askGateway(url, leaseCall, {
                ID: random.integer(1, 2),
                ...(leaseCall === "lease/grant" && { TTL: 3600 }),
              })
            : askGateway(url, "kv/txn", txn(0));
        // Some requests are invalid on purpose.
        await request.catch(() => undefined);
        // Sent alone: in a transaction, an earlier step could delete the key, which etcd does not handle.
        const partialPut = { key: base64(random.pick(keys)), [random.pick(["ignore_value", "ignore_lease"])]: true };
        if (count % 5 === 0) await askGateway(url, "kv/put", partialPut).catch(() => undefined);
      }
      const live = await readAllKeys(url);
      // etcd commits its database before it computes the hash.
      await askGateway(url, "maintenance/hash", {});
      await lab.stop(name);
      // The patch release decides whether an alarm stops a nested put, and only the database shows the result.
      const salvaged = salvageDataDirectory();
      expect(live.revision).to.be.above(100);
      expect(salvaged.report.method).to.equal("replay-from-creation");
      expect(isWhole(salvaged.report)).to.equal(true);
      deepStrictEqual(salvaged.keys, live);
      const { report, keys: alone } = salvageWithoutDatabase();
      expect(report.method).to.equal("replay-from-creation");
      expect(alone.revision).to.be.at.least(live.revision);
      expect(judge({ entries: live.entries, writtenAt: new Map() }, report, alone.entries).unreported).to.deep.equal(
        [],
      );
    });

    it("does not take the WAL of a restored member for a complete history", async () => {
      await salvageAndRestore({});
      await transact(lab.member(name).clientUrl, [putRequest("new", Buffer.from("value"))]);
      await lab.stop(name);
      const { report } = salvageWithoutDatabase();
      expect(report.method).to.equal("merge");
      expect(report.lostRevisions).to.have.length(1);
    });
  });
