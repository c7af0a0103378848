// The settings that hold credentials. They are separate from `quorate:nodes` and `quorate:etcd`, so that only they have to be encrypted.

import { z } from "zod";
import { containsPrivateKey } from "../src/backup/private-key";
import { isJsonObject, type JsonObject, type JsonValue, mapValues, objectAt } from "../src/core/json";
import { quoteWord } from "../src/core/quote";

function secretSetting(meaning: string, fallback: string) {
  return z
    .string()
    .optional()
    .describe(`${meaning} Set it with \`quorate config set --secret\`. Default: ${fallback}.`);
}

/** The plugin validates the values. */
export const secretSettings = {
  privateKey: secretSetting(
    "The text of the ssh private key for every node without an `identityFile`.",
    "the keys of your ssh configuration",
  ),
  sudoPassword: secretSetting(
    "The password for sudo on every node that asks for one.",
    "QUORATE_SUDO_PASSWORD, or a prompt",
  ),
  etcdPassword: secretSetting("The password of the etcd user in `etcd.client.user`.", "QUORATE_ETCD_PASSWORD"),
  backupKey: secretSetting(
    "The age private key or the passphrase that opens the backup of `etcd.restore`.",
    "the key in the file that QUORATE_AGE_IDENTITY_FILE names",
  ),
};

function setCommand(name: string): string {
  return `\`quorate config set --secret quorate:${quoteWord(name)}${name.endsWith("Key") ? " < KEY_FILE" : ""}\``;
}

/** Returns an error for each credential that is not encrypted, or is inside a node's access. */
export function findMisplacedSecrets(settings: JsonObject, isEncrypted: (name: string) => boolean): readonly string[] {
  const errors: string[] = [];
  for (const secret of Object.keys(secretSettings)) {
    for (const [name, value] of Object.entries(settings)) {
      if (hasAccessWith(secret, value))
        errors.push(`quorate:${name}: must not contain a ${secret}; remove it, and run ${setCommand(secret)}`);
    }
    if (settings[secret] !== undefined && !isEncrypted(secret))
      errors.push(`quorate:${secret}: must be a secret; run ${setCommand(secret)}`);
  }
  if (objectAt(settings, "etcd", "client").password !== undefined)
    errors.push(`quorate:etcd: must not contain client.password; remove it, and run ${setCommand("etcdPassword")}`);
  const { privateKey, passphrase } = objectAt(settings, "etcd", "restore", "source");
  if ((privateKey ?? passphrase) !== undefined)
    errors.push(`quorate:etcd: must not contain the backup's key; remove it, and run ${setCommand("backupKey")}`);
  return errors;
}

function isShellAccess({ kind }: JsonObject): boolean {
  return kind === "ssh" || kind === "local";
}

function hasAccessWith(secret: string, value: JsonValue): boolean {
  if (!isJsonObject(value)) return false;
  if (isShellAccess(value) && value[secret] !== undefined) return true;
  return Object.values(value).some((inner) => hasAccessWith(secret, inner));
}

/** Moves each credential to the inputs that use it, including the access to retired members. */
export function distributeSecrets({
  privateKey,
  sudoPassword,
  etcdPassword,
  backupKey,
  ...settings
}: JsonObject): JsonObject {
  const isAgeKey = containsPrivateKey(String(backupKey));
  const withSecrets = (value: JsonValue): JsonValue => {
    if (!isJsonObject(value)) return value;
    if (value.kind === "backup" && backupKey !== undefined)
      return { ...value, [isAgeKey ? "privateKey" : "passphrase"]: backupKey };
    if (!isShellAccess(value)) return mapValues(value, withSecrets);
    const needsKey = privateKey !== undefined && value.kind === "ssh" && value.identityFile === undefined;
    return { ...value, ...(needsKey && { privateKey }), ...(sudoPassword !== undefined && { sudoPassword }) };
  };
  const result = mapValues(settings, withSecrets);
  if (etcdPassword === undefined || result.etcd === undefined) return result;
  const client = { ...objectAt(result, "etcd", "client"), password: etcdPassword };
  return { ...result, etcd: { ...objectAt(result, "etcd"), client } };
}
