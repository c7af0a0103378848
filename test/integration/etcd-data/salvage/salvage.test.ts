// Damages the recorded files of a killed etcd 3.6 member, and compares the salvaged keys with the keys that etcd had.

import { deepStrictEqual } from "node:assert/strict";
import { expect } from "chai";
import * as fc from "fast-check";
import { isRecoveryError } from "../../../../src/core/errors";
import { createPrng } from "../../../../src/core/prng";
import type { KeyValue } from "../../../../src/etcd-data/key-space";
import { salvage } from "../../../../src/etcd-data/salvage";
import { isWhole } from "../../../../src/etcd-data/salvage/report";
import { openSnapshot } from "../../../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../../../src/etcd-data/write-snapshot";
import { keySpaceOf, sortedEntries } from "../../../etcd-data/key-spaces";
import {
  type Damaged,
  judge,
  recordedMember,
  salvageMember,
  writeMember,
} from "../../../etcd-data/salvage/crashed-member";
import { damageWal, databaseDamage, pageBytes, usedLength, zeroed } from "../../../etcd-data/salvage/damage";
import { useScratchDirectory } from "../../../etcd-data/scratch-directory";
import { put, WalWriter } from "../../../etcd-data/wal/wal-files";
import { propertyParameters, propertyTimeoutMs } from "../../../property/parameters";
import { expectError } from "../../../wording";

