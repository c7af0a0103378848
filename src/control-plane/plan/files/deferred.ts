// Adds the file changes that wait for another node to a plan.

import { distinctBlockers, type Plan } from "../../control-plane-plan";
import { isForecast, type Step } from "../../step";
import type { FilePlans } from "./rollout";

const freesSpace: readonly Step["kind"][] = ["etcdSaveSnapshot", "etcdCompact", "etcdDefragment", "etcdDisarmAlarms"];
const restartsMember: readonly Step["kind"][] = ["etcdMoveLeader", "etcdStartMember", "etcdWaitForMember"];

/** Adds what the plan only shows. If nothing is left to run, a change that waits for another node is refused instead. */
export function withDeferredFiles(plan: Plan, files: FilePlans): Plan {
  const plans = Object.values(files).filter((own) => own !== undefined);
  if (plans.length === 0) return plan;
  const isBusy =
    !plan.steps.every(isForecast) || plan.drifts.some((drift) => drift.kind === "file-pending" && drift.isAwaited);
  const blockers = plans.flatMap((own) => [...own.blockers, ...(isBusy ? [] : own.deferred.blockers)]);
  const later = isBusy
    ? [...plans.flatMap(({ forecasts }) => forecasts), ...plans.flatMap(({ deferred }) => deferred.steps)]
    : [];
  // The repair of a full database may wait for the quota in these files.
  const chain: readonly Step[] = plan.etcd?.chain ?? [];
  const isRaising =
    plans.some(({ memberQuotaBytes }) => memberQuotaBytes !== undefined) &&
    chain.every(({ kind }) => freesSpace.includes(kind) || restartsMember.includes(kind)) &&
    chain.some(({ kind }) => kind === "etcdDisarmAlarms");
  const isLast = (step: Step): boolean => isRaising && isForecast(step) && freesSpace.includes(step.kind);
  return {
    ...plan,
    steps: [...plan.steps, ...later].sort((a, b) => Number(isLast(a)) - Number(isLast(b))),
    blockers: [...plan.blockers, ...distinctBlockers(blockers)],
    ...(plans.some(({ needsApiChecks }) => needsApiChecks) && { needsApiChecks: true }),
  };
}
