// Feeds damaged databases to the reader. It must end with a result or with an error that has a next step.

import { deepStrictEqual } from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import * as fc from "fast-check";
import { isRecoveryError } from "../../src/core/errors";
import { currentMeta, openBoltFile } from "../../src/etcd-data/bolt/file";
import { bucketsOf, leavesOf, type TreeDamage } from "../../src/etcd-data/bolt/tree";
import { parseRevision, recordAt } from "../../src/etcd-data/key-record";
import { verifySnapshotHash } from "../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../src/etcd-data/write-snapshot";
import { propertyParameters, propertyTimeoutMs } from "../property/parameters";
import { expectError } from "../wording";
import { keySpaceOf, keyValue, pair, sortedEntries, withSnapshot } from "./key-spaces";
import { useScratchDirectory } from "./scratch-directory";

const pageBytes = 4096;
const entries = Array.from({ length: 40 }, (_, at) => keyValue(`/k${at}`, Buffer.alloc(1500, 65), at + 2, 5n));
const members = [pair("a1", JSON.stringify({ name: "cp-0", peerURLs: ["https://cp-0:2380"] }))];

describe("a damaged database", function () {
  this.timeout(propertyTimeoutMs);
  const path = useScratchDirectory();
  let original: Buffer;
  /** The IDs of the pages that have a header. */
  let pages: readonly number[];
  let keyRoot: number;

  beforeEach(() => {
    writeSnapshot(path("db"), keySpaceOf(entries), { otherBuckets: () => new Map([["members", members]]) });
    original = readFileSync(path("db"));
    const file = openBoltFile(path("db"));
    pages = [...Array(file.pageCount).keys()].filter((id) => typeof file.readPage(id) !== "string");
    keyRoot = Number(bucketsOf(file, currentMeta(file)).get("key"));
    file.close();
  });

  /** Calls every reader. Returns the entries, or undefined if the file is refused. */
  function readAll(bytes: Buffer) {
    writeFileSync(path("db"), bytes);
    try {
      return withSnapshot(path("db"), (snapshot) => {
        snapshot.get("/k7");
        Array.from(snapshot.events(snapshot.compactedRevision));
        snapshot.otherBuckets();
        return sortedEntries(snapshot.entries());
      });
    } catch (error) {
      if (isRecoveryError(error) && error.code === "input" && error.hint !== undefined) return undefined;
      throw error;
    }
  }

  it("is read or refused after changes to headers and element tables, and always fails its hash", async () => {
    const offsets = fc.oneof(fc.nat(15), fc.nat(260), fc.nat(pageBytes - 1));
    const changes = fc.tuple(fc.constantFrom(...pages), offsets, fc.integer({ min: 1, max: 255 }));
    const property = fc.property(fc.array(changes, { minLength: 1, maxLength: 3 }), (all) => {
      const bytes = Buffer.from(original);
      for (const [page, offset, bits] of all) {
        const at = page * pageBytes + offset;
        bytes.writeUInt8(bytes.readUInt8(at) ^ bits, at);
      }
      fc.pre(!bytes.equals(original));
      readAll(bytes);
      expect(() => verifySnapshotHash(path("db"))).to.throw("does not match");
    });
    await fc.assert(property, propertyParameters("changed database", { numRuns: 300 }));
  });

  it("never loses a key silently when a page is zeroed or replaced by another page", () => {
    const outcomes = pages.flatMap((target) =>
      [undefined, ...pages].map((source) => {
        const bytes = Buffer.from(original).fill(0, target * pageBytes, (target + 1) * pageBytes);
        if (source !== undefined)
          original.copy(bytes, target * pageBytes, source * pageBytes, (source + 1) * pageBytes);
        return readAll(bytes);
      }),
    );
    expect(outcomes).to.include(undefined);
    for (const read of outcomes) if (read !== undefined) deepStrictEqual(read, sortedEntries(entries));
  });

  it("is refused when it is truncated anywhere before the hash", async () => {
    const property = fc.property(fc.nat(original.length - 33), (length) => {
      expect(readAll(original.subarray(0, length))).to.equal(undefined);
    });
    await fc.assert(property, propertyParameters("truncated database", { numRuns: 60 }));
  });

  for (const [name, childOf] of [
    ["itself", () => keyRoot],
    ["a page that belongs elsewhere", () => keyRoot + 1],
    ["a page past the end", () => 2 ** 40],
  ] as const)
    it(`is refused when a branch page points to ${name}`, () => {
      original.writeBigUInt64LE(BigInt(childOf()), keyRoot * pageBytes + 24);
      writeFileSync(path("db"), original);
      expectError(() => withSnapshot(path("db"), (snapshot) => [...snapshot.entries()]), "input");
    });

  it("gives its other pages and the range of the lost revisions to a walk that accepts damage", () => {
    const secondLeaf = Number(original.readBigUInt64LE(keyRoot * pageBytes + 40));
    writeFileSync(path("db"), original.fill(0, secondLeaf * pageBytes, (secondLeaf + 1) * pageBytes));
    const file = openBoltFile(path("db"));
    const damage: TreeDamage[] = [];
    const leaves = [...leavesOf(file, keyRoot, { onDamage: (found) => damage.push(found) })];
    file.close();
    const read = leaves.flatMap((page) => Array.from({ length: page.count }, (_, at) => recordAt(page, at)?.revision));
    const lost = entries.map(({ modRevision }) => modRevision).filter((revision) => !read.includes(revision));
    expect(
      damage.map(({ pageId, from, before }) => [pageId, from && parseRevision(from), before && parseRevision(before)]),
    ).to.deep.equal([[secondLeaf, lost[0], (lost.at(-1) ?? 0) + 1]]);
  });
});
