// Compares a node's key material with the declared fingerprints.

import { idsOf } from "../../../certificates/key-material";
import { type KeyMaterial, materialAt, sharesFingerprint } from "../../../certificates/observation";
import type { Consents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import { encryptionFlag } from "../../../nodes/encryption";
import { observedFile } from "../../../nodes/files/readers";
import { sha256Of } from "../../../nodes/files/record";
import { consentByTime } from "../../../nodes/live-change";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import type { ControlPlaneDeclaration } from "../../declaration";
import { filesOfKind, flaggedPath, type KeyEntry } from "../certificates/declared-credentials";

/** The fingerprint of an encryption configuration that no API server had proven when it was first captured. No copy matches it. */
export const unverifiedFingerprint = "unverified";

/** One valid version of a key file. */
export interface KeyVersion
  extends Pick<KeyMaterial, "ids" | "keyNames" | "keyDigests" | "otherResources" | "publicKey"> {
  readonly sha256: string;
  /** Set if the ID must not be shown, because it would confirm a guessed password. */
  readonly consent?: string;
}

/** Identifies this version in the risk of overwriting it. */
function consentOf({ consent, ids }: KeyVersion): string {
  return consent ?? ids[0] ?? "";
}

type Condition =
  | { readonly state: "unknown" }
  | { readonly state: "lost"; readonly fault: string }
  | { readonly state: "intact" | "changed"; readonly live: KeyVersion };

export type KeyState = { readonly node: string; readonly path: string; readonly entry: KeyEntry } & Condition;

export function keyStatesOf(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  observations: readonly NodeObservation[],
): readonly KeyState[] {
  const observed = observedNode(observations, node);
  const seen = valueIn(observed?.certificates);
  const conditionOf = (path: string, entry: KeyEntry): Condition => {
    const { state, sha256, changedAtSeconds } =
      valueIn(observed?.files)?.files.find((file) => file.path === path) ?? {};
    if (state === "missing") return { state: "lost", fault: "is missing" };
    if (state === "not-a-file") return { state: "lost", fault: "is not a file" };
    if (state !== "present" || sha256 === undefined) return { state: "unknown" };
    const { contains } = entry;
    const bytes = { ids: [`sha256:${sha256}`] };
    const material =
      contains === undefined
        ? { ...bytes, consent: consentByTime(changedAtSeconds) }
        : seen && materialAt(seen, path, contains);
    if (entry.fingerprint === bytes.ids[0]) return { state: "intact", live: { ...material, ...bytes, sha256 } };
    if (sha256 === sha256Of("")) return { state: "lost", fault: "is empty" };
    // guard: accept-renamed-ca
    if (material !== undefined && "isRenamed" in material && matches(entry, material))
      return { state: "lost", fault: "has the CA's key, but not the name that its certificates have as their issuer" };
    if (material !== undefined)
      return { state: matches(entry, material) ? "intact" : "changed", live: { ...material, sha256 } };
    const isChecked = seen?.credentials?.present.includes(path) && (seen.canSign || contains !== "private-key");
    return isChecked ? { state: "lost", fault: "is damaged" } : { state: "unknown" };
  };
  const states = filesOfKind(controlPlane, node, "key").map(
    ([path, entry]): KeyState => ({ node, path, entry, ...conditionOf(path, entry) }),
  );
  // A public key is no secret. If the key that it belongs to still signs, and no other file verifies that key, the change is damage.
  return states.map((file) => {
    if (!("live" in file) || file.entry.contains !== "public-key") return file;
    const signer = partnersOf(file, states).find(
      ({ state, entry }) => state === "intact" && entry.contains === "private-key",
    );
    if (signer === undefined || matches(signer.entry, file.live) || isVerified(signer, observations)) return file;
    // guard: overwrite-staged-public-key
    if (file.live.ids.length > 1 || hasPrivateKey(file.live, observations)) return { ...file, state: "changed" };
    return { ...file, state: "lost", fault: `does not match ${signer.path}` };
  });
}

export function allKeyStates(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly KeyState[] {
  return Object.keys(controlPlane.nodes).flatMap((node) => keyStatesOf(controlPlane, node, observations));
}

/** Checks whether the file is the API server's encryption configuration. */
export function isEncryption({ node, path, entry }: KeyState, controlPlane: ControlPlaneDeclaration): boolean {
  const apiServer = controlPlane.nodes[node]?.staticPods["kube-apiserver"];
  return entry.contains === "encryption" || flaggedPath(apiServer, encryptionFlag) === path;
}

/** Checks whether any node has the private key, as during a rotation. The key of a certificate does not count. */
function hasPrivateKey({ ids }: KeyVersion, observations: readonly NodeObservation[]): boolean {
  const holders = observations
    .flatMap(({ node }) => valueIn(observedNode(observations, node)?.certificates)?.credentials?.materials ?? [])
    .filter((material) => sharesFingerprint(material.ids, ids))
    .map(({ contains }) => contains);
  return holders.includes("private-key") && !holders.includes("certificate");
}

/** During a rotation, a file has both the old and the new key. */
export function matches(entry: KeyEntry, { ids }: Pick<KeyVersion, "ids">): boolean {
  return sharesFingerprint(idsOf(entry), ids);
}

/** Returns the files that were captured with the same key: a CA's certificate and key, or sa.pub and sa.key. */
export function partnersOf({ path, entry }: KeyState, states: readonly KeyState[]): readonly KeyState[] {
  return states.filter((other) => other.path !== path && sharesFingerprint(idsOf(entry), idsOf(other.entry)));
}

/** Checks whether a public key file on the node still has the declared key. */
export function isVerified({ node, entry }: KeyState, observations: readonly NodeObservation[]): boolean {
  const materials = valueIn(observedNode(observations, node)?.certificates)?.credentials?.materials ?? [];
  return materials.some((material) => material.contains === "public-key" && matches(entry, material));
}

export interface ConsentFacts {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  readonly consents: Consents;
}

/** Returns the risk of replacing a valid file by the declared version. */
export function overwriteRisk(
  { node, path, live, entry }: KeyState & { readonly live: KeyVersion },
  facts: ConsentFacts,
): Risk {
  const observed = observedNode(facts.observations, node);
  const changedAt = observed && observedFile(observed, path)?.changedAtSeconds;
  const cost = entry.contains === "encryption" ? ", which cannot read what a new secret has encrypted" : "";
  const summary = `replace ${path} by the declared version${cost}`;
  return { kind: "overwrite-key", where: node, facts: { path, from: consentOf(live), changedAt }, summary };
}

export function mayOverwrite(file: KeyState, facts: ConsentFacts): boolean {
  return file.state === "changed" && facts.consents.accepts(overwriteRisk(file, facts));
}
