// Reads the API server's EncryptionConfiguration, and decrypts the values that it encrypted at rest.

import { createDecipheriv } from "node:crypto";
import { inputError } from "../core/errors";
import { isJsonObject, type JsonObject, objectsAt, textAt } from "../core/json";
import { parseYamlText } from "../core/yaml-text";
import type { KeySpace, KeyValue } from "../etcd-data/key-space";
import { decodeObject, startsWith } from "./decode";

const providers = ["aescbc", "aesgcm", "secretbox"] as const;

interface EncryptionKey {
  readonly provider: (typeof providers)[number];
  readonly name: string;
  readonly secret: Buffer;
}

/** The keys of one or more configurations. Concatenate two lists to merge them. KMS providers have no key here. */
export type EncryptionKeys = readonly EncryptionKey[];

/** @throws RecoveryError "input". The message never quotes the text, because it holds keys. */
export function parseEncryptionConfig(text: string, file = "the encryption configuration"): EncryptionKeys {
  const config = configIn(text);
  if (config === undefined) {
    throw inputError(`${file} is not a valid EncryptionConfiguration`, {
      hint: "use the file that kube-apiserver's --encryption-provider-config names",
    });
  }
  const entries = objectsAt(config, "resources").flatMap((resource) => objectsAt(resource, "providers"));
  return entries.flatMap((entry) =>
    providers.flatMap((provider) =>
      objectsAt(entry, provider, "keys").map((key) => ({
        provider,
        // An unquoted name can be a number in YAML.
        name: typeof key.name === "number" ? String(key.name) : (textAt(key, "name") ?? ""),
        secret: Buffer.from(textAt(key, "secret") ?? "", "base64"),
      })),
    ),
  );
}

/** Checks whether a text is an EncryptionConfiguration. */
export function isEncryptionConfig(text: string): boolean {
  return text.includes("EncryptionConfig") && configIn(text) !== undefined;
}

/** Returns a configuration without its KMS providers, as JSON. An API server that uses it contacts no KMS plugin. */
export function withoutKms(text: string): string {
  const config = configIn(text) ?? {};
  const resources = objectsAt(config, "resources").map((resource) => {
    const local = objectsAt(resource, "providers").filter((entry) => entry.kms === undefined);
    return { ...resource, providers: local.length > 0 ? local : [{ identity: {} }] };
  });
  return JSON.stringify({ ...config, resources });
}

function configIn(text: string): JsonObject | undefined {
  try {
    const config = parseYamlText(text);
    // Kubernetes before 1.13 calls the kind EncryptionConfig.
    return isJsonObject(config) && /^EncryptionConfig(uration)?$/.test(textAt(config, "kind") ?? "")
      ? config
      : undefined;
  } catch {
    return undefined;
  }
}

const encryptedMagic = Buffer.from("k8s:enc:");

/** Returns a prefix such as k8s:enc:aescbc:v1:key1, or undefined if the value is not encrypted. */
export function encryptionPrefixOf(value: Buffer): string | undefined {
  if (value[3] !== 0x3a || !startsWith(value, encryptedMagic)) return undefined;
  return /^k8s:enc:\w+:\w+:[^:]*(?=:)/.exec(value.toString("utf8", 0, 512))?.[0] ?? "k8s:enc";
}

function isKmsPrefix(prefix: string): boolean {
  return prefix.startsWith("k8s:enc:kms:");
}

const prefixOfKey = ({ provider, name }: EncryptionKey): string => `k8s:enc:${provider}:v1:${name}:`;

/** Checks whether a key has the name in a prefix. {@link keyStatus} also checks that the key is the right one. */
function hasKeyFor(keys: EncryptionKeys, prefix: string): boolean {
  return keys.some((key) => prefixOfKey(key).startsWith(`${prefix}:`));
}

/** The values that have one encryption prefix. */
export interface EncryptedValues {
  readonly prefix: string;
  readonly values: number;
  /** The oldest and the newest value. If a key was replaced under the same name, at least one of them does not decrypt. */
  readonly samples: readonly Sample[];
}

interface Sample {
  readonly key: string;
  readonly modRevision: number;
  readonly value: Buffer;
}

type Place = Omit<Sample, "value">;

/** Groups the encrypted values of a key space by prefix. */
export class EncryptionSurvey {
  private readonly found = new Map<string, { values: number; oldest: Place; newest: Place }>();

  constructor(private readonly keySpace: KeySpace) {}

