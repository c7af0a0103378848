// Builds key spaces and database files for tests, without etcd.

import { closeSync, openSync } from "node:fs";
import type { Pair } from "../../src/etcd-data/bolt/page";
import { writeBolt } from "../../src/etcd-data/bolt/write";
import { encodeKeyValue, encodeRevision } from "../../src/etcd-data/key-record";
import type { KeyEvent, KeySpace, KeyValue } from "../../src/etcd-data/key-space";
import { openSnapshot, type Snapshot } from "../../src/etcd-data/snapshot";

export function keyValue(key: string, value: string | Buffer, modRevision = 2, lease = 0n): KeyValue {
  return { key, value: Buffer.from(value), createRevision: modRevision, modRevision, version: 1, lease };
}

/** Returns a key space in memory. The default revision is that of the newest entry. */
export function keySpaceOf(entries: readonly KeyValue[], revision?: number): KeySpace {
  return {
    revision: revision ?? entries.reduce((newest, { modRevision }) => Math.max(newest, modRevision), 1),
    entries: (prefix = "") => entries.filter(({ key }) => key.startsWith(prefix)),
    get: (key) => entries.find((entry) => entry.key === key),
    close: () => undefined,
  };
}

export function sortedEntries(entries: Iterable<KeyValue>): readonly KeyValue[] {
  return [...entries].sort((a, b) => (a.key < b.key ? -1 : 1));
}

export function pair(key: string, value: string | Buffer): Pair {
  return { key: Buffer.from(key, "latin1"), value: Buffer.from(value) };
}

export function writeBoltFile(file: string, buckets: Readonly<Record<string, Iterable<Pair>>>): void {
  const descriptor = openSync(file, "w");
  try {
    writeBolt(descriptor, new Map(Object.entries(buckets)));
  } finally {
    closeSync(descriptor);
  }
}

/** Writes a database with uncompacted history and no hash, like a member's snap/db. */
export function writeHistory(
  file: string,
  events: Iterable<KeyEvent>,
  buckets: Readonly<Record<string, readonly Pair[]>> = {},
): void {
  function* records(): Generator<Pair> {
    let [last, sub] = [0, 0];
    for (const event of events) {
      [last, sub] = [event.revision, event.revision === last ? sub + 1 : 0];
      const entry = event.kind === "put" ? event.entry : { ...keyValue(event.key, "", 0), version: 0 };
      yield { key: encodeRevision(last, sub, event.kind === "delete"), value: encodeKeyValue(entry) };
    }
  }
  writeBoltFile(file, { meta: [], key: records(), ...buckets });
}

export function putEvent(entry: KeyValue): KeyEvent {
  return { kind: "put", revision: entry.modRevision, entry };
}

/** Opens a snapshot for one action. */
export function withSnapshot<T>(file: string, action: (snapshot: Snapshot) => T, revision?: number): T {
  const snapshot = openSnapshot(file, { revision });
  try {
    return action(snapshot);
  } finally {
    snapshot.close();
  }
}
