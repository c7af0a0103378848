// Finds the objects of a source by type and name, and reads each one only when it is needed.

import type { KeySpace } from "../../etcd-data/key-space";
import { decryptionProblem, decryptValue, type EncryptionKeys } from "../encryption";
import { identifyObject, isTransient, type ObjectIdentity } from "../identify";
import { type Document, isTerminating, pendingUidOf, readDocument } from "./document";

export interface Unreadable {
  /** The end of a sentence about the object. */
  readonly problem: string;
  /** True if a key from an EncryptionConfiguration could open it. */
  readonly needsKey: boolean;
}

export interface IndexedObject {
  readonly identity: ObjectIdentity;
  read(): Document | Unreadable;
}

/** The keys are those of {@link idOf}. */
export type ObjectIndex = ReadonlyMap<string, IndexedObject>;

export interface IndexOptions {
  readonly keys: EncryptionKeys;
  /** The namespaces to index, besides cluster-scoped objects. Empty means all. */
  readonly namespaces: readonly string[];
}

export function idOf({ group, kind, namespace, name }: Omit<ObjectIdentity, "resource">): string {
  return `${group}/${kind}/${namespace}/${name}`;
}

/** Returns the ID of an object of the core group. */
export function coreId(kind: string, namespace: string, name: string): string {
  return idOf({ group: "", kind, namespace, name });
}

/** Returns undefined if the object is absent or unreadable. */
export function documentIn(index: ObjectIndex, id: string): Document | undefined {
  const found = index.get(id)?.read();
  return found === undefined || "problem" in found ? undefined : found;
}

/** The key space must stay open while the index is used. */
export function indexKeySpace(keySpace: KeySpace, options: IndexOptions): ObjectIndex {
  const index = new Map<string, IndexedObject>();
  for (const { key, value } of keySpace.entries()) {
    const identity = identityInScope(key, value, options);
    if (identity === undefined) continue;
    const read = () => readValue(key, keySpace.get(key)?.value ?? Buffer.alloc(0), options.keys);
    // A definition can be large, and is read for each of its custom resources.
    let definition: Document | Unreadable | undefined;
    const readOnce = () => {
      definition ??= read();
      return definition;
    };
    index.set(idOf(identity), { identity, read: identity.kind === "CustomResourceDefinition" ? readOnce : read });
  }
  return index;
}

/**
 * Indexes the newest version of each object from before its deletion began. A version with a deletionTimestamp may have lost
 * finalizers and settings, so it is only used if there is no other. `versions` lists the oldest first.
 */
export function indexVersions(
  versions: Iterable<{ readonly key: string; readonly value: Buffer }>,
  options: IndexOptions,
): ObjectIndex {
  const best = new Map<string, { readonly object: IndexedObject; readonly isIntact: boolean }>();
  for (const { key, value } of versions) {
    const identity = identityInScope(key, value, options);
    if (identity === undefined) continue;
    const document = readValue(key, value, options.keys);
    const isIntact = "problem" in document || (!isTerminating(document) && pendingUidOf(document.json) === undefined);
    if (!isIntact && best.get(key)?.isIntact === true) continue;
    const copy = Buffer.from(value);
    best.set(key, { object: { identity, read: () => readValue(key, copy, options.keys) }, isIntact });
  }
  return new Map([...best.values()].map(({ object }) => [idOf(object.identity), object]));
}

/** Returns undefined for a key that is not an object, or that is not needed. */
export function identityInScope(
  key: string,
  value: Buffer,
  { keys, namespaces }: IndexOptions,
): ObjectIdentity | undefined {
  const isInScope = (identity: ObjectIdentity): boolean =>
    !isTransient(identity) &&
    (namespaces.length === 0 || identity.namespace === "" || namespaces.includes(identity.namespace));
  const fromKey = identifyObject(key);
  if (fromKey !== undefined && !isInScope(fromKey)) return undefined;
  if (fromKey !== undefined && fromKey.kind !== fromKey.resource) return fromKey;
  // Only the value has the kind of a custom resource.
  const decrypted = decryptValue(keys, key, value);
  const identity = identifyObject(key, decrypted.kind === "plain" ? decrypted.value : value);
  return identity !== undefined && isInScope(identity) ? identity : undefined;
}

/** Decrypts and decodes one value. */
export function readValue(key: string, value: Buffer, keys: EncryptionKeys): Document | Unreadable {
  const decrypted = decryptValue(keys, key, value);
  if (decrypted.kind !== "plain") return { problem: decryptionProblem(decrypted), needsKey: decrypted.kind !== "kms" };
  return readDocument(decrypted.value) ?? { problem: "is damaged, or is stored in an unknown format", needsKey: false };
}
