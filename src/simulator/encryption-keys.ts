// Simulates the keys for encryption at rest. An API server reads data with any key in its configuration, and writes with the first.
// Source: Kubernetes, "Encrypting Confidential Data at Rest".

import { keyDigestsOf } from "../certificates/encryption-keys";
import type { CertificatesObservation, KeyMaterial } from "../certificates/observation";
import type { KeyHistory } from "../control-plane/plan/history";
import { sha256Of } from "../nodes/files/record";
import { type DiskFile, diskOf, fileAt, putFile, textContent } from "../nodes/world/disk";
import { nodeNames, recordIncident, type World } from "./world";

export const encryptionDirectory = "/etc/kubernetes/enc";
export const encryptionFile = `${encryptionDirectory}/enc.yaml`;

export function encryptionText(keys: readonly string[]): string {
  const secretOf = (key: string) => Buffer.from(sha256Of(key), "hex").toString("base64");
  return `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - aescbc:
          keys:
${keys.map((key) => `            - { name: ${key}, secret: "${secretOf(key)}" }\n`).join("")}`;
}

export function keysIn({ text = "" }: Pick<DiskFile, "text">): readonly string[] {
  return text.match(/(?<=\{ name: )[\w-]+/g) ?? [];
}

/** The owner writes a node's configuration, and keeps a copy. */
export function setEncryptionKeys(world: World, node: string, keys: readonly string[]): World {
  const encryption = { storedKeys: world.encryption?.storedKeys ?? keys.slice(0, 1), ownerKeys: keys };
  return putFile({ ...world, encryption }, node, encryptionFile, {
    ...textContent(encryptionText(keys)),
    mode: "0600",
  });
}

/** The owner replaces a lost configuration with the newest one. Returns undefined if it is not lost. */
export function restoreOwnerKeys(world: World, node: string): World | undefined {
  if (world.encryption === undefined || keysIn(fileAt(world, node, encryptionFile)).length > 0) return undefined;
  return setEncryptionKeys(world, node, world.encryption.ownerKeys);
}

/** Writes every Secret again through the node's API server. */
export function rewriteSecrets(world: World, node: string): World {
  const storedKeys = keysIn(fileAt(world, node, encryptionFile)).slice(0, 1);
  const { encryption } = world;
  if (encryption === undefined || findUnreadable(world, node).length > 0) return world;
  return { ...world, encryption: { ...encryption, storedKeys } };
}

/** Returns the keys that stored data needs, and that the node's configuration lacks. */
export function findUnreadable(world: World, node: string): readonly string[] {
  const keys = keysIn(fileAt(world, node, encryptionFile));
  return world.encryption?.storedKeys.filter((key) => !keys.includes(key)) ?? [];
}

/** Starts an API server with the node's configuration. It soon stores data with the first key. */
export function loadEncryptionKeys(world: World, node: string): World {
  const { encryption } = world;
  const [first] = keysIn(fileAt(world, node, encryptionFile));
  if (encryption === undefined || first === undefined) return world;
  const next = { ...world, encryption: { ...encryption, storedKeys: [...new Set([...encryption.storedKeys, first])] } };
  const [lacking] = findUnreadable(world, node);
  if (lacking === undefined) return next;
  return recordIncident(next, node, `kube-apiserver on ${node} started without ${lacking}: Secrets are unreadable`);
}

/** Returns what the probe reports about the configuration and the stored data. */
export function observeEncryption(world: World, node: string): Pick<CertificatesObservation, "credentials"> {
  if (world.encryption === undefined) return {};
  const file = fileAt(world, node, encryptionFile);
  const credentials = {
    present: file.state === "present" ? [encryptionFile] : [],
    materials: keysIn(file).length > 0 ? [materialOf(file)] : [],
    kubeconfigs: [],
    storedKeys: world.encryption.storedKeys.map(withProvider),
  };
  return { credentials };
}

export function listBackupKeys(world: World): Pick<KeyHistory, "backupKeys"> {
  if (world.encryption === undefined) return {};
  const copies = nodeNames(world).flatMap((node) =>
    (diskOf(world, node).backup ?? []).map((file) => ({
      ...materialOf(file),
      backup: "first",
      takenAtSeconds: file.changedAtSeconds ?? 0,
      node,
      sha256: file.sha256 ?? "",
    })),
  );
  return { backupKeys: { copies } };
}

export function materialOf(file: DiskFile): KeyMaterial {
  return {
    path: file.path,
    contains: "encryption",
    ids: [`sha256:${file.sha256}`],
    keyNames: keysIn(file).map(withProvider),
    // A simulated key's secret follows from its name.
    keyDigests: keyDigestsOf(keysIn(file).map((name) => ({ provider: "aescbc", name, digest: sha256Of(name) }))),
  };
}

function withProvider(key: string): string {
  return `aescbc:${key}`;
}
