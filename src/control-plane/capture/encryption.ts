// Decides whether a capture may take in an encryption configuration. Once declared, it counts as intact: `up` restarts API
// servers onto it, and copies it to other nodes.

import { keyNameOf, plainText } from "../../certificates/encryption-keys";
import { type KeyMaterial, materialAt } from "../../certificates/observation";
import { advice, quorate } from "../../core/advice";
import { knownFields } from "../../core/known-fields";
import { decryptionError } from "../../nodes/api/failures";
import type { DeclaredFiles, FileDeclaration } from "../../nodes/files/declaration";
import { readerStart } from "../../nodes/files/readers";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { isPodRunning } from "../../nodes/plan/pod-stability";
import type { ControlPlaneDeclaration } from "../declaration";
import type { KeyEntry } from "../plan/certificates/declared-credentials";
import { failsToDecrypt, isNewerThan, readsStoredData, reloads } from "../plan/keys/loaded";
import { storedKeyScans } from "../plan/keys/sources";
import { allKeyStates, isEncryption, keyStatesOf, unverifiedFingerprint } from "../plan/keys/states";
import type { Objection } from "./node-files";

interface Facts {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
}

const apiServer = "kube-apiserver";

/** Checks whether a node has an encryption configuration that is not declared yet. Only the API checks show whether it works. */
export function hasNewEncryption(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): boolean {
  const states = allKeyStates(controlPlane, observations);
  if (states.some((file) => file.state === "changed" && isEncryption(file, controlPlane))) return true;
  return observations.some(({ node }) =>
    valueIn(observedNode(observations, node)?.certificates)?.credentials?.materials.some(
      ({ path, contains }) => contains === "encryption" && controlPlane.nodes[node]?.files?.[path] === undefined,
    ),
  );
}

/** Returns the files of a node's first capture, and why an encryption configuration among them is not proven. */
export function withProvenEncryption(facts: Facts, node: string, found: DeclaredFiles) {
  const files = { ...found };
  const doubts: (Objection & { readonly path: string })[] = [];
  for (const [path, file] of Object.entries(found)) {
    const objection = objectToEncryption(facts, node, path);
    // guard: declare-unproven-encryption
    if (objection !== undefined) {
      files[path] = asUnverified(file);
      doubts.push({ path, ...objection });
    }
  }
  return { files, doubts };
}

/** With this entry, `up` treats the live file as changed: it does not copy it, or restart an API server that has not loaded it. */
export function asUnverified({ services, pods }: FileDeclaration): KeyEntry {
  return {
    kind: "key",
    contains: "encryption",
    fingerprint: unverifiedFingerprint,
    ...knownFields({ services, pods }),
  };
}

/** Returns why the node's API server does not prove a new version of its encryption configuration. */
// guard: capture-unproven-encryption
export function objectToEncryption(facts: Facts, node: string, path: string): Objection | undefined {
  const { controlPlane, observations } = facts;
  const observed = observedNode(observations, node);
  const seen = valueIn(observed?.certificates);
  const live = seen && materialAt(seen, path, "encryption");
  const declared = keyStatesOf(controlPlane, node, observations).find((file) => file.path === path);
  const isNew =
    declared === undefined
      ? live !== undefined
      : declared.state === "changed" && (live !== undefined || isEncryption(declared, controlPlane));
  if (!isNew) return undefined;
  // guard: capture-encryption-of-stopped-server
  if (observed === undefined || readerStart(observed, apiServer) === undefined)
    return { kind: "faulty", reason: `${apiServer} is not running with it` };
  if (failsToDecrypt(node, facts))
    return {
      kind: "faulty",
      reason: `${apiServer} cannot decrypt the stored Secrets`,
      nextStep: advice`add the missing key to the file under its old name, restart the API server, and run this command again; or run ${quorate("preview")} to see how to go back`,
    };
  // Automatic reload is no exception, even for a file that only adds a key. The reload may be due or have failed, the API server may
  // have written data with a version in between, and it serves Secrets from its cache.
  // guard: capture-reloaded-encryption
  if (isNewerThan(apiServer, { node, path }, facts)) {
    const state = reloads(node, facts) ? "has not started with it yet" : "has not loaded it yet";
    return {
      kind: "unloaded",
      reason: [`${apiServer} ${state}`, ...restartRisks(declared?.entry, live, facts)].join(", and "),
      nextStep:
        "save the output of `kubectl get secrets -A -o json`, and check that the file has every key in use; then restart the API server, and run this command again",
    };
  }
  // guard: capture-encryption-of-service
  if (isPodRunning(observations, node, apiServer) !== true)
    return {
      kind: "faulty",
      reason: `${apiServer} runs as a service, so the API checks cannot show that it reads the stored data`,
      nextStep: `check that this API server passes /readyz and lists every encrypted resource; then set the file's \`fingerprint\` to ${live?.ids[0] ?? "sha256: and its checksum"} in the declaration`,
    };
  const error = decryptionError(observed);
  // guard: capture-undecryptable-resource
  if (error !== undefined)
    return {
      kind: "faulty",
      reason: `${apiServer} cannot decrypt the stored ${/cacher \((.*?)\)/.exec(error)?.[1] ?? "data"}`,
      nextStep:
        "put that resource's earlier providers and keys back in the file, restart the API server, and run this command again",
    };
  if (!readsStoredData({ node, path }, facts))
    return {
      kind: "faulty",
      reason: `${apiServer} has not shown that it is ready and reads the stored Secrets with it`,
    };
  const [writeKey] = live?.keyNames ?? [];
  const lacking = writeKey === undefined ? "" : nodesWithoutKey(writeKey, path, facts).join(", ");
  // guard: capture-key-that-peers-lack
  if (lacking !== "")
    return {
      kind: "faulty",
      reason: `${apiServer} writes with ${writeKey}, which the file on ${lacking} lacks`,
      nextStep: `add that key on ${lacking}, restart the API server there, and run this command again`,
    };
  const dropped = droppedKeys(declared?.entry, live, facts).join(", ");
  // guard: capture-dropped-key-of-other-resource
  if (dropped !== "")
    return {
      kind: "faulty",
      reason: `resources other than Secrets may still need ${dropped}, which the file has dropped or changed for them`,
      nextStep: `put ${dropped} back, restart the API server, and run this command again; or, if the API server lists every resource that is or was encrypted, add ${dropped} to \`retiredKeys\` in the file's entry first`,
    };
  return undefined;
}

