// Finds the causes of the problems in a plan. Works with real and simulated nodes.

import { withCurrentLogs } from "../../causes/obstacles";
import type { Finding } from "../../core/finding";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { causesOutsidePlan, needsDiagnosis, needsDiagnosisOf } from "../doctor/diagnose";
import type { NodeAccess } from "../node-access";
import { IgnoredParts } from "../plan/scope/ignored-parts";
import { withHashes } from "./freshness";
import { type ConvergeResult, observeAll, observeSkippingHashes } from "./round";

/** Observes the nodes again with diagnostics if the plan shows a problem. Otherwise returns no observations. */
export async function observeCauses(
  controlPlane: ControlPlaneDeclaration,
  nodes: Pick<NodeAccess, "observe" | "checkApi">,
  plan: Plan,
  justSeen: readonly NodeObservation[] = [],
): Promise<readonly NodeObservation[]> {
  if (!needsDiagnosis(plan)) return [];
  // The hashes have just been read. Read them again only if they differed, because the diagnosis must show the same fault.
  const { corrupt = [], isUndecided = false } = plan.etcd?.assessment.hashes ?? {};
  const observe = corrupt.length > 0 || isUndecided ? observeAll : observeSkippingHashes;
  const observeIfNeeded: NodeAccess["observe"] = async (node, wish) =>
    (needsDiagnosisOf(plan, node) ? undefined : observedNode(justSeen, node)) ?? nodes.observe(node, wish);
  return observe(
    controlPlane,
    { ...nodes, observe: observeIfNeeded },
    { withClues: true, sections: withHashes },
    justSeen,
  );
}

/** Returns the causes that the plan does not repair. Of a service's log, only its last start counts. */
export function diagnosePlan(
  controlPlane: ControlPlaneDeclaration,
  diagnosed: readonly NodeObservation[],
  plan: Plan,
): readonly Finding[] {
  const observations = diagnosed.map((node) => (node.kind === "observed" ? withCurrentLogs(node) : node));
  const ignored = new IgnoredParts(controlPlane);
  const causes = causesOutsidePlan(controlPlane, observations, plan);
  return causes.map((cause) =>
    ignored.hasComponent(cause.where, cause.about) ? { ...cause, severity: "note" } : cause,
  );
}

/** Returns the causes of what a run has left broken. */
export async function diagnoseFailure(
  controlPlane: ControlPlaneDeclaration,
  nodes: Pick<NodeAccess, "observe" | "checkApi">,
  { plan, observations, isCancelled }: ConvergeResult,
): Promise<readonly Finding[]> {
  if (isCancelled) return [];
  const diagnosed = await observeCauses(controlPlane, nodes, plan, observations);
  return diagnosePlan(controlPlane, diagnosed, plan).filter(({ severity }) => severity === "fault");
}
