// Generates random write histories, and computes the keys that they leave with a plain map.

import * as fc from "fast-check";
import type { KeyEvent, KeyValue } from "../../src/etcd-data/key-space";
import { sortedEntries } from "./key-spaces";

export const testKeys = ["/a", "/a/b", "/a/c", "/b/\xff\x00", "/b/\xe9", "c", `/long/${"k".repeat(2000)}`];

const writes = fc.record({
  key: fc.constantFrom(...testKeys),
  /** Undefined deletes the key. The large values need overflow pages. */
  valueBytes: fc.constantFrom(undefined, 0, 1, 127, 128, 3000, 9000, 70_000),
  lease: fc.constantFrom(0n, 0n, 7n, 2n ** 63n - 1n, -5n),
  startsTransaction: fc.boolean(),
});

export const histories: fc.Arbitrary<readonly KeyEvent[]> = fc
  .array(writes, { maxLength: 40, size: "max" })
  .map((all) => {
    const live = new Map<string, KeyValue>();
    let revision = 2;
    return all.map(({ key, valueBytes, lease, startsTransaction }, index): KeyEvent => {
      if (startsTransaction) revision += 1;
      const { createRevision = revision, version = 0 } = live.get(key) ?? {};
      live.delete(key);
      if (valueBytes === undefined) return { kind: "delete", revision, key };
      const value = Buffer.alloc(valueBytes, index);
      const entry = { key, value, createRevision, modRevision: revision, version: version + 1, lease };
      live.set(key, entry);
      return { kind: "put", revision, entry };
    });
  });

export function keysAt(events: readonly KeyEvent[], revision: number): readonly KeyValue[] {
  const live = new Map<string, KeyValue>();
  for (const event of events.filter((candidate) => candidate.revision <= revision)) {
    if (event.kind === "put") live.set(event.entry.key, event.entry);
    else live.delete(event.key);
  }
  return sortedEntries(live.values());
}
