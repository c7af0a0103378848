// Identifies the content of a key file without revealing it. The same rules apply to a node's files and to the copies in a backup.

import { isJsonObject, type JsonObject, objectsAt, textAt } from "../core/json";
import { parseYamlText } from "../core/yaml-text";
import { digestOfSecret, keyDigestsOf, plainText } from "./encryption-keys";
import type { KeyMaterial } from "./observation";
import { idOf, keyIdOf, publicKeyIdOf, readCertificates, readPublicKey } from "./pem";

const pemPrivateKey = /-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?-----END [A-Z ]*PRIVATE KEY-----/;
const pemPublicKey = /-----BEGIN PUBLIC KEY-----[\s\S]*?-----END PUBLIC KEY-----/g;

/** The sizes in bytes that each provider accepts. Source: kubernetes apiserver/pkg/apis/apiserver/validation. */
const keySizes: Readonly<Record<string, readonly number[]>> = {
  aescbc: [16, 24, 32],
  aesgcm: [16, 24, 32],
  secretbox: [32],
};

/** Returns the key IDs in PEM text. A private key may be given as its public key. */
export function keyIdsIn(contains: Exclude<KeyMaterial["contains"], "encryption">, pem: string): string[] {
  if (contains === "certificate") return readCertificates(pem).map(keyIdOf);
  const blocks = contains === "public-key" ? (pem.match(pemPublicKey) ?? []) : [pem];
  return blocks.flatMap((block) => readPublicKey(block) ?? []).map(publicKeyIdOf);
}

/** Identifies a copy of a key file. Returns undefined if it is not valid. */
export function identifyKeyFile(
  contains: KeyMaterial["contains"] | undefined,
  content: Buffer,
): Pick<KeyMaterial, "ids" | "keyNames" | "keyDigests"> | undefined {
  const text = content.toString();
  if (contains === undefined) return { ids: [idOf(content)] };
  if (contains === "encryption") {
    const keyNames = encryptionKeyNames(text);
    return keyNames && { ids: [idOf(content)], keyNames, keyDigests: encryptionKeyDigests(text) };
  }
  const ids = keyIdsIn(contains, contains === "private-key" ? (pemPrivateKey.exec(text)?.[0] ?? "") : text);
  return ids.length === 0 ? undefined : { ids };
}

/** A declared fingerprint lists the IDs of all keys in the file. */
export function idsOf({ fingerprint }: { readonly fingerprint: string }): string[] {
  return fingerprint.split(",");
}

/** Returns undefined unless the text is a YAML or JSON object. */
export function parseObject(text: string): JsonObject | undefined {
  try {
    const value = parseYamlText(text);
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the keys of an encryption configuration as PROVIDER:NAME, or undefined if the API server would reject it. */
export function encryptionKeyNames(text: string): string[] | undefined {
  const config = parseObject(text);
  const lists = objectsAt(config, "resources").map((resource) => objectsAt(resource, "providers"));
  const type = `${config?.apiVersion} ${config?.kind}`;
  if (
    !["apiserver.config.k8s.io/v1 EncryptionConfiguration", "v1 EncryptionConfig"].includes(type) ||
    lists.length === 0
  )
    return undefined;
  const names = lists.flatMap((providers) => (providers.length === 0 ? [undefined] : providers.flatMap(keyNamesOf)));
  return names.every((name) => name !== undefined) ? [...new Set(names)] : undefined;
}

/** Returns the keys of each resource other than Secrets in a valid encryption configuration, or undefined if it has none. */
export function otherResourcesIn(text: string): Record<string, string[]> | undefined {
  const keys = new Map<string, string[]>();
  for (const entry of objectsAt(parseObject(text), "resources")) {
    const names = objectsAt(entry, "providers")
      .flatMap((provider) => (isJsonObject(provider.identity) ? [plainText] : keyNamesOf(provider)))
      .filter((name) => name !== undefined);
    for (const resource of [entry.resources].flat().map(String))
      if (resource !== "secrets") keys.set(resource, [...new Set([...(keys.get(resource) ?? []), ...names])]);
  }
  return keys.size === 0 ? undefined : Object.fromEntries(keys);
}

function encryptionKeyDigests(text: string): string[] {
  const entries = objectsAt(parseObject(text), "resources").flatMap((resource) => objectsAt(resource, "providers"));
  const keysOf = (entry: JsonObject, provider: string) =>
    objectsAt(entry, provider, "keys").map((key) => {
      return { provider, name: String(key.name), digest: digestOfSecret(textAt(key, "secret") ?? "") };
    });
  return keyDigestsOf(entries.flatMap((entry) => Object.keys(keySizes).flatMap((provider) => keysOf(entry, provider))));
}

/** An invalid provider or key yields undefined. */
function keyNamesOf(entry: JsonObject): readonly (string | undefined)[] {
  if (isJsonObject(entry.kms)) return [`kms:${entry.kms.name}`];
  const names = Object.entries(keySizes).flatMap(([provider, sizes]) =>
    objectsAt(entry, provider, "keys").map((key) =>
      sizes.includes(Buffer.from(textAt(key, "secret") ?? "", "base64").length) ? `${provider}:${key.name}` : undefined,
    ),
  );
  return names.length > 0 || Object.hasOwn(entry, "identity") ? names : [undefined];
}
