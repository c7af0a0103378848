// Decides whether `capture --update` may take in an encryption configuration. Once declared, it counts as intact: `up` restarts API
// servers onto it, and copies it to other nodes.

import { keyNameOf } from "../../certificates/encryption-keys";
import { type KeyMaterial, materialAt } from "../../certificates/observation";
import { readerStart } from "../../nodes/files/readers";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { isPodRunning } from "../../nodes/plan/pod-stability";
import type { ControlPlaneDeclaration } from "../declaration";
import type { KeyEntry } from "./declared-credentials";
import { type KeyFacts, storedKeyScans } from "./key-sources";
import { allKeyStates, isEncryption, keyStatesOf } from "./key-states";
import { failsToDecrypt, isNewerThan, readsStoredData, reloads } from "./loaded-keys";
import type { Objection } from "./update-node-files";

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

/** Returns why the node's API server does not prove a new version of its encryption configuration. */
// guard: capture-unproven-encryption
export function objectToEncryption(facts: KeyFacts, node: string, path: string): Objection | undefined {
  const { controlPlane, observations } = facts;
  const observed = observedNode(observations, node);
  const seen = valueIn(observed?.certificates);
  const live = seen && materialAt(seen, path, "encryption");
  const declared = keyStatesOf(controlPlane, node, observations).find((file) => file.path === path);
  const isNew =
    declared === undefined ? live !== undefined : declared.state === "changed" && isEncryption(declared, controlPlane);
  if (!isNew) return undefined;
  // guard: capture-encryption-of-stopped-server
  if (observed === undefined || readerStart(observed, apiServer) === undefined)
    return { kind: "faulty", reason: `${apiServer} is not running with it` };
  if (failsToDecrypt(node, facts))
    return {
      kind: "faulty",
      reason: `${apiServer} cannot decrypt the stored Secrets`,
      nextStep:
        "add the missing key to the file under its old name, restart the API server, and run this command again; or run `quorate preview` to see how to go back",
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
  // An API server that runs as a service has no container whose readiness could be checked.
  if (isPodRunning(observations, node, apiServer) !== true || readsStoredData({ node, path }, facts)) return undefined;
  return { kind: "faulty", reason: `${apiServer} has not shown that it is ready and reads the stored Secrets with it` };
}

/** Names the keys that the operator should check first, because a restart drops them from the API server's memory. */
function restartRisks(entry: KeyEntry | undefined, live: KeyMaterial | undefined, facts: KeyFacts): readonly string[] {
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
