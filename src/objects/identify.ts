// Finds out which Kubernetes object an etcd key holds.

import { builtInResources, type ResourceType } from "./built-in-resources";
import { decodeObject } from "./decode";
import { encryptionPrefixOf } from "./encryption";

export interface ObjectIdentity extends ResourceType {
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
}

/** The default of --etcd-prefix, and OpenShift's value. */
const usualRoots = new Set(["registry", "kubernetes.io"]);
/** Directories with the API server's own records, which the API does not serve. */
const internalDirectories = new Set(["masterleases", "peerserverleases", "ranges"]);

/**
 * Returns the object that a key holds, or undefined for any other key. The value is only read if the key is not enough: for a custom
 * resource, an unknown built-in resource, or an unusual --etcd-prefix. If it is missing or encrypted, `kind` is the resource's name.
 */
export function identifyObject(key: string, value?: Buffer): ObjectIdentity | undefined {
  const [start, root = "", first = "", ...rest] = keyText(key).split("/");
  if (start !== "" || internalDirectories.has(first)) return undefined;
  if (!usualRoots.has(root) && !looksLikeObject(value)) return undefined;
  // Only a group has a dot in this position.
  const hasGroup = first.includes(".");
  const directory = hasGroup || first === "services" ? `${first}/${rest.shift()}` : first;
  const name = rest.at(-1);
  if (name === undefined || rest.length > 2 || rest.includes("")) return undefined;
  const { group, resource, kind } = builtInResources.get(directory) ?? typeFromValue(directory, value);
  return { group, resource, kind, namespace: rest.length === 2 ? (rest[0] ?? "") : "", name };
}

/** Returns a key as UTF-8 text. */
export function keyText(key: string): string {
  return /[\x80-\xff]/.test(key) ? Buffer.from(key, "latin1").toString("utf8") : key;
}

/** Checks whether a key is the API server's own bookkeeping, which changes all the time and holds no object. */
export function isInternalKey(key: string): boolean {
  return key === "compact_rev_key" || internalDirectories.has(key.split("/")[2] ?? "");
}

/** Checks whether an object expires or is rewritten every few seconds, so that a difference in it means nothing. */
export function isTransient({ group, kind }: ResourceType): boolean {
  return (group === "" && kind === "Event") || group === "coordination.k8s.io";
}

/** Returns a type's name for output: the kind, with the group if the type is not built in. */
export function typeName({ group, resource, kind }: ResourceType): string {
  const isBuiltIn = group === "" || builtInTypes.has(`${group}/${resource}`);
  return isBuiltIn ? kind : `${kind}.${group}`;
}

const builtInTypes = new Set([...builtInResources.values()].map(({ group, resource }) => `${group}/${resource}`));

function looksLikeObject(value: Buffer | undefined): boolean {
  return value !== undefined && (encryptionPrefixOf(value) !== undefined || decodeObject(value) !== undefined);
}

function typeFromValue(directory: string, value: Buffer | undefined): ResourceType {
  const [resource = "", groupInKey] = directory.split("/").reverse();
  const object = value && decodeObject(value);
  const [, groupInValue = ""] = object?.apiVersion.split("/").reverse() ?? [];
  return { group: groupInKey ?? groupInValue, resource, kind: object?.kind ?? resource };
}
