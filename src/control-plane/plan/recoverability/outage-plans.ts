// Asks the planner whether it could replace each member of a healthy cluster, and restore that cluster. This file has no rules of its
// own: an obstacle is a blocker in the plan for an outage.

import { majorityOf } from "../../../core/majority";
import { type EtcdAssessment, type EtcdQuorum, observedViews } from "../../../etcd/assessment";
import type { EtcdBlocker } from "../../../etcd/etcd-plan";
import { beforeOutage, restoreFrom, withAllDataLost, withMemberLost, withQuorumLost } from "../../../etcd/plan/outages";
import { planEtcd, planRestores } from "../../../etcd/plan/plan";
import type { PlanPart } from "../../../etcd/plan/plan-part";
import type { EtcdPlanInput } from "../../../etcd/planning";
import { isRetired } from "../../../etcd/retired";
import { hasLearners } from "../../../etcd/version";

export interface RecoveryObstacle {
  readonly blocker: EtcdBlocker;
  /** The nodes whose member could not be replaced. */
  readonly replacements: readonly string[];
  readonly blocksRestore: boolean;
}

export interface Recoverability {
  readonly obstacles: readonly RecoveryObstacle[];
  /** Why there may be more obstacles. The cluster is recoverable only if both lists are empty. */
  readonly unchecked: readonly string[];
}

interface OutagePlan extends PlanPart {
  /** The node whose member is replaced. Absent for a restore. */
  readonly replaced?: string;
}

/** `assessment` is the planner's assessment of `input`. */
export function checkRecoverability(input: EtcdPlanInput, assessment: EtcdAssessment): Recoverability {
  const { quorum, clusterState, members } = assessment;
  if (quorum === undefined || clusterState.kind !== "healthy")
    return { obstacles: [], unchecked: [`etcd is not known to be healthy: ${clusterState.summary}`] };
  if (members.some(({ node }) => isRetired(input.etcd, node)))
    return { obstacles: [], unchecked: ["a retired member has not been removed yet"] };
  const healthy = beforeOutage(input, quorum);
  const plans = [...planJoins(healthy, quorum), ...planEachRestore(healthy, quorum)];
  const unfinished = plans
    .filter(({ steps, blockers }) => blockers.length === 0 && !steps.some(({ kind }) => kind === "etcdStartMember"))
    .map(({ replaced }) => `the plan for ${replaced ?? "a restore"} depends on facts that only an outage shows`);
  const unmeasured = observedViews(input.views)
    .filter(({ etcd }) => etcd.data.freeBytes === undefined)
    .map(({ node }) => `the free disk space on ${node} is unknown`);
  return { obstacles: mergeBlockers(plans), unchecked: [...new Set(unfinished), ...unmeasured] };
}

/** Plans each member's replacement. A cluster of one or two loses its quorum with any member, so a member joins only after a restore. */
function planJoins(healthy: EtcdPlanInput, quorum: EtcdQuorum): readonly OutagePlan[] {
  const { nodes, version } = quorum;
  if (nodes.length > majorityOf(nodes.length))
    return nodes.map((node) => ({ ...planEtcd(withMemberLost(healthy, quorum, node, false)), replaced: node }));
  if (nodes.length === 1 || !hasLearners(version)) return [];
  return nodes.map((node) => planEtcd(withMemberLost(healthy, quorum, node, true)));
}

/** Plans a restore from a snapshot, and one from each member's data. Only a member that responds reports the size of the database. */
function planEachRestore(healthy: EtcdPlanInput, { nodes, revision }: EtcdQuorum): readonly OutagePlan[] {
  const snapshot = restoreFrom({ kind: "snapshot", file: "snapshot.db", sha256: "0".repeat(64), revision });
  const survivors = nodes.map((node) => restoreFrom({ kind: "survivor", node }));
  return [...planRestores(withAllDataLost(healthy), [snapshot]), ...planRestores(withQuorumLost(healthy), survivors)];
}

/** Merges the blockers that have the same fix on the same node. The last one is kept, because a restore needs the most disk space. */
function mergeBlockers(plans: readonly OutagePlan[]): readonly RecoveryObstacle[] {
  const obstacles = new Map<string, RecoveryObstacle>();
  for (const { blockers, replaced } of plans) {
    for (const blocker of blockers.flatMap((found) => splitByVoter(found, plans))) {
      const key = `${blocker.where} ${blocker.nextStep}`;
      const { replacements = [], blocksRestore = false } = obstacles.get(key) ?? {};
      obstacles.set(key, {
        blocker,
        replacements: replaced === undefined ? replacements : [...new Set([...replacements, replaced])],
        blocksRestore: blocksRestore || replaced === undefined,
      });
    }
  }
  return [...obstacles.values()];
}

/** A replacement has one blocker for all the voters that cannot store its snapshot. A restore names the fix for each of them. */
function splitByVoter(blocker: EtcdBlocker, plans: readonly OutagePlan[]): readonly EtcdBlocker[] {
  if (blocker.reason !== "etcd-no-snapshot") return [blocker];
  const voters = (blocker.nextActions ?? []).filter((action) => action.kind === "fix-node").map(({ node }) => node);
  const own = plans
    .flatMap(({ blockers }) => blockers)
    .filter(({ reason, where }) => reason === "etcd-disk-full" && voters.includes(where));
  return own.length === 0 ? [blocker] : own;
}
