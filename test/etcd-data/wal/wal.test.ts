// Tests the WAL reader with constructed logs, and with a damaged recording of real etcd.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import * as fc from "fast-check";
import { readWal, walPuts } from "../../../src/etcd-data/wal";
import { crc32c } from "../../../src/etcd-data/wal/crc32c";
import { propertyParameters } from "../../property/parameters";
import { expectError } from "../../wording";
import { recordedMember } from "../salvage/crashed-member";
import { usedLength } from "../salvage/damage";
import { useScratchDirectory } from "../scratch-directory";
import { noSpaceAlarm, put, revoke, swap, WalWriter } from "./wal-files";

const puts = (count: number) => Array.from({ length: count }, (_, index) => put(`/k${index}`, "v".repeat(100)));

describe("the WAL reader", () => {
  const pathOf = useScratchDirectory();
  const read = (writer: WalWriter) => readWal(writer.save(pathOf("wal")));
  const valuesIn = (writer: WalWriter) =>
    [...walPuts(writer.save(pathOf("wal")), "/")].map(({ value, isGuess }) => `${value}${isGuess ? "?" : ""}`);

  it("computes the check value of CRC-32C, also in two parts", () => {
    expect(crc32c(0, Buffer.from("123456789"))).to.equal(0xe3069283);
    expect(crc32c(crc32c(0, Buffer.from("12")), Buffer.from("3456789"))).to.equal(0xe3069283);
  });

  it("reads entries across files, with the member and the commit index", () => {
    const wal = read(new WalWriter().add(puts(3)).commit(2).cut().add(puts(2)).commit(4));
    expect(wal).to.deep.include({
      identity: { memberId: "7", clusterId: "c1" },
      ranges: [{ first: 1, last: 5 }],
      commitIndex: 4,
      startsEmpty: true,
      damage: [],
    });
    expect([...wal.entries(2)].map(({ index }) => index)).to.deep.equal([3, 4, 5]);
  });

  it("drops the entries that a new leader replaced", () => {
    const writer = new WalWriter().add([put("/a", "kept"), put("/a", "replaced"), put("/a", "replaced too")]);
    writer.index = 1;
    writer.cut().add([put("/a", "new")], 3);
    expect(read(writer)).to.deep.include({ overwritten: 2, ranges: [{ first: 1, last: 2 }] });
    expect(valuesIn(writer)).to.deep.equal(["kept", "new"]);
  });

  it("reports a torn last write and keeps the entries before it", () => {
    const writer = new WalWriter().add(puts(5));
    writer.bytes.fill(0, writer.bytes.length - 60);
    const { ranges, damage } = read(writer);
    expect(ranges).to.deep.equal([{ first: 1, last: 4 }]);
    expect(damage.map(({ kind, offset }) => ({ kind, offset }))).to.deep.equal([
      { kind: "torn-tail", offset: writer.offsets.get(5) },
    ]);
  });

  it("loses only the entry with a changed byte", () => {
    const writer = new WalWriter().add(puts(5));
    writer.bytes[(writer.offsets.get(3) ?? 0) + 70] = 1;
    expect(read(writer).ranges).to.deep.equal([
      { first: 1, last: 2 },
      { first: 4, last: 5 },
    ]);
  });

  it("continues after a zeroed range, from the first entry that it can verify", () => {
    const writer = new WalWriter().add(puts(9));
    writer.bytes.fill(0, writer.offsets.get(3), writer.offsets.get(5));
    const { ranges, damage } = read(writer);
    expect(ranges).to.deep.equal([
      { first: 1, last: 2 },
      { first: 6, last: 9 },
    ]);
    expect(damage.map(({ kind }) => kind)).to.deep.equal(["unreadable"]);
  });

  it("reports a missing file", () => {
    const writer = new WalWriter().add(puts(2)).cut().add(puts(2)).cut().add(puts(2));
    writer.files.splice(1, 1);
    const { ranges, damage } = read(writer);
    expect(ranges).to.deep.equal([
      { first: 1, last: 2 },
      { first: 5, last: 6 },
    ]);
    expect(damage.map(({ kind }) => kind)).to.deep.equal(["broken-chain"]);
  });

  it("refuses the files of two members, and a directory without WAL files", () => {
    expectError(() => read(new WalWriter().cut(8)), "input");
    expectError(() => readWal(pathOf("none")), "input");
  });

  it("leaves out the transactions that lost a race, and marks the first one of a key as a guess", () => {
    const requests = [
      swap("/a", 50, "first"),
      swap("/a", 50, "same revision"),
      swap("/a", 61, "second"),
      swap("/a", 0, "exists"),
      swap("/a", 70),
      swap("/a", 70, "deleted"),
      swap("/a", 0, "created again"),
    ];
    expect(valuesIn(new WalWriter(100).add(requests))).to.deep.equal(["first?", "second", "created again"]);
  });

  it("leaves out the writes that an alarm or a revoked lease made etcd reject", () => {
    const requests = [
      noSpaceAlarm(true),
      put("/a", "full"),
      noSpaceAlarm(false),
      put("/a", "leased", 5),
      revoke(5),
      put("/a", "expired", 5),
    ];
    expect(valuesIn(new WalWriter(100).add(requests))).to.deep.equal(["leased"]);
  });

  it("returns only original entries from a damaged log of real etcd", async () => {
    const { walName, wal } = recordedMember();
    const intact = wal.subarray(0, usedLength(wal) + 8);
    const entriesOf = (bytes: Buffer) => {
      mkdirSync(pathOf("wal"), { recursive: true });
      writeFileSync(join(pathOf("wal"), walName), bytes);
      return [...readWal(pathOf("wal")).entries()];
    };
    const original = new Map(entriesOf(intact).map(({ index, data }) => [index, data]));
    const position = fc.noBias(fc.nat(intact.length - 1));
    const edits = fc.array(fc.tuple(position, fc.uint8Array({ minLength: 1, maxLength: 40 })), { maxLength: 30 });
    const property = fc.property(edits, fc.option(position), (changes, end) => {
      const bytes = Buffer.from(intact);
      for (const [at, replacement] of changes) Buffer.from(replacement).copy(bytes, at);
      const entries = entriesOf(bytes.subarray(0, end ?? undefined));
      expect(entries.filter(({ index, data }) => original.get(index)?.equals(data) !== true)).to.deep.equal([]);
      if (end === null) expect(entries.length).to.be.at.least(original.size - 5 * changes.length);
    });
    await fc.assert(property, propertyParameters("damaged WAL", { numRuns: 60 }));
  });

  it("reads requests of random bytes without an error", async () => {
    const valid = swap("/key", 300, "value");
    const changed = fc.array(fc.tuple(fc.nat(valid.length - 1), fc.nat(255)), { maxLength: 4 }).map((changes) => {
      const bytes = Buffer.from(valid);
      for (const [at, byte] of changes) bytes[at] = byte;
      return bytes;
    });
    const requests = fc.array(
      fc.oneof(
        changed,
        fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      ),
      { maxLength: 20 },
    );
    const property = fc.property(requests, (list) => {
      expect(valuesIn(new WalWriter().add([put("/first", "first"), ...list]))[0]).to.equal("first");
    });
    await fc.assert(property, propertyParameters("random requests"));
  });
});
