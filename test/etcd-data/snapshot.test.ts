// Reads databases with known histories. test/real/etcd/snapshot-data.test.ts does the same with files that etcd wrote.

import { deepStrictEqual } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import * as fc from "fast-check";
import { foldEvents, withChanges } from "../../src/etcd-data/changes";
import { encodeRevision } from "../../src/etcd-data/key-record";
import { openSnapshot, type Snapshot } from "../../src/etcd-data/snapshot";
import { propertyParameters, propertyTimeoutMs } from "../property/parameters";
import { expectError } from "../wording";
import { histories, keysAt, testKeys } from "./histories";
import { keyValue, pair, putEvent, sortedEntries, withSnapshot, writeBoltFile, writeHistory } from "./key-spaces";
import { useScratchDirectory } from "./scratch-directory";

describe("openSnapshot", function () {
  this.timeout(propertyTimeoutMs);
  const path = useScratchDirectory();
  const threeWrites = [2, 3, 4].map((revision) => putEvent(keyValue(`/key${revision}`, "value", revision)));

  it("gives the keys and events of any history at any revision", async () => {
    const prefixes = fc.constantFrom("", "/a", "/a/", "/b/\xff", "none");
    const property = fc.property(histories, fc.nat(), fc.nat(), prefixes, (events, first, second, prefix) => {
      writeHistory(path("db"), events);
      const revision = 1 + (first % (events.at(-1)?.revision ?? 1));
      const after = second % (revision + 1);
      const expected = keysAt(events, revision);
      const check = (snapshot: Snapshot) => {
        // A partial scan and a scan of one prefix leave a partial index, which later calls must complete.
        snapshot.entries()[Symbol.iterator]().next();
        const withPrefix = expected.filter(({ key }) => key.startsWith(prefix));
        deepStrictEqual(sortedEntries(snapshot.entries(prefix)), withPrefix);
        const stored = (key: string) => expected.find((entry) => entry.key === key);
        for (const key of testKeys) deepStrictEqual(snapshot.get(key), stored(key));
        deepStrictEqual(sortedEntries(snapshot.entries()), expected);
        const between = events.filter((event) => event.revision > after && event.revision <= revision);
        deepStrictEqual([...snapshot.events(after)], between);
      };
      withSnapshot(path("db"), check, revision);
    });
    await fc.assert(property, propertyParameters("snapshot history", { numRuns: 60 }));
  });

  it("gives the final keys when the later events are folded into an earlier revision", async () => {
    const property = fc.property(histories, fc.nat(), (events, number) => {
      writeHistory(path("db"), events);
      const last = events.at(-1)?.revision ?? 1;
      const revision = 1 + (number % last);
      const changes = withSnapshot(path("db"), (snapshot) => foldEvents(snapshot.events(revision)));
      const keys = withChanges(openSnapshot(path("db"), { revision }), changes, last);
      const expected = keysAt(events, last);
      const stored = (key: string) => expected.find((entry) => entry.key === key);
      deepStrictEqual(sortedEntries(keys.entries()), expected);
      deepStrictEqual(
        sortedEntries(keys.entries("/a/")),
        ["/a/b", "/a/c"].flatMap((key) => stored(key) ?? []),
      );
      for (const key of testKeys) deepStrictEqual(keys.get(key), stored(key));
      keys.close();
    });
    await fc.assert(property, propertyParameters("folded history", { numRuns: 40 }));
  });

  it("keeps two keys apart that have the same hash and length", () => {
    // These two words are a known collision of 32-bit FNV-1a.
    const entries = [keyValue("declinate", "one", 2), keyValue("macallums", "two", 3)];
    writeHistory(path("db"), entries.map(putEvent));
    withSnapshot(path("db"), (snapshot) => {
      expect(sortedEntries(snapshot.entries())).to.deep.equal(entries);
      expect(entries.map(({ key }) => snapshot.get(key))).to.deep.equal(entries);
    });
  });

  it("lists each key once when the index grows and the tree has three levels", () => {
    const value = Buffer.alloc(200);
    const events = Array.from({ length: 12_000 }, (_, at) => putEvent(keyValue(`/k${at % 5000}`, value, at + 2)));
    writeHistory(path("db"), events);
    withSnapshot(path("db"), (snapshot) => {
      const revisions = [...snapshot.entries()].map(({ modRevision }) => modRevision).sort((a, b) => a - b);
      expect(revisions).to.deep.equal(events.slice(7000).map(({ revision }) => revision));
      expect([...snapshot.events(11_990)]).to.deep.equal(events.slice(-11));
    });
  });

  it("takes the revision from a compaction that removed the newest record", () => {
    const meta = [pair("finishedCompactRev", encodeRevision(3)), pair("scheduledCompactRev", encodeRevision(9))];
    writeHistory(path("db"), threeWrites, { meta });
    withSnapshot(path("db"), (snapshot) => expect(snapshot).to.include({ revision: 9, compactedRevision: 9 }));
  });

  it("refuses a revision that is compacted or in the future", () => {
    writeHistory(path("db"), threeWrites, { meta: [pair("finishedCompactRev", encodeRevision(3))] });
    for (const revision of [2, 5]) expectError(() => openSnapshot(path("db"), { revision }), "input");
    withSnapshot(path("db"), (snapshot) => expectError(() => snapshot.events(2), "input"));
  });

  it("uses the other meta page when the newest one is torn", () => {
    writeHistory(path("db"), threeWrites);
    writeFileSync(path("db"), readFileSync(path("db")).fill(0, 20, 60));
    withSnapshot(path("db"), (snapshot) => expect([...snapshot.entries()]).to.have.length(3));
  });

  it("can be closed twice, and does not read the file afterwards", () => {
    const large = [2, 3, 4].map((revision) => putEvent(keyValue("/key", Buffer.alloc(200_000), revision)));
    writeHistory(path("db"), large);
    const snapshot = openSnapshot(path("db"));
    snapshot.close();
    snapshot.close();
    expectError(() => [...snapshot.entries()], "invariant");
  });

  const badFiles: Readonly<Record<string, (file: string) => unknown>> = {
    "a missing file": () => undefined,
    "an empty file": (file) => writeFileSync(file, ""),
    "a text file": (file) => writeFileSync(file, "apiVersion: v1\n".repeat(2000)),
    "a named pipe": (file) => execFileSync("mkfifo", [file]),
    "another program's bbolt file": (file) => writeBoltFile(file, { v1: [pair("containers", "")] }),
    "a truncated file": (file) => {
      writeHistory(file, threeWrites);
      truncateSync(file, 13_000);
    },
    "an invalid member list": (file) => writeHistory(file, [], { members: [pair("a1", "{")] }),
    "an invalid record": (file) => writeBoltFile(file, { meta: [], key: [pair("key", "value")] }),
  };
  for (const [name, write] of Object.entries(badFiles))
    it(`refuses ${name}`, () => {
      write(path("db"));
      expectError(() => openSnapshot(path("db")), "input");
    });
});
