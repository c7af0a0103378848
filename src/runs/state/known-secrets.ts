// Inputs that are always secret, even if the program does not mark them. The plugin must mark them itself, because generated SDKs do not
// mark nested fields and Pulumi YAML programs mark nothing.

import { containsPrivateKey } from "../../backup/private-key";
import {
  isJsonList,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  mapValues,
  parsedJson,
  valueAt,
} from "../../core/json";
import { isCredential, mapPodSettings } from "../../core/password";
import { mayHoldCredential } from "../../nodes/files/credentials";
import { secretSignature, signatureKey, unknownSentinels } from "../../wire/signatures";

/** The names of the secret inputs, at any depth. The schemas mark them as `secret`. */
export const secretInputs: ReadonlySet<string> = new Set([
  "caCert",
  "clientSecret",
  "passphrase",
  "password",
  "privateKey",
  "secretAccessKey",
  "sudoPassword",
]);

/** Marks every property named in `secretInputs` as a secret. `properties` are as received from the engine. */
export function markKnownSecrets(properties: JsonObject): JsonObject {
  return mapValues(properties, (value, name) => {
    const marked = markWithin(markPod(markFileContent(name, value)));
    const isMarked = isJsonObject(value) && value[signatureKey] === secretSignature;
    return secretInputs.has(name) && !isMarked ? { [signatureKey]: secretSignature, value: marked } : marked;
  });
}

/** Marks the content of a declared file that may hold a credential, or its fingerprint. Returns any other property as it is. */
function markFileContent(path: string, file: JsonValue): JsonValue {
  if (isJsonObject(file) && file.kind === "key" && file.contains === undefined && typeof file.fingerprint === "string")
    return { ...file, fingerprint: { [signatureKey]: secretSignature, value: file.fingerprint } };
  if (!isJsonObject(file) || file.kind !== "configuration" || typeof file.content !== "string") return file;
  if (!mayHoldCredential(path, file.content)) return file;
  return { ...file, content: { [signatureKey]: secretSignature, value: file.content } };
}

/** Marks the credentials in a Pod. Returns any other property as it is. */
function markPod(pod: JsonValue): JsonValue {
  if (!isJsonList(valueAt(pod, "spec", "containers"))) return pod;
  return mapPodSettings(pod, (setting) =>
    isCredential(setting) && !unknownSentinels.has(setting.value)
      ? { [signatureKey]: secretSignature, value: `${setting.prefix}${setting.value}` }
      : undefined,
  );
}

function markWithin(value: JsonValue): JsonValue {
  if (isJsonList(value)) return value.map(markWithin);
  return isJsonObject(value) ? markKnownSecrets(value) : value;
}

/** Checks whether a config value is a secret input or contains one. Pulumi passes a structured value as JSON text. */
export function hasCredential(name: string, text: string): boolean {
  if (["backupKey", "etcdPassword", "secretFiles", "secretValues"].includes(name)) return true;
  return (
    secretInputs.has(name) || containsPrivateKey(text) || containsSecretInput(parsedJson(text) as JsonValue | undefined)
  );
}

function containsSecretInput(value: JsonValue | undefined): boolean {
  if (value === undefined) return false;
  if (isJsonList(value)) return value.some(containsSecretInput);
  if (!isJsonObject(value)) return false;
  return Object.entries(value).some(([name, inner]) => secretInputs.has(name) || containsSecretInput(inner));
}

/** Marks the config values that hold credentials. The engine copies all `quorate:` config into the default provider's state. */
export function markConfigSecrets(config: JsonObject): JsonObject {
  return mapValues(config, (value, name) =>
    typeof value === "string" && hasCredential(name, value) ? { [signatureKey]: secretSignature, value } : value,
  );
}
