// Refuses etcd's steps while its authentication denies Quorate's requests. Snapshots and membership changes need the root role, so a
// repair could stop a member and then be unable to replace it.

import { type EtcdMemberState, type EtcdNodeView, observedViews } from "../assessment";
import type { EtcdBlocker } from "../etcd-plan";
import { adviseOnDenial, denialOf } from "../login";
import { etcdOf, type Planning } from "../planning";
import { blocker, type PlanPart, refuse } from "./plan-part";

/** With a quorum, such a member is replaced, so the users in its data do not matter. */
const replacedStates: readonly EtcdMemberState[] = ["forked", "stale", "corrupt", "behind", "quarantined"];

/** These blockers hold whatever the denied queries would have shown. */
const independentReasons: readonly string[] = ["etcd-quorum-lost", "etcd-node-unreachable", "etcd-certificates"];

/** Returns the nodes that deny queries and may have a quorum. A voter that reports no leader is known to have none. */
export function nodesHidingQuorum(views: readonly EtcdNodeView[]): readonly string[] {
  return observedViews(views)
    .filter(({ etcd }) => denialOf(etcd) !== undefined)
    .filter(({ etcd: { status } }) => status.kind === "failed" || status.value.leaderId !== undefined)
    .map(({ node }) => node);
}

/** Returns a blocker for each member that denies queries. */
export function accessBlockers(planning: Planning): readonly EtcdBlocker[] {
  const { members, quorum } = planning.assessment;
  return members.flatMap(({ node, state }) => {
    const etcd = etcdOf(planning, node);
    const denial = etcd && denialOf(etcd);
    if (denial === undefined || (quorum !== undefined && replacedStates.includes(state))) return [];
    const message = `etcd on ${node} has authentication enabled, and denies Quorate's requests (${denial})`;
    return [blocker("etcd-access-denied", node, message, adviseOnDenial(denial))];
  });
}

/** Returns the sub-plan unchanged, or a refusal if a member denies queries. */
export function requireAccess(planning: Planning, part: PlanPart): PlanPart {
  const denied = accessBlockers(planning);
  // guard: etcd-steps-without-access
  if (denied.length > 0)
    return refuse(...denied, ...part.blockers.filter(({ reason }) => independentReasons.includes(reason)));
  return part;
}
