// Finds the causes of the problems in a plan. Works with real and simulated nodes.

import type { Finding } from "../../core/finding";
import type { NodeObservation } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { NodeAccess } from "../node-access";
import { causesOutsidePlan, needsDiagnosis } from "../plan/diagnose";
import { IgnoredParts } from "../plan/ignored-parts";
import { withHashes } from "./freshness";
import { observeAll, observeSkippingHashes } from "./round";

/** Observes the nodes again with diagnostics if the plan shows a problem. Returns the causes that the plan does not repair. */
export async function diagnosePlan(
  controlPlane: ControlPlaneDeclaration,
  nodes: Pick<NodeAccess, "observe" | "checkApi">,
  plan: Plan,
  justSeen: readonly NodeObservation[] = [],
): Promise<readonly Finding[]> {
  if (!needsDiagnosis(plan)) return [];
  // The hashes have just been read. Read them again only if they differed, because the diagnosis must show the same fault.
  const { corrupt = [], isUndecided = false } = plan.etcd?.assessment.hashes ?? {};
  const observe = corrupt.length > 0 || isUndecided ? observeAll : observeSkippingHashes;
  const observations = await observe(controlPlane, nodes, { withClues: true, sections: withHashes }, justSeen);
  const ignored = new IgnoredParts(controlPlane);
  const causes = causesOutsidePlan(controlPlane, observations, plan);
  return causes.map((cause) =>
    ignored.hasComponent(cause.where, cause.about) ? { ...cause, severity: "note" } : cause,
  );
}
