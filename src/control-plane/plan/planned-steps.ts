// The steps of a plan in the form in which a preview shows them.

import { createHmac } from "node:crypto";
import type { PlannedStep } from "../../core/planned-step";
import { etcdStepKind, isEtcdStep } from "../../etcd/steps";
import type { Drift, Plan } from "../control-plane-plan";
import { isWait, type Step, stepKind, subjectOf } from "../step";

/**
 * The steps of a plan as they are told before they are taken. `digestKey`: secret to the run, as a password may be among what is digested;
 * without one there are no digests.
 */
export function plannedSteps(
  { steps, drifts }: Pick<Plan, "steps" | "drifts">,
  digestKey?: string,
): readonly PlannedStep[] {
  return steps.map((step) => {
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

/** Of the manifest that a step writes, and of what differs in it. What containers say beside it is another at every look. */
function digestOf(step: Step, drifts: readonly Drift[], key: string): string {
  const manifest = "manifest" in step ? step.manifest : undefined;
  const changes = drifts.flatMap((drift) =>
    drift.kind === "manifest-differs" && "pod" in step && drift.node === step.node && drift.pod === step.pod
      ? drift.changes
      : [],
  );
  if (manifest === undefined && changes.length === 0) return "";
  return createHmac("sha256", key)
    .update(JSON.stringify([manifest, changes]))
    .digest("hex")
    .slice(0, 12);
}
