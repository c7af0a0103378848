// Reads every object in a state of etcd: counts the objects by type, and checks that each one can be decrypted and decoded.

import type { KeySpace } from "../etcd-data/key-space";
import type { ResourceType } from "./built-in-resources";
import { decodeObject } from "./decode";
import { type Decrypted, decryptValue, type EncryptionKeys } from "./encryption";
import { identifyObject, isTransient, keyText, typeName } from "./identify";

export interface StoredType extends ResourceType {
  /** The version that the objects are stored in. Undefined if none of them could be read. */
  readonly version: string | undefined;
  /** Each object's `namespace/name`. The namespace is empty for a cluster-scoped object. */
  readonly names: readonly string[];
  /** How many of the objects could not be decrypted. */
  readonly undecrypted: number;
}

export type Undecrypted = Exclude<Decrypted, { kind: "plain" }> & { readonly values: number };

export interface Inventory {
  readonly totalKeys: number;
  readonly objects: number;
  /** Sorted by name. */
  readonly types: readonly StoredType[];
  /** How many values were encrypted and could be decrypted. */
  readonly decrypted: number;
  readonly undecrypted: readonly Undecrypted[];
  /** The keys of the objects that are not in any of the API server's formats. */
  readonly undecodable: readonly string[];
  /** The key of one readable Secret. An encrypted Secret is preferred. */
  readonly secretKey: string | undefined;
  /** The names of the CustomResourceDefinitions that are being deleted. */
  readonly terminatingDefinitions: readonly string[];
}

type Tally = ResourceType & { version: string | undefined; kind: string; names: string[]; undecrypted: number };

export function takeInventory(keySpace: KeySpace, keys: EncryptionKeys): Inventory {
  const types = new Map<string, Tally>();
  const undecrypted = new Map<string, Undecrypted>();
  const undecodable: string[] = [];
  const terminatingDefinitions: string[] = [];
  let totalKeys = 0;
  let decrypted = 0;
  let secretKey: string | undefined;
  for (const { key, value } of keySpace.entries()) {
    totalKeys += 1;
    const opened = decryptValue(keys, key, value);
    const plain = opened.kind === "plain" ? opened.value : value;
    const wasDecrypted = plain !== value;
    if (wasDecrypted) decrypted += 1;
    if (opened.kind !== "plain")
      undecrypted.set(opened.prefix, { ...opened, values: (undecrypted.get(opened.prefix)?.values ?? 0) + 1 });
    const identity = identifyObject(key, plain);
    if (identity === undefined) continue;
    const { group, resource, kind, namespace, name } = identity;
    const id = `${group}/${resource}`;
    const tally = types.get(id) ?? { group, resource, kind, version: undefined, names: [], undecrypted: 0 };
    types.set(id, tally);
    tally.names.push(`${namespace}/${name}`);
    const object = decodeObject(plain);
    if (opened.kind !== "plain") tally.undecrypted += 1;
    else if (object === undefined) undecodable.push(keyText(key));
    if (object === undefined) continue;
    tally.kind = kind;
    tally.version ??= object.apiVersion.split("/").at(-1);
    if (id === "/secrets" && (wasDecrypted || secretKey === undefined)) secretKey = key;
    if (kind === "CustomResourceDefinition" && object.metadata.isTerminating) terminatingDefinitions.push(name);
  }
  const sorted = [...types.values()].sort((a, b) => (typeName(a) < typeName(b) ? -1 : 1));
  const objects = sorted.reduce((sum, { names }) => sum + names.length, 0);
  const problems = { undecrypted: [...undecrypted.values()], undecodable };
  return { totalKeys, objects, types: sorted, decrypted, ...problems, secretKey, terminatingDefinitions };
}

/** Types whose objects an API server creates and deletes on its own when it starts. */
const selfManaged = new Set(["APIService", "FlowSchema", "IPAddress", "PriorityLevelConfiguration"]);

/** Checks whether an API server that starts on this data must still serve every object of a type. */
export function outlivesRestart(type: StoredType, { terminatingDefinitions }: Inventory): boolean {
  if (isTransient(type) || selfManaged.has(typeName(type))) return false;
  return !terminatingDefinitions.includes(`${type.resource}.${type.group}`);
}
