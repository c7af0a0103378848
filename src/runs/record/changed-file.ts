// Describes what a step did to a declared file, so that `quorate undo` can revert it. The description contains none of the file's text.

import type { ConvergeEvent } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { isTakeBack, type Step } from "../../control-plane/step";
import type { ChangedFile } from "../../core/changed-file";
import { knownFields } from "../../core/known-fields";
import { diffFile } from "../../nodes/files/formats";
import { observedFile } from "../../nodes/files/readers";
import { observedNode, valueIn } from "../../nodes/observation";
import { checksumOf } from "../../nodes/steps/write-file";
import { type DigestFacts, mayHoldSecret } from "./file-digests";
import type { PlanSecrets } from "./plan-secrets";

/** Returns the fields of the run's record. */
export function changedFilesIn(...[event, ...rest]: Parameters<typeof changedFileOf>) {
  const { step } = event;
  const others = step.kind === "setFileAttributes" ? (step.others ?? []) : [];
  const otherFiles = others.flatMap((file) => {
    const own = { kind: "setFileAttributes", node: step.node, reason: step.reason, ...file } as const;
    return changedFileOf({ ...event, step: own }, ...rest) ?? [];
  });
  return knownFields({
    changedFile: changedFileOf(event, ...rest),
    otherFiles: others.length > 0 ? otherFiles : undefined,
  });
}

function changedFileOf(
  event: Extract<ConvergeEvent, { kind: "step-ended" }>,
  { nodes, etcd }: ControlPlaneDeclaration,
  secrets: PlanSecrets,
): ChangedFile | undefined {
  const { step, outcome, observations = [] } = event;
  if (step.kind === "settleFiles" && outcome.kind === "done")
    return rewrittenFile(step, { nodes, etcd, observations, secrets });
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
  const before =
    old?.state === "present" ? { ...identify(isSecret, sha256, text), ...knownFields({ owner, mode }) } : undefined;
  const archived = outcome.replaced?.archived;
  const changed = { node, path, ...knownFields({ before, archived }), ...(isTakenBack && { isTakenBack }) };
  if (step.kind === "archiveFile") return changed;
  const attributes = knownFields({ owner: step.owner ?? before?.owner, mode: step.mode ?? before?.mode });
  if (step.kind === "setFileAttributes") return { ...changed, after: { ...before, ...attributes } };
  const { source } = step;
  const written = identify(
    isSecret,
    checksumOf(source),
    source.kind === "text" ? source.text : undefined,
    outcome.replaced?.writtenAtSeconds,
  );
  return { ...changed, after: { ...written, ...attributes } };
}

/** Describes the file with etcd's membership settings as a finished change leaves it. The member's restart has written them again. */
function rewrittenFile(
  step: Extract<Step, { kind: "settleFiles" }>,
  facts: DigestFacts & Pick<ControlPlaneDeclaration, "etcd">,
): ChangedFile | undefined {
  const { node } = step;
  const seen = observedNode(facts.observations, node);
  const definition = valueIn(seen?.etcd)?.definition;
  const runner = facts.etcd?.runner;
  if (step.as !== "finished" || seen === undefined || runner?.kind !== "systemd") return undefined;
  const path = definition?.inlineMembership?.path ?? definition?.configurationFile ?? runner.environmentFile;
  const file = facts.nodes[node]?.files?.[path];
  const { sha256, text, owner, mode, changedAtSeconds } = observedFile(seen, path) ?? {};
  if (file?.kind !== "configuration" || text === undefined || !step.records.some((record) => record.path === path))
    return undefined;
  // guard: undo-over-edit-during-run
  if (diffFile(path, text, file.content ?? "").kind !== "equal") return undefined;
  const written = identify(mayHoldSecret({ node, path }, facts), sha256, text, changedAtSeconds);
  return { node, path, after: { ...written, ...knownFields({ owner, mode }) }, isRewrite: true };
}

function identify(
  isSecret: boolean,
  sha256: string | undefined,
  text: string | undefined,
  writtenAtSeconds?: number,
): NonNullable<ChangedFile["after"]> {
  return isSecret
    ? knownFields({ bytes: text === undefined ? undefined : Buffer.byteLength(text), writtenAtSeconds })
    : knownFields({ sha256 });
}
