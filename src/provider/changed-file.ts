// Describes what a step did to a declared file, so that `quorate undo` can revert it. The description contains none of the file's text.

import type { ConvergeEvent } from "../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { isTakeBack } from "../control-plane/step";
import type { ChangedFile } from "../core/changed-file";
import { knownFields } from "../core/known-fields";
import { observedFile } from "../nodes/files/readers";
import { observedNode } from "../nodes/observation";
import { checksumOf } from "../nodes/steps/write-file";
import { mayHoldSecret } from "./file-digests";
import type { PlanSecrets } from "./plan-secrets";

export function changedFileOf(
  event: Extract<ConvergeEvent, { kind: "step-ended" }>,
  { nodes }: ControlPlaneDeclaration,
  secrets: PlanSecrets,
): ChangedFile | undefined {
  const { step, outcome, observations = [] } = event;
  if (step.kind !== "writeFile" && step.kind !== "archiveFile" && step.kind !== "setFileAttributes") return undefined;
  const { node, path } = step;
  const seen = observedNode(observations, node);
  if (outcome.kind !== "done" || seen === undefined) return undefined;
  const old = observedFile(seen, path);
  const isTakenBack = isTakeBack(step);
  // Only declared files are observed. A take-back may bring back a stray file, which is not listed while it is gone.
  if (old === undefined && !isTakenBack) return undefined;
  const { sha256, text, owner, mode } = old ?? {};
  const isSecret = secrets.isHidden(step) || mayHoldSecret(step, { nodes, observations, secrets });
  const identify = (sha256: string | undefined, text: string | undefined, writtenAtSeconds?: number) =>
    isSecret
      ? knownFields({ bytes: text === undefined ? undefined : Buffer.byteLength(text), writtenAtSeconds })
      : knownFields({ sha256 });
  const before = old?.state === "present" ? { ...identify(sha256, text), ...knownFields({ owner, mode }) } : undefined;
  const archived = outcome.replaced?.archived;
  const changed = { node, path, ...knownFields({ before, archived }), ...(isTakenBack && { isTakenBack }) };
  if (step.kind === "archiveFile") return changed;
  const attributes = knownFields({ owner: step.owner ?? before?.owner, mode: step.mode ?? before?.mode });
  if (step.kind === "setFileAttributes") return { ...changed, after: { ...before, ...attributes } };
  const { source } = step;
  const written = identify(
    checksumOf(source),
    source.kind === "text" ? source.text : undefined,
    outcome.replaced?.writtenAtSeconds,
  );
  return { ...changed, after: { ...written, ...attributes } };
}
