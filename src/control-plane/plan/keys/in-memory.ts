// Keeps a restore from stopping an API server whose memory may hold the only copy of an encryption key.

import { restartCommand } from "../../../causes/requests/commands";
import { lacksEncryption } from "../../../nodes/encryption";
import { containersOf, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { aboutNode, type Blocker, type Plan } from "../../control-plane-plan";
import type { PassFacts } from "../facts";
import { isDeclaredVersionProven, isNewerThan, mayHaveLoadedOther } from "./loaded";
import { mayRollBackEncryption } from "./replaced-secrets";
import type { KeyFacts } from "./sources";
import { allKeyStates, isEncryption, type KeyState } from "./states";

const apiServer = "kube-apiserver";

/** Returns a blocker for each of these files whose API server must not be stopped. */
export function keyInMemoryBlockers(files: readonly KeyState[], facts: KeyFacts): readonly Blocker[] {
  return files
    .filter((file) => isEncryption(file, facts.controlPlane) && mayDifferFromLoaded(file, facts))
    .filter((file) => mayHaveLoadedOther(file, facts) && !isDeclaredVersionProven(file, facts))
    .filter(({ node }) => !isKnownToBeStopped(node, facts) && !runsWithoutEncryption(node, facts))
    .map((file) => blockerFor(file, facts));
}

/** Asks for the API checks if they decide whether an encryption key may be given up. */
export function requestApiChecks(plan: Plan, facts: PassFacts): Plan {
  const stopsKeyHolder = plan.steps.some(({ kind }) => kind === "etcdStopWriters") && mayHaveKeyInMemory(facts);
  const isNeeded = stopsKeyHolder || mayRollBackEncryption(facts);
  return isNeeded ? { ...plan, needsApiChecks: true } : plan;
}

/** Checks whether a restore depends on what the other API servers can read, which only the API checks show. */
export function mayHaveKeyInMemory(facts: Pick<KeyFacts, "controlPlane" | "observations">): boolean {
  return allKeyStates(facts.controlPlane, facts.observations).some(
    (file) => isEncryption(file, facts.controlPlane) && mayDifferFromLoaded(file, facts),
  );
}

function mayDifferFromLoaded(file: KeyState, facts: Pick<KeyFacts, "controlPlane" | "observations">): boolean {
  return file.state === "changed" ? isNewerThan(apiServer, file, facts) : file.state !== "intact";
}

/** A reinstalled node may list no containers. The member's probe then looks for the manifest and the process. */
function isKnownToBeStopped(name: string, { observations }: KeyFacts): boolean {
  const node = observedNode(observations, name);
  if (node === undefined || containersOf(node, apiServer) !== undefined) return false;
  return valueIn(node.etcd)?.writers.every(({ isRunning }) => !isRunning) === true;
}

/** Detects an API server without any key, for example after a mistaken `kubeadm init`. */
function runsWithoutEncryption(name: string, { observations }: KeyFacts): boolean {
  const node = observedNode(observations, name);
  const manifest = node && manifestOf(node, apiServer);
  if (node === undefined || manifest?.content.kind !== "pod") return false;
  const createdAtSeconds = containersOf(node, apiServer)?.[0]?.createdAtSeconds ?? 0;
  return lacksEncryption(manifest.content.pod) && createdAtSeconds >= Math.floor(manifest.modifiedAtSeconds);
}

function blockerFor(file: KeyState, { controlPlane }: KeyFacts): Blocker {
  const { node, path } = file;
  const subject = `not stopping the API server for the restore: ${path}`;
  if (file.state === "unknown")
    return {
      reason: "observation-unknown",
      where: node,
      section: "files",
      ...aboutNode(node, `${subject} could not be checked`),
      nextStep: "run the same command again",
    };
  const fault = file.state === "lost" ? file.fault : "was changed after the API server had started";
  const isPod = controlPlane.nodes[node]?.staticPods[apiServer] !== undefined;
  const restart = isPod ? `run \`${restartCommand(apiServer)}\`` : "restart the API server";
  // With this resource version, the API server answers from its cache, even without etcd.
  const save = "kubectl get --raw '/api/v1/secrets?resourceVersion=0'";
  return {
    reason: "key-only-in-memory",
    where: node,
    ...aboutNode(node, `${subject} ${fault}, so that process may have the only copy of an encryption key`),
    nextStep: `save the output of \`${save}\` from that API server; then put the file that it has loaded back on ${node}, or, to give up the keys in its memory, ${restart} there; then run the same command again`,
  };
}