  add({ key, modRevision, value }: KeyValue): void {
    const prefix = encryptionPrefixOf(value);
    if (prefix === undefined) return;
    const place = { key, modRevision };
    const group = this.found.get(prefix) ?? { values: 0, oldest: place, newest: place };
    group.values += 1;
    if (modRevision < group.oldest.modRevision) group.oldest = place;
    if (modRevision > group.newest.modRevision) group.newest = place;
    this.found.set(prefix, group);
  }

  groups(): readonly EncryptedValues[] {
    const sampleAt = (place: Place): Sample => ({
      ...place,
      value: Buffer.from(this.keySpace.get(place.key)?.value ?? []),
    });
    return [...this.found]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([prefix, { values, oldest, newest }]) => ({ prefix, values, samples: [oldest, newest].map(sampleAt) }));
  }
}

export function surveyEncryption(keySpace: KeySpace): readonly EncryptedValues[] {
  const survey = new EncryptionSurvey(keySpace);
  for (const entry of keySpace.entries()) survey.add(entry);
  return survey.groups();
}

/** Says where the key for a group of values is. A key that has the right name but does not decrypt the samples is missing. */
export function keyStatus(keys: EncryptionKeys, { prefix, samples }: EncryptedValues): "included" | "kms" | "missing" {
  if (isKmsPrefix(prefix)) return "kms";
  return samples.every(({ key, value }) => decryptValue(keys, key, value).kind === "plain") ? "included" : "missing";
}

/** Summarizes for a backup's record which groups of values these keys decrypt. */
export function encryptionUses(encrypted: readonly EncryptedValues[], keys: EncryptionKeys) {
  return encrypted.map((group) => ({ prefix: group.prefix, values: group.values, key: keyStatus(keys, group) }));
}

export type Decrypted =
  | { readonly kind: "plain"; readonly value: Buffer }
  /** "wrong-key" means that a key has the right name, but it is another key or the value is damaged. */
  | { readonly kind: "kms" | "no-key" | "wrong-key"; readonly prefix: string };

/** Decrypts a stored value. Returns a value that is not encrypted as it is. Never throws. */
export function decryptValue(keys: EncryptionKeys, etcdKey: string, value: Buffer): Decrypted {
  const prefix = encryptionPrefixOf(value);
  if (prefix === undefined) return { kind: "plain", value };
  if (isKmsPrefix(prefix)) return { kind: "kms", prefix };
  for (const key of keys) {
    const start = Buffer.from(prefixOfKey(key));
    const plain = startsWith(value, start) ? decryptWith(key, etcdKey, value.subarray(start.length)) : undefined;
    if (plain !== undefined) return { kind: "plain", value: plain };
  }
  return { kind: hasKeyFor(keys, prefix) ? "wrong-key" : "no-key", prefix };
}

/** Returns why a value could not be decrypted, as the end of a sentence about that value. */
export function decryptionProblem({ kind, prefix }: Exclude<Decrypted, { kind: "plain" }>): string {
  if (kind === "kms") return `is encrypted with a KMS key (${prefix}), which is in no backup`;
  if (kind === "no-key") return `is encrypted with ${prefix}, and that key was not found`;
  return `is encrypted with ${prefix}, but the key with that name does not decrypt it`;
}

// Source of the layouts: k8s.io/apiserver, pkg/storage/value/encrypt/aes and secretbox.
function decryptWith({ provider, secret }: EncryptionKey, etcdKey: string, data: Buffer): Buffer | undefined {
  const bits = (secret.length * 8) as 128 | 192 | 256;
  try {
    switch (provider) {
      case "aescbc": {
        const cipher = createDecipheriv(`aes-${bits}-cbc`, secret, data.subarray(0, 16));
        const plain = Buffer.concat([cipher.update(data.subarray(16)), cipher.final()]);
        // CBC is not authenticated: one wrong key in 256 yields valid padding.
        return decodeObject(plain) === undefined ? undefined : plain;
      }
      case "aesgcm": {
        const cipher = createDecipheriv(`aes-${bits}-gcm`, secret, data.subarray(0, 12), { authTagLength: 16 });
        cipher.setAAD(Buffer.from(etcdKey, "latin1")).setAuthTag(data.subarray(-16));
        return Buffer.concat([cipher.update(data.subarray(12, -16)), cipher.final()]);
      }
      case "secretbox": {
        // Loaded lazily: few clusters use secretbox.
        const { secretbox } = require("@noble/ciphers/salsa.js") as typeof import("@noble/ciphers/salsa.js");
        return Buffer.from(secretbox(secret, data.subarray(0, 24)).open(data.subarray(24)));
      }
    }
  } catch {
    return undefined;
  }
}