describe("salvage", function () {
  this.timeout(propertyTimeoutMs);
  const pathOf = useScratchDirectory();
  const member = recordedMember();
  const run = (damaged: Damaged) => salvageMember(pathOf("member"), member, damaged);
  const byRevision = member.entries.toSorted((a, b) => a.modRevision - b.modRevision);
  const revisionOf = (backup: Buffer) => run({ backup }).report.backupRevision ?? 0;

  /** Changes every copy of a value in the database file. */
  function changeValue(value: Buffer, change: (database: Buffer, at: number) => void): Buffer {
    const database = Buffer.from(member.database);
    for (let at = database.indexOf(value); at !== -1; at = database.indexOf(value, at + 1)) change(database, at);
    expect(database.equals(member.database)).to.equal(false);
    return database;
  }
  const zeroSector = (database: Buffer, at: number) =>
    database.fill(0, Math.ceil((at + 20) / 512) * 512, Math.ceil((at + 20) / 512) * 512 + 512);
  const zeroPage = (database: Buffer, at: number) =>
    database.fill(0, at - (at % pageBytes), at - (at % pageBytes) + pageBytes);

  it("adds the writes that are only in the WAL to an intact database", () => {
    const { report, entries } = run({});
    expect(report).to.include({ method: "database-and-wal", revision: member.revision });
    expect(report.keys.wal).to.be.above(0);
    expect(isWhole(report)).to.equal(true);
    deepStrictEqual(entries, member.entries);
  });

  it("uses the previous transaction if the newest meta page is lost", () => {
    for (const page of [0, 1]) {
      const { report, entries } = run({ database: zeroed(member.database, page * pageBytes, pageBytes) });
      expect(isWhole(report)).to.equal(true);
      deepStrictEqual(entries, member.entries);
    }
  });

  it("repairs a changed byte in a value from the WAL", () => {
    const stored = byRevision.findLast(({ value, version }) => version > 2 && member.earlierDatabase.includes(value));
    const database = changeValue(stored?.value ?? Buffer.from("none"), (bytes, at) => bytes.write("!", at + 3));
    expect(run({ database }).wrong).to.deep.equal([]);
  });

  it("names a key whose value has a zeroed sector, and takes it from a backup if there is one", () => {
    const large = byRevision.find(({ value }) => value.length > 2000);
    const database = changeValue(large?.value ?? Buffer.from("none"), zeroSector);
    const { report, wrong } = run({ database });
    expect(report.doubtfulKeys).to.deep.equal([{ key: large?.key, doubt: "lost", isInSnapshot: false }]);
    expect(wrong).to.deep.equal([large?.key]);
    const repaired = run({ database, backup: member.oldBackup });
    expect([repaired.wrong, isWhole(repaired.report)]).to.deep.equal([[], true]);
  });

  it("leaves out a key that was deleted or lost since the backup, unless it is asked to keep it", () => {
    const backupRevision = revisionOf(member.oldBackup);
    const changed = byRevision.find(
      ({ createRevision, modRevision }) => createRevision < backupRevision && modRevision > backupRevision + 20,
    );
    const damaged = {
      database: changeValue(changed?.value ?? Buffer.from("none"), zeroPage),
      backup: member.oldBackup,
    };
    for (const keepsMissing of [false, true]) {
      const { report, entries, unreported } = run({ ...damaged, keepsMissing });
      expect(report.doubtfulKeys).to.deep.include({
        key: changed?.key,
        doubt: "deleted-or-lost",
        isInSnapshot: keepsMissing,
      });
      expect(entries.some(({ key }) => key === changed?.key)).to.equal(keepsMissing);
      expect(unreported).to.deep.equal([]);
    }
  });

  it("says that the last writes may be lost if the WAL is missing or ends before the database", () => {
    for (const wal of [null, member.wal.subarray(0, 20_000), Buffer.alloc(4096)]) {
      const { report, entries } = run({ wal });
      expect(report.caveats).to.deep.equal(["wal-ends-early"]);
      deepStrictEqual(entries, run({ wal: null }).entries);
    }
  });

  it("closes the gap between an old backup and the WAL with the journal's state", () => {
    const files = writeMember(pathOf("member"), member, { database: null, backup: member.recentBackup });
    writeMember(pathOf("old"), member, { backup: member.oldBackup });
    const [snapshot, newest] = [openSnapshot(pathOf("old.db")), openSnapshot(pathOf("member.db"))];
    const salvaged = salvage({ ...files, backup: { name: "old", snapshot, newest } });
    const { report, unreported } = judge(member, salvaged.report, sortedEntries(salvaged.entries()));
    for (const source of [salvaged, snapshot, newest]) source.close();
    expect(report).to.deep.include({ method: "merge", lostRevisions: [] });
    expect(unreported).to.deep.equal([]);
  });

  it("refuses a backup with other members, or with other values at the same revisions [guard: salvage-backup-with-other-members, salvage-backup-with-other-history]", () => {
    const files = writeMember(pathOf("member"), member, { backup: member.oldBackup });
    const original = openSnapshot(pathOf("member.db"));
    const other = keySpaceOf([...original.entries()].map((entry) => ({ ...entry, value: Buffer.from("other") })));
    for (const like of [undefined, original]) {
      writeSnapshot(pathOf("other.db"), other, like);
      const snapshot = openSnapshot(pathOf("other.db"));
      expect(() => salvage({ ...files, backup: { name: "other.db", snapshot } })).to.throw(
        like === undefined ? "it has no member with the ID" : "compared records differ",
      );
      snapshot.close();
    }
    original.close();
  });

  it("refuses the WAL of another member, and files without any data [guard: salvage-other-members-wal]", () => {
    const { databaseFile } = writeMember(pathOf("member"), member, {});
    const walDirectory = new WalWriter().add([put("a", "b")]).save(pathOf("wal"));
    expectError(() => salvage({ databaseFile, walDirectory }), "input");
    expectError(() => run({ database: Buffer.alloc(50_000, "not etcd"), wal: Buffer.from("neither") }), "input");
  });

  for (const [kind, damage] of Object.entries(databaseDamage))
    it(`loses nothing with a recent backup, and otherwise reports each loss, after ${kind}`, async () => {
      const property = fc.property(fc.noShrink(fc.noBias(fc.nat())), (seed) => {
        const random = createPrng(String(seed));
        const damaged = damage(member, random);
        const exact = run({ ...damaged, backup: member.recentBackup });
        expect(isWhole(exact.report)).to.equal(true);
        deepStrictEqual(exact.entries, member.entries);
        const gap = damageWal(member, random);
        for (const [index, more] of [
          {},
          { backup: member.oldBackup },
          gap,
          { ...gap, backup: member.recentBackup },
        ].entries())
          expect(run({ ...damaged, ...more }).unreported, `case ${index}`).to.deep.equal([]);
      });
      await fc.assert(property, propertyParameters(kind, { numRuns: 3 }));
    });

  for (const [bucket, text] of [
    ["members", '"peerURLs":['],
    ["cluster", "clusterVersion3"],
    ["meta", "storageVersion3"],
  ] as const)
    it(`leaves out the bucket "${bucket}" if a record in it is damaged, and keeps the keys`, () => {
      const database = changeValue(Buffer.from(text), (bytes, at) =>
        bytes.fill(0, at + text.length - 1, at + text.length),
      );
      const salvaged = salvage(writeMember(pathOf("member"), member, { database }));
      expect(salvaged.report.database?.problems).to.include(`the bucket "${bucket}" has an invalid record`);
      writeSnapshot(pathOf("out.db"), salvaged, salvaged);
      const written = openSnapshot(pathOf("out.db"));
      const keysOf = (entries: Iterable<KeyValue>) => sortedEntries(entries).map(({ key, value }) => [key, value]);
      deepStrictEqual(keysOf(written.entries()), keysOf(member.entries));
      for (const source of [salvaged, written]) source.close();
    });

  it("writes a readable snapshot or gives an input error, whichever bytes of the database are changed", async () => {
    const pages = Math.floor(usedLength(member.database) / pageBytes);
    // Most of a page's structure is at its start.
    const change = fc.tuple(fc.noBias(fc.nat(pages)), fc.oneof(fc.nat(200), fc.nat(pageBytes - 1)), fc.nat(255));
    const property = fc.property(fc.array(change, { minLength: 1, maxLength: 300, size: "max" }), (changes) => {
      const database = Buffer.from(member.database);
      for (const [page, offset, byte] of changes) database[page * pageBytes + offset] = byte;
      try {
        const salvaged = salvage(writeMember(pathOf("member"), member, { database }));
        writeSnapshot(pathOf("out.db"), salvaged, salvaged);
        const written = openSnapshot(pathOf("out.db"));
        deepStrictEqual(sortedEntries(written.entries()), sortedEntries(salvaged.entries()));
        for (const source of [salvaged, written]) source.close();
      } catch (error) {
        if (!isRecoveryError(error) || !error.message.includes("does not list")) throw error;
      }
    });
    await fc.assert(property, propertyParameters("changed bytes", { numRuns: 20 }));
  });
});
