// Connects the file changes with the etcd plan, which starts and restarts the members.

import { advice, quorate } from "../../../core/advice";
import type { EtcdBlocker } from "../../../etcd/etcd-plan";
import { planEtcd } from "../../../etcd/plan/plan";
import { blocker } from "../../../etcd/plan/plan-part";
import type { EtcdPlanner } from "../propose/etcd";
import type { FilePlans } from "./rollout";
import type { MountPlans } from "./stale-mounts";

/** Returns an etcd planner that makes members load or mount their changed files, and blames none for a file that is being repaired. */
export function withFileChanges(files: FilePlans, mounts: MountPlans, makePlan: EtcdPlanner = planEtcd): EtcdPlanner {
  const drifts = [...Object.entries(mounts), ...Object.entries(files)].flatMap(([node, own]) =>
    own?.memberDrift === undefined ? [] : [[node, own.memberDrift] as const],
  );
  const held = Object.entries(files).flatMap(([node, own]) =>
    own?.lostMemberProgram === undefined ? [] : [[node, lostProgramBlocker(node, own.lostMemberProgram)] as const],
  );
  const quotas = Object.entries(files).flatMap(([node, own]) =>
    own?.memberQuotaBytes === undefined ? [] : [[node, own.memberQuotaBytes] as const],
  );
  if (drifts.length + quotas.length + held.length === 0) return makePlan;
  const isRepaired = (node: string) => files[node]?.memberDrift !== undefined && files[node].writes.length > 0;
  return (input) => {
    const definitionDrifts = { ...Object.fromEntries(drifts), ...input.definitionDrifts };
    const heldStarts = { ...Object.fromEntries(held), ...input.heldStarts };
    const plan = makePlan({ ...input, definitionDrifts, heldStarts, comingQuotas: Object.fromEntries(quotas) });
    const blockers = plan.blockers.filter(({ reason, where }) => !isRepaired(where) || !causedByFiles.includes(reason));
    return { ...plan, blockers };
  };
}

function lostProgramBlocker(node: string, path: string): EtcdBlocker {
  const what = `cannot restart or replace the member on ${node}: ${path} is missing, has changed, cannot be executed or could not be checked`;
  return blocker(
    "etcd-node-unready",
    node,
    what,
    advice`follow the next step that ${quorate("preview")} gives for ${path}`,
  );
}

const causedByFiles: readonly string[] = [
  "etcd-start-failed",
  "etcd-node-unready",
  "etcd-member-unknown",
  "etcd-tool-failure",
];
