// Points in time in a journal that is recorded with a virtual clock: exact states, gaps, damage and pruning.

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import * as fc from "fast-check";
import { openPoint, type PointRequest } from "../../../src/backup/journal/point-in-time";
import { pruneJournal } from "../../../src/backup/journal/prune";
import { journalReach } from "../../../src/backup/journal/reach";
import { JournalRecorder } from "../../../src/backup/journal/recorder";
import { encodeSegment, listSequences, segmentKey } from "../../../src/backup/journal/segment";
import { verifyJournal } from "../../../src/backup/journal/verify";
import { SegmentWriter } from "../../../src/backup/journal/writer";
import type { ChainReason } from "../../../src/backup/journal-format";
import { listPolicyBackups } from "../../../src/backup/repository";
import { openStore } from "../../../src/backup/repository/open-store";
import { pruneBackups } from "../../../src/backup/repository/prune";
import { isRecoveryError } from "../../../src/core/errors";
import { propertyParameters } from "../../property/parameters";
import { expectRejection, expectWording } from "../../wording";
import { newKey, useDirectory } from "../repository/stored-backups";
import { MemoryEtcd, remoteWriter, valuesOf } from "./fixtures";

const startMs = Date.parse("2026-03-01T14:00:00Z");
const at = (seconds: number): PointRequest => ({ kind: "time", atMs: startMs + seconds * 1000 });
const latest: PointRequest = { kind: "latest" };

