// Applies a series of writes to the keys of a snapshot, without etcd. The last write of each key decides.

import type { KeyEvent, KeySpace, KeyValue } from "./key-space";

/** Key -> its new entry, or undefined if it was deleted. */
export type KeyChanges = ReadonlyMap<string, KeyValue | undefined>;

/** Folds events, oldest first. The values are copied, so the source may reuse its buffers. */
export function foldEvents(events: Iterable<KeyEvent>): KeyChanges {
  const changes = new Map<string, KeyValue | undefined>();
  for (const event of events) {
    if (event.kind === "delete") changes.set(event.key, undefined);
    else changes.set(event.entry.key, { ...event.entry, value: unshared(event.entry.value) });
  }
  return changes;
}

/** A copy in Buffer's shared pool would keep its neighbors in memory after later writes have replaced them. */
function unshared(value: Buffer): Buffer {
  const copy = Buffer.allocUnsafeSlow(value.length);
  value.copy(copy);
  return copy;
}

/** Returns a view of `base` with the changes applied. Closing the view closes `base`. */
export function withChanges(base: KeySpace, changes: KeyChanges, revision: number): KeySpace {
  return {
    revision,
    *entries(prefix = "") {
      for (const [key, entry] of changes) if (entry !== undefined && key.startsWith(prefix)) yield entry;
      for (const entry of base.entries(prefix)) if (!changes.has(entry.key)) yield entry;
    },
    get: (key) => (changes.has(key) ? changes.get(key) : base.get(key)),
    close: () => base.close(),
  };
}
