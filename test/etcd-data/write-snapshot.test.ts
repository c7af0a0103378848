// Writes snapshots and reads them back. test/real/etcd/snapshot-data.test.ts restores them with real etcd.

import { deepStrictEqual } from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import * as fc from "fast-check";
import { readFields } from "../../src/core/protobuf";
import { verifySnapshotHash } from "../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../src/etcd-data/write-snapshot";
import { propertyParameters, propertyTimeoutMs } from "../property/parameters";
import { expectError } from "../wording";
import { histories, keysAt } from "./histories";
import { keySpaceOf, keyValue, pair, sortedEntries, withSnapshot, writeHistory } from "./key-spaces";
import { useScratchDirectory } from "./scratch-directory";

describe("writeSnapshot", function () {
  this.timeout(propertyTimeoutMs);
  const path = useScratchDirectory();
  const oneKey = keySpaceOf([keyValue("/a", "value")]);

  it("writes any keys so that they read back unchanged, with a valid hash", async () => {
    const property = fc.property(histories, fc.nat(3), (events, later) => {
      const revision = (events.at(-1)?.revision ?? 1) + later;
      const entries = keysAt(events, revision);
      const written = writeSnapshot(path("out"), keySpaceOf(entries, revision));
      const bytes = readFileSync(path("out"));
      const sums = { sha256: createHash("sha256").update(bytes).digest("hex"), bytes: bytes.length };
      expect(written).to.deep.equal({ ...sums, revision });
      expect(verifySnapshotHash(path("out"))).to.deep.equal(sums);
      withSnapshot(path("out"), (snapshot) => {
        expect(snapshot).to.include({ revision, compactedRevision: revision });
        deepStrictEqual(sortedEntries(snapshot.entries()), entries);
      });
    });
    await fc.assert(property, propertyParameters("written snapshot", { numRuns: 30 }));
  });

  it("leaves only the snapshot, readable only by its owner", () => {
    writeSnapshot(path("out"), oneKey);
    expect(readdirSync(path("."))).to.deep.equal(["out"]);
    expect(statSync(path("out")).mode & 0o777).to.equal(0o600);
  });

  it("copies the other buckets except alarms, and does not let an unknown lease expire", () => {
    const known = pair("\0\0\0\0\0\0\0\x07", Buffer.from([0x08, 7, 0x10, 100]));
    const authUsers = [pair("root", "user")];
    const meta = [pair("storageVersion", "3.6.0")];
    writeHistory(path("db"), [], { lease: [known], alarm: [pair("nospace", "")], authUsers, meta });
    const keys = keySpaceOf([keyValue("/known", "", 2, 7n), keyValue("/unknown", "", 3, 9n)]);
    withSnapshot(path("db"), (like) => writeSnapshot(path("out"), keys, like));
    const buckets = withSnapshot(path("out"), (snapshot) => snapshot.otherBuckets());
    expect(buckets.get("authUsers")).to.deep.equal(authUsers);
    expect(buckets.get("meta")).to.deep.include.members(meta);
    expect(buckets.get("alarm")).to.deep.equal([]);
    expect(buckets.get("lease")?.map(({ value }) => [...(readFields(value)?.values() ?? [])])).to.deep.equal([
      [7n, 100n],
      [9n, 3_153_600_000n],
    ]);
  });

  it("keeps the old file and leaves nothing else when a key is newer than the revision", () => {
    writeFileSync(path("out"), "old");
    expectError(() => writeSnapshot(path("out"), keySpaceOf([keyValue("/a", "", 9)], 8)), "input");
    expect(readdirSync(path("."))).to.deep.equal(["out"]);
    expect(readFileSync(path("out"), "utf8")).to.equal("old");
  });

  it("names the file when its directory is missing", () => {
    expectError(() => writeSnapshot(path("missing/out"), oneKey), "input");
  });

  it("writes a hash that fails after a change or a truncation [guard: trust-snapshot-with-wrong-hash]", () => {
    writeSnapshot(path("out"), oneKey);
    const bytes = readFileSync(path("out"));
    writeFileSync(path("cut"), bytes.subarray(0, -32));
    expectError(() => verifySnapshotHash(path("cut")), "input");
    bytes.write("VALUE", bytes.indexOf("value"));
    writeFileSync(path("changed"), bytes);
    expectError(() => verifySnapshotHash(path("changed")), "input");
  });
});
