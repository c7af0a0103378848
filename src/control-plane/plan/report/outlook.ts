// Shows in a preview what follows the repairs.

import { changeReasons } from "../../../nodes/change-reasons";
import type { Blocker, Plan } from "../../control-plane-plan";
import { stepKey } from "../../step";

/**
 * Adds the steps of `next`, which also applies the edits and reverts, and its refusals that no repair lifts. A member that only waits for
 * its declared Pod is not refused.
 */
export function withOutlook(repairs: Plan, next: Plan, known: Plan["steps"]): Plan {
  const keys = new Set(known.map(stepKey));
  const [messages, causes] = [
    new Set(repairs.blockers.map(({ message }) => message)),
    new Set(repairs.notes.map(({ cause }) => cause)),
  ];
  const refusals = next.blockers.filter(
    ({ reason, message }) =>
      Object.hasOwn(changeReasons, reason) && reason !== "upgrade-not-ready" && !messages.has(message),
  );
  const isLifted = ({ reason, where }: Blocker): boolean =>
    reason === "etcd-node-unready" && !next.blockers.some((own) => own.where === where);
  return {
    ...repairs,
    laterSteps: next.steps.filter((step) => !keys.has(stepKey(step))),
    blockers: [...repairs.blockers.filter((own) => !isLifted(own)), ...refusals],
    notes: [...repairs.notes, ...next.notes.filter(({ cause }) => !causes.has(cause))],
  };
}
