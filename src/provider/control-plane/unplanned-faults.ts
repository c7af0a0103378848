// Checks what the declaration of a whole control plane does not cover.

import { observeAll } from "../../control-plane/converge/round";
import { findUnplannedFaults, type LastPlan } from "../../control-plane/converge/unplanned-faults";
import { allWorded } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { type OpenNodes, withNodes } from "../../runs/open/nodes";
import type { ResourceContext } from "../resource";
import type { ControlPlanePart } from "./declaration";
import { noteUnprotected } from "./unprotected";

/**
 * Returns the faults, the plan with the notes, and the outputs that record them. Call it when the run's own connection is idle, so that
 * its logins are reused.
 */
export async function checkBeyondPlan(
  { part, openNodes }: { readonly part: ControlPlanePart; readonly openNodes: OpenNodes },
  last: LastPlan,
  context: ResourceContext,
) {
  if (part.declares !== undefined) return { faults: [], plan: last.plan, told: {} };
  // A restore has checks of its own, and its declaration may be derived from a backup.
  const isSkipped = context.isInterim === true || (context.restore ?? context.restoreFiles) !== undefined;
  let found: readonly Finding[] = [];
  if (!isSkipped && !context.isCancelled())
    found = await findUnplannedFaults(last, (asked, wish) =>
      // The API checks have just passed.
      withNodes(openNodes, asked, context, ({ nodes: { checkApi: _checkApi, ...nodes } }) =>
        observeAll(asked, nodes, wish, last.observations),
      ),
    );
  const worded = allWorded(found, context.audience);
  const notes = [...last.plan.notes, ...worded.filter(({ severity }) => severity === "note")];
  const faults = worded.filter(({ severity }) => severity === "fault");
  const isHealthy = !isSkipped && faults.length === 0;
  return { faults, ...noteUnprotected({ ...last.plan, notes }, last.controlPlane, context, isHealthy) };
}
