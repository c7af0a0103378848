// Why something is not as declared, where the cause lies outside of what is declared: a certificate, a full disk, a port that is taken.

import { findCauses } from "../causes";
import type { Plan } from "../control-plane/control-plane-plan";
import { observeAll } from "../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import type { NodeAccess } from "../control-plane/node-access";
import { findFaults } from "../control-plane/plan/findings";
import { type Finding, shellDeniedCode } from "../core/finding";
import { isTimeoutCode } from "../core/probe-timeout";
import { type NodeObservation, observedNode } from "../nodes/observation";

/** Looks again, for causes, where a plan has found trouble. What a manifest explains that the plan writes is not told twice. */
export async function lookForCauses(
  controlPlane: ControlPlaneDeclaration,
  nodes: Pick<NodeAccess, "observe">,
  { drifts, problems, blockers }: Plan,
  justSeen: readonly NodeObservation[] = [],
): Promise<readonly Finding[]> {
  // The others do not show why a node cannot be reached, and a slow node would only time out again.
  const isSilent = blockers.every(
    ({ reason }) => reason === "node-unreachable" || reason === shellDeniedCode || isTimeoutCode(reason),
  );
  if (drifts.length + problems.length === 0 && isSilent) return [];
  const observations = await observeAll(controlPlane, nodes, { withClues: true }, justSeen);
  const hasClues = observations.some(({ node }) => observedNode(observations, node)?.clues !== undefined);
  if (!hasClues) return [];
  const written = new Set(
    drifts.flatMap((drift) =>
      drift.kind.startsWith("manifest-") && "pod" in drift ? [`${drift.node} ${drift.pod}`] : [],
    ),
  );
  const symptoms = findFaults(controlPlane, observations).filter(
    ({ where, about, code }) => !written.has(`${where} ${about}`) && !isTimeoutCode(code),
  );
  const found = findCauses(observations, symptoms, controlPlane.manifestDirectory);
  // The plan tells of those itself, and signs them anew.
  const isOfPlan = (where: string, cause: string) =>
    drifts.some((drift) => drift.kind === "certificate" && drift.node === where && cause.startsWith(drift.path));
  return found.filter(
    ({ code, severity, about, where, cause }) =>
      code !== undefined && severity === "fault" && !written.has(`${where} ${about}`) && !isOfPlan(where, cause),
  );
}
