// Checks what the declaration of a whole control plane does not cover.

import { systemClock } from "../../adapters/system-clock";
import { ApiWait, reusingApiChecks } from "../../control-plane/converge/api-checks";
import type { ObserveNodes } from "../../control-plane/converge/discover";
import { ProbeRetries } from "../../control-plane/converge/probe-retries";
import { observeAll } from "../../control-plane/converge/round";
import {
  findUnplannedFaults,
  type LastPlan,
  type UnplannedFaults,
} from "../../control-plane/converge/unplanned-faults";
import { probeTimeoutOf } from "../../control-plane/declaration";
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
  const found = isSkipped ? { findings: [], blockers: [] } : await examine(openNodes, last, context);
  const worded = allWorded(found.findings, context.audience);
  const notes = [...last.plan.notes, ...worded.filter(({ severity }) => severity === "note")];
  const blockers = [...last.plan.blockers, ...allWorded(found.blockers, context.audience)];
  const faults = worded.filter(({ severity }) => severity === "fault");
  const isHealthy = !isSkipped && faults.length === 0;
  const isNew = ({ kind, where }: Finding) => !faults.some((fault) => fault.kind === kind && fault.where === where);
  const otherCauses = causes.filter(isNew);
  return {
    faults,
    otherCauses,
    ...noteUnprotected({ ...last.plan, notes, blockers }, last.controlPlane, context, isHealthy),
  };
}

const pollMs = 3000;

/** Retries a node that times out, and waits for one that is not verified yet, as the repair loop does. */
async function examine(openNodes: OpenNodes, last: LastPlan, context: ResourceContext): Promise<UnplannedFaults> {
  const retries = new ProbeRetries(probeTimeoutOf(last.controlPlane), systemClock());
  // Simulated nodes bring their own clock.
  let clock = systemClock();
  const wait = new ApiWait({ nowMs: () => clock.nowMs(), sleep: (ms) => clock.sleep(ms) });
  const observe: ObserveNodes = (asked, wish) =>
    withNodes(openNodes, asked, context, ({ nodes, ...opened }) => {
      clock = opened.clock;
      const patient: Parameters<typeof observeAll>[1] = {
        observe: (node, options) => nodes.observe(node, { ...options, timeoutSeconds: retries.timeoutFor(node) }),
        ...reusingApiChecks(nodes, last.plan, (node) => retries.timeoutFor(node)),
      };
      return observeAll(asked, patient, wish, last.observations);
    });
  for (;;) {
    const found = await findUnplannedFaults(last, observe);
    if (context.isCancelled()) return found;
    const retry = retries.escalate(found);
    const next = retry ?? wait.next({ drifts: [], blockers: found.blockers }, false);
    if (next === undefined) return found;
    await context.status(next.message);
    if (retry === undefined) await clock.sleep(pollMs);
  }
}
