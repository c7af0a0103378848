// Salvages small constructed files. Each has one situation in which a wrong key is easy to miss.

import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { writeHeader } from "../../../src/etcd-data/bolt/page";
import { writeBolt } from "../../../src/etcd-data/bolt/write";
import { encodeKeyValue, encodeRevision } from "../../../src/etcd-data/key-record";
import { salvage } from "../../../src/etcd-data/salvage";
import { useScratchDirectory } from "../scratch-directory";
import { grant, nestedPut, noSpaceAlarm, put, revoke, swap, WalWriter } from "../wal/wal-files";
import { pageBytes } from "./damage";

/** A record without a value is a deletion. */
type Row = readonly [revision: number, key: string, value?: string, lease?: number];

function pairOf([revision, key, value, lease = 0]: Row) {
  const fields = { key, createRevision: revision, modRevision: revision, version: 1, lease: BigInt(lease) };
  return {
    key: encodeRevision(revision, 0, value === undefined),
    value:
      value === undefined
        ? Buffer.from([0x0a, key.length, ...Buffer.from(key)])
        : encodeKeyValue({ ...fields, value: Buffer.from(value, "latin1") }),
  };
}

/** Successful writes of one key, which show that the log has every write from `first` on. */
const heartbeats = (first: number) => [0, 1, 2, 3].map((count) => swap("/beat", first + count, `beat ${count}`));

