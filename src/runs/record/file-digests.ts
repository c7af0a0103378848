// Finds the digests of files that may hold a credential. Such a digest would confirm a guessed password, so it is a secret too.

import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { Step } from "../../control-plane/step";
import { hasPassword } from "../../core/password";
import { mayHoldCredential } from "../../nodes/files/credentials";
import type { FileDeclaration } from "../../nodes/files/declaration";
import { observedFile } from "../../nodes/files/readers";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import type { PlanSecrets } from "./plan-secrets";

export interface DigestFacts extends Pick<ControlPlaneDeclaration, "nodes"> {
  readonly observations: readonly NodeObservation[];
  readonly secrets: Pick<PlanSecrets, "isSecretFile">;
}

interface Place {
  readonly node: string;
  readonly path: string;
}

/** Checks the declared and the live file. A text that was not read may hold anything. */
export function mayHoldSecret(place: Place, facts: DigestFacts): boolean {
  const file = facts.nodes[place.node]?.files?.[place.path];
  if (isPem(file)) return facts.secrets.isSecretFile(place);
  const node = observedNode(facts.observations, place.node);
  const { sha256, text } = (node && observedFile(node, place.path)) ?? {};
  const isLiveSecret = text === undefined ? sha256 !== undefined : mayHoldCredential(place.path, text);
  return isLiveSecret || file?.kind === "key" || isDeclaredSecret(place, facts);
}

/** Checks whether a step's commands have such a digest. The digest in a step's record covers all of the node's configuration files. */
export function hasSecretDigest(step: Step, facts: DigestFacts): boolean {
  if (step.kind !== "writeFile" && step.kind !== "archiveFile") return false;
  const { node, record } = step;
  if (mayHoldSecret(step, facts)) return true;
  if (record === undefined) return false;
  const { files = {}, staticPods = {} } = facts.nodes[node] ?? {};
  const pods = Object.keys(record.manifests ?? {}).map((pod) => staticPods[pod] ?? {});
  return (
    pods.some(hasPassword) ||
    Object.entries(files).some(([path, { kind }]) => kind !== "key" && isDeclaredSecret({ node, path }, facts))
  );
}

/** Hides every file's digest in a recorded command, which is only read and never run. */
export function withoutFileDigests(command: string, step: Step): string {
  if (step.kind !== "writeFile" && step.kind !== "archiveFile") return command;
  const copied = step.kind === "writeFile" && step.source.kind !== "text" ? step.source.sha256 : undefined;
  let masked = command.replace(/(?<="digest":")\w+/g, "[secret]");
  for (const digest of [step.expected.sha256, copied]) if (digest) masked = masked.replaceAll(digest, "[secret]");
  return masked;
}

function isDeclaredSecret(place: Place, { nodes, secrets }: DigestFacts): boolean {
  const file = nodes[place.node]?.files?.[place.path];
  const content = file?.kind === "configuration" ? file.content : undefined;
  return secrets.isSecretFile(place) || (content !== undefined && mayHoldCredential(place.path, content));
}

/** A certificate is public, and a generated private key cannot be guessed. */
function isPem(file: FileDeclaration | undefined): boolean {
  return file?.kind === "issued" || (file?.kind === "key" && (file.contains ?? "encryption") !== "encryption");
}