describe("points in time", () => {
  const directory = useDirectory();

  /** Begins a chain with a backup at second 0. */
  async function openJournal(recipients: readonly string[] = []) {
    const store = openStore({ kind: "directory", path: join(directory(), "store") }, {});
    const etcd = new MemoryEtcd();
    const recorder = new JournalRecorder({ writer: remoteWriter, isEncrypted: recipients.length > 0 }, 1, undefined);
    const writer = new SegmentWriter(store, recipients);
    const timeOf = (seconds: number) => startMs + seconds * 1000;
    const journal = {
      store,
      etcd,
      recorder,
      file: (sequence: number) => join(store.location, segmentKey(sequence)),
      backUp: (seconds: number) => etcd.backUp(store, directory(), timeOf(seconds), { recipients: [...recipients] }),
      begin: (seconds: number, reason: ChainReason) =>
        recorder.startChain("c1", etcd.revision, timeOf(seconds), reason),
      /** Writes at one second, and stores a segment that is confirmed a second later. */
      async write(seconds: number, values: Record<string, string | undefined>) {
        expect(recorder.record(etcd.write(values), timeOf(seconds))).to.equal(undefined);
        recorder.confirm(timeOf(seconds), timeOf(seconds));
        recorder.confirm(timeOf(seconds + 1), timeOf(seconds + 1));
        recorder.cut();
        await writer.drain(recorder.queue);
      },
      async open(request: PointRequest, identities: readonly string[] = []) {
        const point = await openPoint(store, request, identities);
        const values = valuesOf(point.keys);
        point.close();
        return { values, warnings: point.warnings, base: point.record.revision };
      },
    };
    etcd.write({ a: "0", b: "0" });
    journal.begin(0, "first");
    await journal.backUp(0);
    await journal.write(2, { a: "2" });
    await journal.write(4, { b: undefined, "\xff\0": "4" });
    await journal.write(6, { a: "6" });
    return journal;
  }

  it("opens each second, from the newest backup before it", async () => {
    const { identity, recipient } = await newKey();
    const journal = await openJournal([recipient]);
    await journal.backUp(7);
    await journal.write(8, { b: "8" });
    const opened = [];
    for (const request of [at(1.999), at(2), at(5), at(7), latest])
      opened.push(await journal.open(request, [identity]));
    expect(opened.map(({ values, base }) => [values, base])).to.deep.equal([
      [{ a: "0", b: "0" }, 2],
      [{ a: "2", b: "0" }, 2],
      [{ a: "2", "\xff\0": "4" }, 2],
      [{ a: "6", "\xff\0": "4" }, 5],
      [{ a: "6", b: "8", "\xff\0": "4" }, 5],
    ]);
    for (const identities of [[], [(await newKey()).identity]])
      expect((await journal.open(latest, identities).catch((error) => error)).code).to.equal("input");
  });

  it("refuses a time that the stream did not see, but keeps the writes of that time", async () => {
    const journal = await openJournal();
    await journal.write(60, { a: "late" });
    await expectRejection(journal.open(at(30)), "input");
    await expectRejection(journal.open(at(-5)), "input");
    await expectRejection(journal.open(at(70)), "input");
    expect((await journal.open(at(60))).values.a).to.equal("late");
    const { gaps } = await journalReach(journal.store);
    expect(gaps.map(({ reason, fromMs, untilMs }) => [reason, fromMs - startMs, untilMs - startMs])).to.deep.equal([
      ["interrupted", 7000, 60_000],
    ]);
  });

  it("never applies a chain to a backup from before its gap", async () => {
    const journal = await openJournal();
    journal.etcd.write({ lost: "in the gap" });
    journal.begin(20, "compacted");
    await journal.write(21, { a: "21" });
    const before = await journal.open(latest);
    expect(before.values.a).to.equal("6");
    expectWording(before.warnings);
    await journal.backUp(22);
    await journal.write(23, { a: "23" });
    expect((await journal.open(latest)).values).to.include({ a: "23", lost: "in the gap" });
    await expectRejection(journal.open(at(21)), "input");
  });

  it("prefers a backup that is newer than the journal, also of another cluster", async () => {
    const journal = await openJournal();
    const restored = new MemoryEtcd("c2");
    restored.write({ a: "restored" });
    const { id } = await restored.backUp(journal.store, directory(), startMs + 50_000);
    for (const request of [latest, at(50), { kind: "backup", id } as const])
      expect((await journal.open(request)).values).to.deep.equal({ a: "restored" });
  });

  it("notices a write that the watch lost within a revision [guard: replay-journal-with-lost-write]", async () => {
    const journal = await openJournal();
    const [put] = journal.etcd.write({ c: "7", a: undefined });
    journal.recorder.record(put === undefined ? [] : [put], startMs + 7000);
    await journal.write(8, { a: "8" });
    await expectRejection(journal.open(latest), "input");
  });

  it("verifies that one backup plus the journal equals the next", async () => {
    const journal = await openJournal();
    const verify = async () => verifyJournal(journal.store, (await listPolicyBackups(journal.store)).records, []);
    await journal.backUp(7);
    const intact = await verify();
    // The deletion is lost, and the key is never written again.
    journal.recorder.record(journal.etcd.write({ c: "7", a: undefined }).slice(0, 1), startMs + 7000);
    await journal.backUp(8);
    await journal.write(9, { d: "9" });
    const lossy = await verify();
    expect([intact.isGood, lossy.isGood]).to.deep.equal([true, false]);
    expectWording([intact.summary, lossy.summary]);
  });

  it("verifies an earlier chain if all of the journal is asked for [guard: verify-damaged-earlier-chain]", async () => {
    const journal = await openJournal();
    await journal.backUp(7);
    await journal.write(8, { a: "8" });
    await journal.backUp(10);
    const earlier = await listSequences(journal.store);
    journal.begin(20, "compacted");
    await journal.backUp(20);
    await journal.write(22, { a: "22" });
    const { records } = await listPolicyBackups(journal.store);
    const isGood = async (isAll: boolean) => (await verifyJournal(journal.store, records, [], isAll)).isGood;
    expect(await isGood(true)).to.equal(true);
    for (const file of earlier.slice(1).map(journal.file)) {
      const intact = readFileSync(file);
      writeFileSync(file, intact.subarray(0, -1));
      expect([await isGood(false), await isGood(true)], file).to.deep.equal([true, false]);
      rmSync(file);
      expect(await isGood(true), file).to.equal(false);
      writeFileSync(file, intact);
    }
    writeFileSync(journal.file(earlier[0]), "damaged");
    expect(await isGood(true)).to.equal(false);
  });

  it("still reaches the times after a gap when backups are pruned", async () => {
    const journal = await openJournal();
    journal.begin(20, "compacted");
    await journal.backUp(20);
    await journal.write(22, { a: "22" });
    const { id } = await journal.backUp(23);
    await journal.write(7000, { a: "7000" });
    await journal.backUp(7001);
    const { removed } = await pruneBackups(journal.store, { hours: 24, days: 0, weeks: 0 }, startMs + 7_002_000);
    expect(removed.filter((other) => other !== id)).to.deep.equal([]);
    expect((await journal.open(at(22))).values.a).to.equal("22");
  });

  it("uses an older backup if the newest is damaged", async () => {
    const journal = await openJournal();
    const { id } = await journal.backUp(7);
    await journal.write(8, { b: "8" });
    writeFileSync(join(journal.store.location, "snapshots", id, "snapshot.db.gz"), "foreign");
    const { values, warnings, base } = await journal.open(latest);
    expect([values.b, warnings.length, base]).to.deep.equal(["8", 1, 2]);
  });

  it("names the last good time before a damaged segment, and warns of a missing one", async () => {
    const journal = await openJournal();
    writeFileSync(journal.file(3), "foreign");
    await expectRejection(journal.open(latest), "input");
    expect((await journal.open(at(3))).values).to.deep.equal({ a: "2", b: "0" });
    rmSync(journal.file(3));
    const { values, warnings } = await journal.open(latest);
    expect([values, warnings.length]).to.deep.equal([{ a: "2", b: "0" }, 1]);
  });

  it("returns the true state, a warning or an error for any damage to a segment", async () => {
    const journal = await openJournal();
    const truth = valuesOf(journal.etcd.content);
    const damage = fc.tuple(fc.integer({ min: 1, max: 4 }), fc.nat(), fc.nat(2), fc.uint8Array({ maxLength: 4 }));
    const property = fc.property(damage, async ([sequence, place, kind, bytes]) => {
      const intact = readFileSync(journal.file(sequence));
      const offset = place % intact.length;
      const spliced = Buffer.concat([intact.subarray(0, offset), bytes, intact.subarray(offset + 1)]);
      const other = readFileSync(journal.file(1 + (place % 4)));
      writeFileSync(journal.file(sequence), [spliced, intact.subarray(0, offset), other][kind] ?? "");
      const result = await journal.open(latest).catch((error) => error);
      writeFileSync(journal.file(sequence), intact);
      if (result instanceof Error) expect(isRecoveryError(result) && result.code, result.stack).to.equal("input");
      else if (result.warnings.length === 0) expect(result.values).to.deep.equal(truth);
    });
    await fc.assert(property, propertyParameters("journal damage", { numRuns: 60 }));
  });

  it("refuses a segment that has a valid checksum but lacks a revision [guard: replay-segment-with-missing-revision]", async () => {
    const journal = await openJournal();
    for (const value of ["x", "y"]) journal.recorder.record(journal.etcd.write({ [value]: value }), startMs + 7000);
    journal.recorder.cut();
    for (const { header, entries } of journal.recorder.queue)
      writeFileSync(journal.file(header.sequence), await encodeSegment({ header, entries: entries.slice(1) }, []));
    await expectRejection(journal.open(latest), "input");
  });

  it("refuses a segment that does not continue the one before it [guard: replay-journal-across-gap]", async () => {
    const journal = await openJournal();
    for (const value of ["x", "y"]) journal.recorder.record(journal.etcd.write({ [value]: value }), startMs + 7000);
    journal.recorder.cut();
    for (const { header, entries } of journal.recorder.queue) {
      const later = { header: { ...header, afterRevision: header.afterRevision + 1 }, entries: entries.slice(1) };
      writeFileSync(journal.file(header.sequence), await encodeSegment(later, []));
    }
    const error = await journal.open(latest).catch((thrown) => thrown);
    expect(error.code).to.equal("input");
    expect(error.message).to.contain("does not continue revision");
    expect((await journal.open(at(3))).values).to.deep.equal({ a: "2", b: "0" });
  });

  it("never prunes the segments that continue another cluster's backup [guard: prune-other-clusters-journal]", async () => {
    const journal = await openJournal();
    await journal.etcd.backUp(journal.store, journal.store.location, startMs + 7_000_000, { clusterId: "c2" });
    expect(await pruneJournal(journal.store, { hours: 1, days: 0, weeks: 0 }, startMs + 7_300_000)).to.equal(0);
  });

  it("prunes only behind an intact backup, and keeps the rest restorable [guard: prune-journal-behind-damaged-backup, prune-recent-journal]", async () => {
    const journal = await openJournal();
    const prune = () => pruneJournal(journal.store, { hours: 1, days: 0, weeks: 0 }, startMs + 7_300_000);
    await journal.write(7000, { a: "7000" });
    expect(await prune()).to.equal(0);
    const { id } = await journal.backUp(7001);
    await journal.write(7002, { b: "7002" });
    const file = join(journal.store.location, "snapshots", id, "snapshot.db.gz");
    const intact = readFileSync(file);
    writeFileSync(file, "foreign");
    expect(await prune()).to.equal(0);
    writeFileSync(file, intact);
    expect([await prune(), await listSequences(journal.store)]).to.deep.equal([4, [5, 6, 7]]);
    expect((await journal.open(at(7002))).values).to.deep.equal(valuesOf(journal.etcd.content));
    await expectRejection(journal.open(at(4)), "input");
  });
});
