// Compares the objects in two states of etcd.

import type { KeySpace, KeyValue } from "../etcd-data/key-space";
import { decryptValue, type EncryptionKeys } from "./encryption";
import { identifyObject, isInternalKey, isTransient, type ObjectIdentity } from "./identify";

export interface ObjectChange {
  /** "recreated" means that the object was deleted and another one was created under the same name. */
  readonly change: "added" | "removed" | "changed" | "recreated";
  readonly key: string;
  /** Undefined for a key that does not belong to Kubernetes. */
  readonly object: ObjectIdentity | undefined;
}

export interface ObjectDiff {
  readonly fromRevision: number;
  readonly toRevision: number;
  /** Sorted by key. */
  readonly changes: readonly ObjectChange[];
  /** The differences in Events and Leases, which are not in `changes`. */
  readonly transientChanges: readonly ObjectChange[];
  readonly unchanged: number;
}

/**
 * Lists what differs in `to`. Compares content, because revisions mean nothing across a restore. With `keys`, a value that was only
 * encrypted again is unchanged. Leaves out the API server's own bookkeeping.
 */
export function diffKeySpaces(from: KeySpace, to: KeySpace, keys: EncryptionKeys = []): ObjectDiff {
  const changes: ObjectChange[] = [];
  const transientChanges: ObjectChange[] = [];
  let unchanged = 0;
  const plainValue = ({ key, value }: KeyValue): Buffer => {
    const decrypted = decryptValue(keys, key, value);
    return decrypted.kind === "plain" ? decrypted.value : value;
  };
  const record = (change: ObjectChange["change"], entry: KeyValue): void => {
    const object = identifyObject(entry.key, plainValue(entry));
    const list = object !== undefined && isTransient(object) ? transientChanges : changes;
    list.push({ change, key: entry.key, object });
  };
  for (const old of from.entries()) {
    if (isInternalKey(old.key)) continue;
    const current = to.get(old.key);
    if (current === undefined) record("removed", old);
    else if (old.value.equals(current.value) || plainValue(old).equals(plainValue(current))) unchanged += 1;
    else record(old.createRevision === current.createRevision ? "changed" : "recreated", current);
  }
  for (const current of to.entries()) {
    if (!isInternalKey(current.key) && from.get(current.key) === undefined) record("added", current);
  }
  for (const list of [changes, transientChanges]) list.sort((a, b) => (a.key < b.key ? -1 : 1));
  return { fromRevision: from.revision, toRevision: to.revision, changes, transientChanges, unchanged };
}
