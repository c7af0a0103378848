// Finds the refusals that a restore would meet once it has stopped the members. A running member without a leader shows that the quorum
// is lost, whatever is known of its peers. That evidence ends when it stops.

import type { EtcdBlocker } from "../../etcd-plan";
import { canRun, etcdOf, type Planning, planningOf } from "../../planning";
import { assessEtcd } from "../assess";
import { memberBlockers } from "../members/blockers";
import { withMembersStopped } from "../outages";
import { isRestoredData, type RestoreGoal } from "./goal";

/** Returns a blocker for each member that would keep the restore from going on. */
// guard: restore-that-cannot-finish
export function blockersOnceStopped(planning: Planning, goal: RestoreGoal): readonly EtcdBlocker[] {
  const stopped = planning.settings
    .map(({ node }) => node)
    .filter((node) => {
      const etcd = etcdOf(planning, node);
      return etcd !== undefined && canRun(etcd) && !isRestoredData(etcd, goal);
    });
  if (stopped.length === 0) return [];
  const later = onceStopped(planning, stopped);
  const isOpen = ["unknown", "tool-failure", "certificates"].includes(later.assessment.clusterState.kind);
  return isOpen ? memberBlockers(later) : [];
}

/** Assesses the cluster as it will be once these members are stopped. */
export function onceStopped(planning: Planning, nodes: readonly string[]): Planning {
  const input = withMembersStopped(planning.input, nodes);
  return planningOf(input, assessEtcd(input.etcd, input.views, input.history, input.definitionDrifts));
}
