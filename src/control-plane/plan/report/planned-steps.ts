// Converts a plan's steps to the form that a preview shows.

import { createHmac } from "node:crypto";
import type { PlannedStep } from "../../../core/planned-step";
import { etcdStepKind, isEtcdStep } from "../../../etcd/steps";
import type { Drift, Plan } from "../../control-plane-plan";
import { isWait, type Step, stepKind, subjectOf } from "../../step";

/**
 * Returns the steps of a plan for a preview, each with a digest of the manifest that it writes. A manifest may include a password, so
 * the digest is keyed with `digestKey`, a per-run secret. Without a key, the digests are empty.
 */
export function plannedSteps(
  { steps, laterSteps = [], drifts }: Pick<Plan, "steps" | "laterSteps" | "drifts">,
  digestKey?: string,
): readonly PlannedStep[] {
  return [...steps, ...laterSteps].map((step) => {
    const { kind, node: where, reason } = step;
    const subject = subjectOf(step);
    return {
      kind,
      where,
      subject,
      digest: digestKey === undefined ? "" : digestOf(step, drifts, digestKey),
      changesNode: !isWait(step) && !(isEtcdStep(step) && etcdStepKind(step).sparesItsNode === true),
      title: stepKind(step).describe(step),
      reason,
    };
  });
}

/** Hashes the manifest or file that a step writes and its changes. Leaves out container output, which differs in every observation. */
function digestOf(step: Step, drifts: readonly Drift[], key: string): string {
  if (step.kind === "writeFile" && step.source.kind === "text") return hash([step.source, step.expected], key);
  const manifest = "manifest" in step ? step.manifest : undefined;
  const changes = drifts.flatMap((drift) =>
    drift.kind === "manifest-differs" && "pod" in step && drift.node === step.node && drift.pod === step.pod
      ? drift.changes
      : [],
  );
  return manifest === undefined && changes.length === 0 ? "" : hash([manifest, changes], key);
}

function hash(value: unknown, key: string): string {
  return createHmac("sha256", key).update(JSON.stringify(value)).digest("hex").slice(0, 12);
}
