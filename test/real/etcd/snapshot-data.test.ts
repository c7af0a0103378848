// Compares the snapshot reader with real etcd's answers, and restores the snapshot writer's files with real etcd.

import { deepStrictEqual } from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { createPrng } from "../../../src/core/prng";
import { foldEvents, withChanges } from "../../../src/etcd-data/changes";
import { verifySnapshotHash } from "../../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { keySpaceOf, keyValue, sortedEntries, withSnapshot } from "../../etcd-data/key-spaces";
import { testSeed } from "../../matrix";
import { askGateway, deleteRequest, putRequest, readAllKeys, transact } from "./json-gateway";
import { LoopbackCluster, runTool } from "./loopback-cluster";
import { useEtcd } from "./use-etcd";

const name = "cp-0";
const longLease = 2n ** 62n + 5n;

for (const minor of ["3.4", "3.5", "3.6", "3.7"] as const)
  describe(`the snapshots of real etcd ${minor} (QUORATE_TEST_SEED=${testSeed})`, function () {
    this.timeout(240_000);
    const etcd = useEtcd(minor);
    const random = createPrng(`${testSeed} ${minor}`);
    let lab: LoopbackCluster;
    let url: string;
    beforeEach(async () => {
      lab = await LoopbackCluster.create(etcd(), [name]);
      url = lab.member(name).clientUrl;
      await start();
    });
    afterEach(() => lab?.close());

    async function start(): Promise<void> {
      lab.start(name);
      await lab.untilServing();
    }

    const grant = (id: bigint) => askGateway(url, "lease/grant", { ID: String(id), TTL: 3600 });
    const compact = (revision: number) => askGateway(url, "kv/compaction", { revision, physical: true });

    /** Writes and deletes random keys with values of many sizes. Returns the last revision. */
    async function churn(transactions: number, lease = 0n): Promise<number> {
      let revision = 0;
      for (let count = 0; count < transactions; count += 1) {
        const prefix = `/registry/\xff${random.integer(0, 19)}/`;
        const numbers = new Set(Array.from({ length: random.integer(1, 40) }, () => random.integer(0, 99)));
        const puts = [...numbers].map((number) => {
          const value = Buffer.alloc(random.integer(0, number === 0 ? 200_000 : 1500), `${count} ${number}`);
          return putRequest(`${prefix}${number}`, value, number % 10 === 1 ? lease : 0n);
        });
        revision = await transact(url, count % 10 === 5 ? [deleteRequest(prefix, `${prefix}5`)] : puts);
      }
      return revision;
    }

    function save(fileName: string): string {
      const file = join(lab.folder, fileName);
      const { exitCode, stderr } = lab.etcdctl([name], "snapshot", "save", file);
      expect(exitCode, stderr).to.equal(0);
      return file;
    }

    function snapshotTool(...args: readonly string[]): string {
      const { exitCode, stdout, stderr } = runTool(etcd().etcdutl ?? etcd().etcdctl, ["snapshot", ...args], 60_000);
      expect(exitCode, stderr).to.equal(0);
      return stdout;
    }

    /** Runs bbolt's own consistency check too. */
    const statusRevision = (file: string): number => JSON.parse(snapshotTool("status", file, "-w", "json")).revision;

    async function restore(file: string, ...flags: readonly string[]): Promise<void> {
      const { dataDirectory, peerUrl } = lab.member(name);
      await lab.stop(name);
      rmSync(dataDirectory, { recursive: true });
      const member = [`--name=${name}`, `--initial-advertise-peer-urls=${peerUrl}`];
      const cluster = [`--data-dir=${dataDirectory}`, `--initial-cluster=${lab.initialCluster()}`];
      snapshotTool("restore", file, ...member, ...cluster, ...flags);
      await start();
    }

    async function expectSameAsLive(file: string, revision?: number): Promise<void> {
      const live = await readAllKeys(url, revision);
      const read = withSnapshot(
        file,
        (snapshot) => ({
          revision: snapshot.revision,
          entries: sortedEntries(snapshot.entries()),
          found: live.entries.map(({ key }) => snapshot.get(key)),
        }),
        revision,
      );
      deepStrictEqual(read, { revision: revision ?? live.revision, entries: live.entries, found: live.entries });
    }

    it("are read as etcd reads them: new, small, compacted, at earlier revisions and defragmented", async () => {
      await expectSameAsLive(save("new"));
      await grant(longLease);
      for (const value of ["old", "new"]) await transact(url, [putRequest("inline", Buffer.from(value))]);
      await expectSameAsLive(save("small"));
      let compacted = 0;
      for (let round = 0; round < 4; round += 1) {
        compacted = await churn(60, longLease);
        await compact(compacted);
      }
      const last = await churn(60, longLease);
      const file = save("large");
      verifySnapshotHash(file);
      for (const revision of [compacted, random.integer(compacted, last), last]) await expectSameAsLive(file, revision);
      withSnapshot(file, (snapshot) => {
        expect(snapshot.compactedRevision).to.equal(compacted);
        const changes = foldEvents(snapshot.events(compacted));
        const folded = withSnapshot(
          file,
          (base) => sortedEntries(withChanges(base, changes, last).entries()),
          compacted,
        );
        deepStrictEqual(folded, sortedEntries(snapshot.entries()));
      });
      await compact(await transact(url, [deleteRequest("/registry/\xff1", "/registry/\xff5")]));
      await expectSameAsLive(save("deleted"));
      expect(lab.etcdctl([name], "defrag", "--command-timeout=60s").exitCode).to.equal(0);
      await expectSameAsLive(save("defragmented"));
      await churn(10);
      // A snapshot commits the pending writes to the member's own file.
      const expected = withSnapshot(save("last"), (snapshot) => sortedEntries(snapshot.entries()));
      await lab.stop(name);
      const own = join(lab.member(name).dataDirectory, "member/snap/db");
      withSnapshot(own, (snapshot) => deepStrictEqual(sortedEntries(snapshot.entries()), expected));
    });

    it("are restored from an old snapshot and later events, and etcd keeps working on the result", async () => {
      await grant(longLease);
      const first = await churn(80, longLease);
      const old = save("old");
      await grant(77n);
      await churn(80, 77n);
      await transact(url, [putRequest("leased", Buffer.from("value"), 77n), putRequest("gone", Buffer.alloc(0))]);
      const last = await transact(url, [deleteRequest("gone")]);
      const truth = await readAllKeys(url);
      const changes = withSnapshot(save("new"), (snapshot) => foldEvents(snapshot.events(first)));
      const out = join(lab.folder, "written");
      withSnapshot(old, (base) => writeSnapshot(out, withChanges(base, changes, last), base));
      expect(statusRevision(out)).to.equal(last);

      await restore(out);
      deepStrictEqual(await readAllKeys(url), truth);
      const ttlOf = async (id: bigint) => (await askGateway(url, "lease/timetolive", { ID: String(id) })).grantedTTL;
      expect([await ttlOf(longLease), await ttlOf(77n)]).to.deep.equal(["3600", "3153600000"]);
      expect(lab.etcdctl([name], "get", "leased", `--rev=${last - 1}`).stderr).to.include("has been compacted");
      await askGateway(url, "kv/lease/revoke", { ID: "77" });
      expect((await readAllKeys(url)).entries).to.deep.equal(truth.entries.filter(({ lease }) => lease !== 77n));

      await compact(await churn(80));
      await lab.stop(name);
      await start();
      const again = save("again");
      expect(statusRevision(again)).to.equal((await readAllKeys(url)).revision);
      await expectSameAsLive(again);
    });

    it("are restored from keys alone, and survive the deletion of every key", async () => {
      // 5 values fill a page and 99 pages fill a branch page, so the last of 100 pages needs a second branch page.
      const entries = sortedEntries(
        Array.from({ length: 500 }, (_, at) => keyValue(`/k${at}`, Buffer.alloc(3000, at), at + 2)),
      );
      const out = join(lab.folder, "written");
      writeSnapshot(out, keySpaceOf(entries));
      expect(statusRevision(out)).to.equal(501);
      await restore(out);
      deepStrictEqual(await readAllKeys(url), { revision: 501, entries });
      await compact(await transact(url, [deleteRequest("/", "0")]));
      await expectSameAsLive(save("emptied"));

      writeSnapshot(out, keySpaceOf([]));
      await restore(out);
      deepStrictEqual(await readAllKeys(url), { revision: 1, entries: [] });
    });

    // Debian's etcd 3.4 has no --bump-revision.
    if (minor !== "3.4")
      it("are restored with a raised revision, and are read again after that", async () => {
        const entries = [keyValue("/a", "value", 5)];
        const out = join(lab.folder, "written");
        writeSnapshot(out, keySpaceOf(entries, 900));
        await restore(out, "--bump-revision=1000", "--mark-compacted");
        deepStrictEqual(await readAllKeys(url), { revision: 1900, entries });
        await expectSameAsLive(save("raised"));
      });
  });
