// Connects the file changes with the etcd plan, which starts and restarts the members.

import { planEtcd } from "../../../etcd/plan/plan";
import type { EtcdPlanner } from "../etcd";
import type { FilePlans } from "./rollout";

/** Returns an etcd planner that makes members load their changed files, and does not blame a member for a file that is being repaired. */
export function withFileChanges(files: FilePlans, makePlan: EtcdPlanner = planEtcd): EtcdPlanner {
  const drifts = Object.entries(files).flatMap(([node, own]) =>
    own?.memberDrift === undefined ? [] : [[node, own.memberDrift] as const],
  );
  const quotas = Object.entries(files).flatMap(([node, own]) =>
    own?.memberQuotaBytes === undefined ? [] : [[node, own.memberQuotaBytes] as const],
  );
  if (drifts.length + quotas.length === 0) return makePlan;
  const isRepaired = (node: string) => files[node]?.memberDrift !== undefined && files[node].writes.length > 0;
  return (input) => {
    const definitionDrifts = { ...Object.fromEntries(drifts), ...input.definitionDrifts };
    const plan = makePlan({ ...input, definitionDrifts, comingQuotas: Object.fromEntries(quotas) });
    const blockers = plan.blockers.filter(({ reason, where }) => !isRepaired(where) || !causedByFiles.includes(reason));
    return { ...plan, blockers };
  };
}

const causedByFiles: readonly string[] = [
  "etcd-start-failed",
  "etcd-node-unready",
  "etcd-member-unknown",
  "etcd-tool-failure",
];
