// The keys and flags with which earlier releases took a consent. A key is dropped when it is read, and a flag is an error.

import { isJsonObject, type JsonObject, valueAt } from "../json";

/** Paths in a resource's inputs, and under `quorate:` in a stack config. */
const removedKeys = [
  "allowRollback",
  "otherCluster",
  "repairSeveral",
  "certificates.acceptAuthorities",
  "etcd.acceptCluster",
  "etcd.acceptRevision",
  "etcd.replaceMemberIds",
  "etcd.restore.otherCluster",
  "etcd.restore.source.replacesClusters",
];

export const removedFlags: readonly string[] = ["--accept-older", "--other-cluster", "--unsealed"];

export function withoutRemovedKeys(settings: JsonObject): JsonObject {
  return removedKeysIn(settings).reduce((rest, key) => without(rest, key.split(".")), settings);
}

/** Returns undefined if the settings have no removed key. */
export function noteRemovedKeys(settings: JsonObject): string | undefined {
  const keys = removedKeysIn(settings);
  if (keys.length === 0) return undefined;
  return `ignoring ${keys.join(", ")}: a risk is now accepted only by its ID; remove the old setting, and pass the ID that a refusal prints to --accept, or add it to \`accept\``;
}

function removedKeysIn(settings: JsonObject): readonly string[] {
  return removedKeys.filter((key) => valueAt(settings, ...key.split(".")) !== undefined);
}

function without(object: JsonObject, [key = "", ...path]: readonly string[]): JsonObject {
  const { [key]: value, ...rest } = object;
  return path.length > 0 && isJsonObject(value) ? { ...object, [key]: without(value, path) } : rest;
}
