// Decides whether `capture --update` may take in an encryption configuration. Once declared, it counts as intact: `up` restarts API
// servers onto it, and copies it to other nodes.

import { keyNameOf } from "../../certificates/encryption-keys";
import { type KeyMaterial, materialAt } from "../../certificates/observation";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { isPodRunning } from "../../nodes/plan/pod-stability";
import type { ControlPlaneDeclaration } from "../declaration";
import type { KeyEntry } from "./declared-credentials";
import { type KeyFacts, storedKeyScans } from "./key-sources";
import { allKeyStates, isEncryption } from "./key-states";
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

/** Returns why the node's running API server does not prove a new version of its encryption configuration. */
// guard: capture-unproven-encryption
export function objectToEncryption(facts: KeyFacts, node: string, path: string): Objection | undefined {
  const { controlPlane, observations } = facts;
  const seen = valueIn(observedNode(observations, node)?.certificates);
  const live = seen && materialAt(seen, path, "encryption");
  const declared = allKeyStates(controlPlane, observations).find((file) => file.node === node && file.path === path);
  const isNew =
    declared === undefined ? live !== undefined : declared.state === "changed" && isEncryption(declared, controlPlane);
  if (!isNew || isPodRunning(observations, node, apiServer) !== true) return undefined;
  if (failsToDecrypt(node, facts))
    return {
      kind: "faulty",
      reason: `${apiServer} cannot decrypt the stored Secrets`,
      nextStep:
        "add the missing key to the file under its old name, restart the API server, and run this command again; or run `quorate preview` to see how to go back",
    };
  if (isNewerThan(apiServer, { node, path }, facts)) {
    const doubt = reloads(node, facts)
      ? doubtAboutReload(declared?.entry, live, facts)
      : `${apiServer} has not loaded it yet`;
    const nextStep =
      "save the output of `kubectl get secrets -A -o json`, and check that the file has every key in use; then restart the API server, and run this command again";
    if (doubt !== undefined) return { kind: "unloaded", reason: doubt, nextStep };
  }
  if (readsStoredData({ node, path }, facts)) return undefined;
  return { kind: "faulty", reason: `${apiServer} has not shown that it is ready and reads the stored Secrets with it` };
}

/** After a reload, the API server still serves the Secrets in its cache, so a successful read does not prove the new file. */
function doubtAboutReload(
  entry: KeyEntry | undefined,
  live: KeyMaterial | undefined,
  facts: KeyFacts,
): string | undefined {
  const { keyNames, keyDigests } = live ?? {};
  if (keyNames === undefined) return `${apiServer} has not started with it yet`;
  const replaced = (entry?.keyDigests ?? [])
    .filter((digest) => keyDigests?.includes(digest) !== true)
    .map(keyNameOf)
    .filter((name) => keyNames.includes(name));
  if (replaced.length > 0)
    return `${replaced.join(", ")} may have a new secret, and ${apiServer} has not started with it yet`;
  const stored = [...new Set(storedKeyScans(facts.observations).flat())];
  const isUnrelated = stored.length > 0 && !stored.some((name) => keyNames.includes(name));
  return isUnrelated ? `it has none of the keys that etcd's data names: ${stored.join(", ")}` : undefined;
}