describe("salvage of constructed files", () => {
  const pathOf = useScratchDirectory();

  /** Writes a database that has applied index 100. Its first leaf of keys is page 4. */
  function writeDatabase(rows: readonly Row[], compacted = 0): void {
    const meta = [
      { key: Buffer.from("consistent_index"), value: encodeRevision(100).subarray(0, 8) },
      { key: Buffer.from("finishedCompactRev"), value: encodeRevision(compacted) },
    ];
    const descriptor = openSync(pathOf("db"), "w");
    writeBolt(descriptor, new Map(Object.entries({ alarm: [], key: rows.map(pairOf), lease: [], meta })));
    closeSync(descriptor);
  }

  function changeDatabase(change: (file: Buffer) => void): void {
    const file = readFileSync(pathOf("db"));
    change(file);
    writeFileSync(pathOf("db"), file);
  }

  /** A number among the requests is a gap of that many entries. */
  function run(afterIndex = 0, requests: readonly (Buffer | number)[] = []) {
    const writer = new WalWriter(afterIndex);
    for (const request of requests) {
      if (typeof request === "number") writer.index += request;
      else writer.add([request]);
    }
    if (requests.length > 0) writer.save(pathOf("wal"));
    const salvaged = salvage({ databaseFile: pathOf("db"), walDirectory: pathOf("wal") });
    const values = Object.fromEntries([...salvaged.entries()].map(({ key, value }) => [key, value.toString("latin1")]));
    salvaged.close();
    const { doubtfulKeys, lostRevisions, revision } = salvaged.report;
    const doubts = Object.fromEntries(doubtfulKeys.map(({ key, doubt }) => [key, doubt]));
    return { values, doubts, lostRevisions, revision };
  }

  it("keeps an intact record if outdated requests suggest another value of the same length", () => {
    writeDatabase(
      [
        [30, "/a", "new"],
        [34, "/beat", "beat 3"],
      ],
      34,
    );
    const { values } = run(94, [swap("/a", 10, "one"), swap("/a", 20, "two"), ...heartbeats(30)]);
    expect(values).to.deep.equal({ "/a": "new", "/beat": "beat 3" });
  });

  describe("with a gap in the WAL", () => {
    beforeEach(() => writeDatabase([[2, "/a", "stored"]]));

    it("lists a key that is created after the gap, because the gap may have deleted it", () => {
      const { doubts, lostRevisions } = run(90, [swap("/a", 0, "stored"), 14, ...heartbeats(7), swap("/a", 0, "new")]);
      expect(doubts).to.include({ "/a": "unconfirmed-write" });
      expect(lostRevisions).to.deep.equal([{ first: 3, last: 8 }]);
    });

    it("does not list a key whose later writes leave only one result", () => {
      const writes = [swap("/a", 5, "first"), swap("/a", 12, "second")];
      const { values, doubts } = run(100, [put("/b", "b"), 5, ...heartbeats(7), ...writes]);
      expect(values).to.include({ "/a": "second", "/beat": "beat 3" });
      expect(doubts).not.to.have.any.keys("/a", "/beat");
    });

    it("applies the writes after the gap if an alarm may have ended in it", () => {
      const { values } = run(100, [noSpaceAlarm(true), 5, ...heartbeats(7)]);
      expect(values).to.include({ "/beat": "beat 3" });
    });

    it("lists a write that an alarm from the gap may have rejected", () => {
      expect(run(100, [grant(1), 5, swap("/a", 2, "new")]).doubts).to.include({ "/a": "unconfirmed-write" });
    });

    it("lists a write whose lease may have ended in the gap", () => {
      const { doubts } = run(100, [grant(1), 5, ...heartbeats(7), swap("/a", 2, "new", 1)]);
      expect(doubts).to.include({ "/a": "unconfirmed-write" });
    });

    it("lists a write whose lease may have been granted again in the gap", () => {
      const { doubts } = run(100, [grant(1), revoke(1), 5, ...heartbeats(7), swap("/a", 2, "new", 1)]);
      expect(doubts).to.include({ "/a": "unconfirmed-write" });
    });
  });

  describe("with a nested put during a NOSPACE alarm", () => {
    const requests = [
      put("/a", "a"),
      noSpaceAlarm(true),
      nestedPut("/a", "nested"),
      noSpaceAlarm(false),
      put("/b", "b"),
    ];

    for (const [value, revision] of [
      ["nested", 4],
      ["a", 3],
    ] as const)
      it(`follows a database in which the key is "${value}"`, () => {
        writeDatabase(
          [
            [revision - 1, "/a", value],
            [revision, "/b", "b"],
          ],
          revision,
        );
        expect(run(0, [...requests, ...Array(95).fill(Buffer.alloc(0))])).to.deep.equal({
          values: { "/a": value, "/b": "b" },
          doubts: {},
          lostRevisions: [],
          revision,
        });
      });

    it("lists the key if there is no database", () => {
      expect(run(0, requests)).to.deep.include({ doubts: { "/a": "unconfirmed-write" }, revision: 4 });
    });
  });

  describe("with a lost page write", () => {
    const key = "/registry/pods/a";
    const encrypted = `k8s:enc:${"x".repeat(9000)}`;
    const json = JSON.stringify({ text: "x".repeat(9000) });
    const protobuf = `k8s\0\x12\xa8\x46${"x".repeat(9000)}\x1a\0\x22\0`;
    const endOf = (file: Buffer, value: string) => file.indexOf(value, 0, "latin1") + value.length;
    const traces: Readonly<Record<string, readonly [string, (file: Buffer) => void]>> = {
      "an old page header": [
        encrypted,
        (file) => writeHeader(file.subarray(5 * pageBytes), { id: 5, kind: "leaf", count: 1, overflow: 0 }),
      ],
      "data after the last record": [encrypted, (file) => file.fill("y", 6 * pageBytes, 7 * pageBytes)],
      "broken JSON": [json, (file) => file.fill('"y', 5 * pageBytes, 6 * pageBytes)],
      "a broken protobuf envelope": [
        protobuf,
        (file) => file.fill("\xff", 6 * pageBytes, endOf(file, protobuf), "latin1"),
      ],
    };
    for (const [trace, [value, change]] of Object.entries(traces))
      it(`names a long value with ${trace}`, () => {
        writeDatabase([[2, key, value]]);
        expect(run()).to.deep.include({ values: { [key]: value }, doubts: {} });
        changeDatabase(change);
        expect(run()).to.deep.include({ values: {}, doubts: { [key]: "lost" } });
      });

    /** Writes the rows so that only their last byte is in a new sector, and zeroes that sector. */
    function zeroLastByte(rowsOf: (padding: string) => readonly Row[]): void {
      const lengthOf = (rows: readonly Row[]) =>
        rows.map(pairOf).reduce((sum, pair) => sum + 16 + pair.key.length + pair.value.length, 16);
      writeDatabase(rowsOf("x".repeat(200 + 513 - lengthOf(rowsOf("x".repeat(200))))));
      changeDatabase((file) => file.fill(0, 4 * pageBytes + 512, 5 * pageBytes));
    }

    it("names a value whose last byte is zeroed", () => {
      zeroLastByte((padding) => [[2, key, JSON.stringify({ padding })]]);
      expect(run().doubts).to.deep.equal({ [key]: "lost" });
    });

    it("reports the revision of a put whose lease is zeroed", () => {
      zeroLastByte((padding) => [
        [2, "/a", "a"],
        [3, key, padding, 5],
      ]);
      expect(run()).to.deep.include({ values: { "/a": "a" }, lostRevisions: [{ first: 2, last: Infinity }] });
    });

    it("reports the revision of a deletion whose key ends in a zeroed sector", () => {
      zeroLastByte((padding) => [
        [2, key, padding],
        [3, key],
      ]);
      expect(run().lostRevisions).to.deep.equal([{ first: 2, last: Infinity }]);
    });

    it("reports the revisions around a root that ends before the last compaction", () => {
      writeDatabase([[20, "/a", "a"]], 30);
      expect(run().lostRevisions).to.deep.equal([{ first: 2, last: Infinity }]);
    });

    it("reports the revisions before the compaction too if the root starts after it", () => {
      writeDatabase([[40, "/a", "a"]], 30);
      expect(run().lostRevisions[0]).to.deep.equal({ first: 2, last: 39 });
    });

    it("reports the revisions before the root's first record if a page is newer and there is no WAL", () => {
      writeDatabase([[31, "/b", "b"]], 30);
      const newer = readFileSync(pathOf("db")).subarray(4 * pageBytes, 5 * pageBytes);
      writeDatabase([[30, "/a", "a"]], 30);
      expect(run().lostRevisions).to.deep.equal([{ first: 31, last: Infinity }]);
      const file = readFileSync(pathOf("db"));
      newer.writeUInt32LE(file.length / pageBytes);
      writeFileSync(pathOf("db"), Buffer.concat([file, newer]));
      expect(run().lostRevisions[0]).to.deep.equal({ first: 2, last: 29 });
    });
  });
});
