// Builds values as the API server stores them in etcd.

import { createCipheriv } from "node:crypto";
import { secretbox } from "@noble/ciphers/salsa.js";
import type { KeyValue } from "../../src/etcd-data/key-space";
import { keyValue } from "../etcd-data/key-spaces";

const varint = (value: number): number[] => (value < 128 ? [value] : [128 + (value % 128), ...varint(value >> 7)]);

/** Encodes a length-delimited protobuf field. */
export function field(number: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([...varint(number * 8 + 2), ...varint(content.length)]), content]);
}

/** `path` is `namespace/name` or `name`. `data` is encoded as in a Secret or ConfigMap. */
export function protobufObject(
  apiVersion: string,
  kind: string,
  path: string,
  data: Readonly<Record<string, string>> = {},
  ...metadata: readonly Buffer[]
): Buffer {
  const [name = "", namespace = ""] = path.split("/").reverse();
  const entries = Object.entries(data).map(([key, value]) => field(2, field(1, key), field(2, value)));
  const object = field(2, field(1, field(1, name), field(3, namespace), ...metadata), ...entries);
  return Buffer.concat([Buffer.from("k8s\0"), field(1, field(1, apiVersion), field(2, kind)), object]);
}

/** Returns the entry of a core object, such as `coreEntry("minions", "Node", "cp-0")`. */
export function coreEntry(directory: string, kind: string, path: string, data = {}, revision = 2): KeyValue {
  return keyValue(`/registry/${directory}/${path}`, protobufObject("v1", kind, path, data), revision);
}

export interface TestKey {
  readonly provider: "aescbc" | "aesgcm" | "secretbox";
  readonly name: string;
  readonly secret: Buffer;
}

export function testKey(provider: TestKey["provider"], name = "key1", fill = 1): TestKey {
  return { provider, name, secret: Buffer.alloc(32, fill) };
}

export function encryptionConfig(keys: readonly TestKey[], resources: readonly string[] = ["secrets"]): string {
  const providers = keys.map(({ provider, name, secret }) => ({
    [provider]: { keys: [{ name, secret: secret.toString("base64") }] },
  }));
  return JSON.stringify({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources, providers: [...providers, { identity: {} }] }],
  });
}

/** Encrypts an entry's value. Every byte of the nonce is `nonceByte`. */
export function encrypted(entry: KeyValue, { provider, name, secret }: TestKey, nonceByte = 7): KeyValue {
  const nonce = Buffer.alloc({ aescbc: 16, aesgcm: 12, secretbox: 24 }[provider], nonceByte);
  const parts: Uint8Array[] = [Buffer.from(`k8s:enc:${provider}:v1:${name}:`), nonce];
  if (provider === "secretbox") parts.push(secretbox(secret, nonce).seal(entry.value));
  else if (provider === "aescbc") {
    const cipher = createCipheriv("aes-256-cbc", secret, nonce);
    parts.push(cipher.update(entry.value), cipher.final());
  } else {
    const cipher = createCipheriv("aes-256-gcm", secret, nonce).setAAD(Buffer.from(entry.key, "latin1"));
    parts.push(cipher.update(entry.value), cipher.final(), cipher.getAuthTag());
  }
  return { ...entry, value: Buffer.concat(parts) };
}
