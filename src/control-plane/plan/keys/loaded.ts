// Judges which keys a running API server has in memory. After its encryption configuration is lost, that may be their only copy.

import { materialAt } from "../../../certificates/observation";
import { apiResultsOf, decryptionError, secretsError } from "../../../nodes/api/failures";
import { encryptionFlag } from "../../../nodes/encryption";
import { observedFile, readerStart, readersOlderThan } from "../../../nodes/files/readers";
import {
  containersOf,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { mayPodRun } from "../../../nodes/plan/pod-stability";
import { commandLineOf, containersIn } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { KeyHistory } from "../history";
import { allKeyStates, type KeyState, matches } from "./states";

interface Facts {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
}

const apiServer = "kube-apiserver";

/** An API server that cannot read its encryption configuration exits within this time. */
const exitsWithinSeconds = 10;

/** Checks whether a running API server may have read its encryption configuration after that time. */
function mayHaveLoadedSince(name: string, seconds: number, facts: Facts): boolean {
  const node = observedNode(facts.observations, name);
  const startedAtSeconds = node && readerStart(node, apiServer);
  if (startedAtSeconds === undefined && !mayPodRun(facts.observations, name, apiServer)) return false;
  if (node === undefined || startedAtSeconds === undefined) return true;
  const ageSeconds = Math.abs((valueIn(node.host)?.timeSeconds ?? Infinity) - startedAtSeconds);
  if (ageSeconds < exitsWithinSeconds && containersOf(node, apiServer)?.[0]?.ready !== true) return false;
  return reloads(name, facts) || startedAtSeconds > seconds;
}

/** Checks whether the node's API server may have loaded another version than the declared one, which the newest backup has. */
export function mayHaveLoadedOther(file: KeyState, facts: Facts & { readonly history: KeyHistory }): boolean {
  const newest = facts.history.backupKeys?.copies.find(({ node, path }) => node === file.node && path === file.path);
  const isBackedUp = newest !== undefined && matches(file.entry, newest);
  return mayHaveLoadedSince(file.node, (isBackedUp && newest.takenAtSeconds) || 0, facts);
}

/** Checks whether an API server reads the stored data with the declared version of this file. */
export function isDeclaredVersionProven({ path, entry }: KeyState, facts: Facts): boolean {
  return allKeyStates(facts.controlPlane, facts.observations)
    .filter((peer) => peer.path === path && peer.entry.fingerprint === entry.fingerprint)
    .some((peer) => peer.state === "intact" && readsStoredData(peer, facts));
}

/**
 * Checks whether the node's API server has started with this encryption configuration, and works. Its cache has then read every Secret.
 * A reload keeps the cache, so it proves nothing.
 */
export function readsStoredData(file: Pick<KeyState, "node" | "path">, facts: Facts): boolean {
  const node = observedNode(facts.observations, file.node);
  const { state, ready } = (node && containersOf(node, apiServer)?.[0]) ?? {};
  if (node === undefined || state !== "running" || ready === false || node.api?.kind === "unknown") return false;
  if (!isReady(node)) return false;
  // guard: trust-read-after-reload
  if (isNewerThan(apiServer, file, facts)) return false;
  const response = apiResultsOf(node)?.responses.find(({ check }) => check === "secrets");
  return (
    (response === undefined || response.status === 200) && (secretsError(node) ?? decryptionError(node)) === undefined
  );
}

/** Checks whether the node's API server reports that it cannot decrypt a stored Secret. */
export function failsToDecrypt(name: string, { observations }: Facts): boolean {
  const node = observedNode(observations, name);
  if (node === undefined) return false;
  const response = apiResultsOf(node)?.responses.find(({ check }) => check === "secrets");
  return secretsError(node) !== undefined || /transform|decrypt|decode|decodable/.test(response?.message ?? "");
}

/**
 * Checks whether the API server has started with this file, and is kept from becoming ready by Secrets that it cannot decrypt.
 * Its readiness waits for a first list of all Secrets.
 */
export function hasNeverReadStoredData(file: KeyState, facts: Facts): boolean {
  const node = observedNode(facts.observations, file.node);
  if (node === undefined || isNewerThan(apiServer, file, facts)) return false;
  return !isReady(node) && failsToDecrypt(file.node, facts);
}

/** Prefers the API server's own answer. A kubelet that has just started reports every running container as ready. */
function isReady(node: ObservedNode): boolean {
  const readyz = apiResultsOf(node)?.responses.find(({ check }) => check === "readyz");
  return readyz?.status === undefined ? containersOf(node, apiServer)?.[0]?.ready !== false : readyz.status === 200;
}

/** Checks whether the file was changed after the pod had started. For an encryption configuration, the way to it counts too. */
export function isNewerThan(
  pod: string,
  { node: name, path }: Pick<KeyState, "node" | "path">,
  { observations }: Facts,
): boolean {
  const node = observedNode(observations, name);
  const file = node && observedFile(node, path);
  if (node === undefined || file === undefined) return false;
  const seen = valueIn(node.certificates);
  const swappedAtSeconds = seen && materialAt(seen, path, "encryption")?.swappedAtSeconds;
  // guard: trust-swapped-encryption
  if (
    swappedAtSeconds !== undefined &&
    readersOlderThan(node, [pod], { ...file, changedAtSeconds: swappedAtSeconds }).length > 0
  )
    return true;
  return readersOlderThan(node, [pod], file).length > 0;
}

/** Checks whether the API server reloads the file by itself, as declared or as it runs. */
export function reloads(name: string, { controlPlane, observations }: Facts): boolean {
  const node = observedNode(observations, name);
  const live = node && manifestOf(node, apiServer)?.content;
  const pods = [controlPlane.nodes[name]?.staticPods[apiServer] ?? {}, live?.kind === "pod" ? live.pod : {}];
  const args = pods.flatMap(containersIn).flatMap(commandLineOf);
  return args.some((arg) => arg.replace(/=true$/, "") === `${encryptionFlag}-automatic-reload`);
}
