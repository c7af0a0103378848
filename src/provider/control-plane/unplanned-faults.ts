// Checks what the declaration of a whole control plane does not cover.

import { reusingApiChecks } from "../../control-plane/converge/api-checks";
import { observeAll } from "../../control-plane/converge/round";
import { findUnplannedFaults, type LastPlan } from "../../control-plane/converge/unplanned-faults";
import { allWorded } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { type OpenNodes, withNodes } from "../../runs/open/nodes";
import type { ResourceContext } from "../resource";
import type { ControlPlanePart } from "./declaration";
import { noteUnprotected } from "./unprotected";

/**
 * Returns the faults, the `causes` that are not among them, the plan with the notes, and the outputs that record those. Call it when the
 * run's own connection is idle, so that its logins are reused.
 */
export async function checkBeyondPlan(
  { part, openNodes }: { readonly part: ControlPlanePart; readonly openNodes: OpenNodes },
  last: LastPlan,
  causes: readonly Finding[],
  context: ResourceContext,
) {
  if (part.declares !== undefined) return { faults: [], otherCauses: causes, plan: last.plan, told: {} };
  const isSkipped = context.isInterim === true || context.isCancelled();
  let found: readonly Finding[] = [];
  if (!isSkipped)
    found = await findUnplannedFaults(last, (asked, wish) =>
      withNodes(openNodes, asked, context, ({ nodes }) =>
        observeAll(asked, { ...nodes, ...reusingApiChecks(nodes, last.plan) }, wish, last.observations),
      ),
    );
  const worded = allWorded(found, context.audience);
  const notes = [...last.plan.notes, ...worded.filter(({ severity }) => severity === "note")];
  const faults = worded.filter(({ severity }) => severity === "fault");
  const isHealthy = !isSkipped && faults.length === 0;
  const isNew = ({ kind, where }: Finding) => !faults.some((fault) => fault.kind === kind && fault.where === where);
  const otherCauses = causes.filter(isNew);
  return { faults, otherCauses, ...noteUnprotected({ ...last.plan, notes }, last.controlPlane, context, isHealthy) };
}