function nodesWithoutKey(name: string, path: string, { observations }: Facts): readonly string[] {
  return observations
    .map(({ node }) => node)
    .filter((node) => {
      const seen = valueIn(observedNode(observations, node)?.certificates);
      return seen !== undefined && materialAt(seen, path, "encryption")?.keyNames?.includes(name) === false;
    });
}

/** Returns the keys that stored values other than Secrets may need, and that the live file does not have for them. */
function droppedKeys(entry: KeyEntry | undefined, live: KeyMaterial | undefined, facts: Facts): readonly string[] {
  const resources = Object.keys({ ...entry?.otherResources, ...live?.otherResources });
  if (resources.length === 0) return [];
  const scans = storedKeyScans(facts.observations);
  const keepsSecret = (name: string) =>
    name === plainText ||
    name.startsWith("kms:") ||
    entry?.keyDigests?.every((digest) => keyNameOf(digest) !== name || live?.keyDigests?.includes(digest)) === true;
  const hasEarlierVersion = entry !== undefined && entry.fingerprint !== unverifiedFingerprint;
  const changed = (hasEarlierVersion ? resources : [])
    .flatMap((resource) =>
      keysFor(resource, entry?.otherResources).filter(
        (name) => !keysFor(resource, live?.otherResources).includes(name) || !keepsSecret(name),
      ),
    )
    // The search of the database does not find unencrypted values.
    .filter((name) => name === plainText || scans.length === 0 || scans.flat().includes(name));
  // A version that was never captured may have written with these.
  const absent = scans.flat().filter((name) => live?.keyNames?.includes(name) !== true);
  return [...new Set([...changed, ...absent])].filter((name) => entry?.retiredKeys?.includes(name) !== true);
}

/** The most specific entry applies. Source: kubernetes apiserver/pkg/server/options/encryptionconfig, transformerFromOverrides. */
function keysFor(resource: string, keys: KeyMaterial["otherResources"] = {}): readonly string[] {
  const group = resource.split(".").slice(1).join(".");
  return keys[resource] ?? keys[`*.${group}`] ?? keys["*.*"] ?? [plainText];
}

/** Names the keys that the operator should check first, because a restart drops them from the API server's memory. */
function restartRisks(entry: KeyEntry | undefined, live: KeyMaterial | undefined, facts: Facts): readonly string[] {
  const { keyNames, keyDigests } = live ?? {};
  if (keyNames === undefined) return [];
  const replaced = (entry?.keyDigests ?? [])
    .filter((digest) => keyDigests?.includes(digest) !== true)
    .map(keyNameOf)
    .filter((name) => keyNames.includes(name));
  const lacking = [...new Set(storedKeyScans(facts.observations).flat())].filter(
    (name) => !keyNames.includes(name) && entry?.retiredKeys?.includes(name) !== true,
  );
  return [
    ...(replaced.length > 0 ? [`${replaced.join(", ")} may have a new secret`] : []),
    ...(lacking.length > 0 ? [`the file lacks ${lacking.join(", ")}, which etcd's data may still need`] : []),
  ];
}
