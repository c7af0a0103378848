// Reports nodes on which the BOSH director does not allow this client to open a shell. These nodes count as not observed, not as
// unreachable or broken.

import { shellDeniedCode } from "../../../core/finding";
import { isShellDenied, type NodeObservation } from "../../../nodes/observation";
import type { Blocker, Plan } from "../../control-plane-plan";

/** Merges all blockers about nodes that denied a shell into one blocker. If every node denied it, nothing else is reported. */
export function reportDeniedShells(plan: Plan, observations: readonly NodeObservation[]): Plan {
  const denied = observations.filter(isShellDenied).map(({ node }) => node);
  if (denied.length === 0) return plan;
  const names = denied.join(", ");
  const blocker: Blocker = {
    reason: shellDeniedCode,
    where: "etcd",
    message: `could not check etcd on ${names}: the director does not allow this client to open shells (bosh ssh)`,
    nextStep: "to check or repair etcd, use a client with bosh.admin or the admin scope of the deployment's team",
  };
  if (denied.length === observations.length) return { ...plan, drifts: [], notes: [], blockers: [blocker] };
  return { ...plan, blockers: [blocker, ...plan.blockers.filter(({ where }) => !denied.includes(where))] };
}
