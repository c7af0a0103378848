// The setting `quorate:privateKey`. It is separate from `quorate:nodes`, so that only the key has to be encrypted.

import { z } from "zod";
import { isJsonObject, type JsonObject, type JsonValue, mapValues } from "../src/core/json";

/** The plugin validates the key. */
export const privateKeyConfig = z
  .string()
  .optional()
  .describe(
    "The text of the ssh private key for every node without an `identityFile`. Set it with `quorate config set --secret`. Default: the keys of your ssh configuration.",
  );

/** Returns an error for each key that is not in an encrypted `quorate:privateKey`. */
export function findMisplacedKeys(settings: JsonObject, isEncrypted: boolean): readonly string[] {
  const command = "`quorate config set --secret quorate:privateKey < KEY_FILE`";
  const errors = Object.entries(settings)
    .filter(([, value]) => hasOwnKey(value))
    .map(([name]) => `quorate:${name}: must not contain a privateKey; remove it, and run ${command}`);
  if (settings.privateKey !== undefined && !isEncrypted)
    errors.push(`quorate:privateKey: must be a secret; run ${command}`);
  return errors;
}

function hasOwnKey(value: JsonValue): boolean {
  if (!isJsonObject(value)) return false;
  return (value.kind === "ssh" && value.privateKey !== undefined) || Object.values(value).some(hasOwnKey);
}

/** Moves `privateKey` into every ssh access that names no key file, including the access to retired members. */
export function distributePrivateKey({ privateKey, ...settings }: JsonObject): JsonObject {
  if (privateKey === undefined) return settings;
  const withKey = (value: JsonValue): JsonValue => {
    if (!isJsonObject(value)) return value;
    const needsKey = value.kind === "ssh" && value.identityFile === undefined;
    return needsKey ? { ...value, privateKey } : mapValues(value, withKey);
  };
  return mapValues(settings, withKey);
}
