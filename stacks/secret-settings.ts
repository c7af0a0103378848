// The settings that hold credentials. They are separate from `quorate:nodes` and `quorate:etcd`, so that only they have to be encrypted.

import { z } from "zod";
import { isJsonObject, type JsonObject, type JsonValue, mapValues, objectAt } from "../src/core/json";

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
};

function setCommand(name: string): string {
  return `\`quorate config set --secret quorate:${name}${name === "privateKey" ? " < KEY_FILE" : ""}\``;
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
export function distributeSecrets({ privateKey, sudoPassword, etcdPassword, ...settings }: JsonObject): JsonObject {
  const withSecrets = (value: JsonValue): JsonValue => {
    if (!isJsonObject(value)) return value;
    if (!isShellAccess(value)) return mapValues(value, withSecrets);
    const needsKey = privateKey !== undefined && value.kind === "ssh" && value.identityFile === undefined;
    return { ...value, ...(needsKey && { privateKey }), ...(sudoPassword !== undefined && { sudoPassword }) };
  };
  const result = mapValues(settings, withSecrets);
  if (etcdPassword === undefined || result.etcd === undefined) return result;
  const client = { ...objectAt(result, "etcd", "client"), password: etcdPassword };
  return { ...result, etcd: { ...objectAt(result, "etcd"), client } };
}
