// Judges whether stored data may need a secret that a rollback of the encryption configuration would remove. etcd stores only a key's
// name with each value, so the evidence is what the API servers can read.

import { keyNameOf } from "../../../certificates/encryption-keys";
import type { NodeObservation } from "../../../nodes/observation";
import { isPodRunning } from "../../../nodes/plan/pod-stability";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { KeyHistory } from "../history";
import { hasNeverReadStoredData, isDeclaredVersionProven, isNewerThan, mayHaveLoadedOther } from "./loaded";
import { allKeyStates, type ConsentFacts, isEncryption, type KeyState, type KeyVersion, mayOverwrite } from "./states";

interface Facts {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  readonly history: KeyHistory;
}

export interface SecretsInUse {
  readonly node: string;
  /** PROVIDER:NAME, or a description if the file's keys are unknown. */
  readonly names: readonly string[];
}

/**
 * Returns the keys with which some node may have written data, and whose secrets are not among the `kept` digests.
 * `scans` has the key names in each etcd database that was searched.
 */
export function findSecretsInUse(
  file: KeyState,
  kept: readonly string[],
  scans: readonly (readonly string[])[],
  facts: Facts,
): SecretsInUse | undefined {
  if (isDeclaredVersionProven(file, facts)) return undefined;
  const mayBeStored = (name: string) => scans.length === 0 || scans.flat().includes(name);
  const atRisk = (live: KeyVersion): readonly string[] =>
    live.keyNames?.filter((name) => mayBeStored(name) && !isKept(name, live, kept)) ?? ["a key in its file"];
  return allKeyStates(facts.controlPlane, facts.observations)
    .filter(({ path }) => path === file.path)
    .filter((other) => !hasNeverReadStoredData(other, facts) && !runsWithDeclaredVersion(other, facts))
    .map((other) => ({ node: other.node, names: other.state === "changed" ? atRisk(other.live) : [] }))
    .find(({ names }) => names.length > 0);
}

/** A key without a digest, such as a KMS key, cannot be compared. */
function isKept(name: string, { keyDigests = [] }: KeyVersion, kept: readonly string[]): boolean {
  const digests = keyDigests.filter((digest) => keyNameOf(digest) === name);
  return digests.length > 0 && digests.every((digest) => kept.includes(digest));
}

function runsWithDeclaredVersion(file: KeyState, facts: Facts): boolean {
  const pod = "kube-apiserver";
  const isOlder = isPodRunning(facts.observations, file.node, pod) === true && isNewerThan(pod, file, facts);
  return isOlder && !mayHaveLoadedOther(file, facts);
}

/** Checks whether the owner has allowed the rollback of an encryption configuration. The plan then needs the API checks. */
export function mayRollBackEncryption(facts: ConsentFacts): boolean {
  return allKeyStates(facts.controlPlane, facts.observations).some(
    (file) => isEncryption(file, facts.controlPlane) && mayOverwrite(file, facts),
  );
}
