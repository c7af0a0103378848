// What is left of a plan whose rehearsal failed or could not be run.

import { isEtcdStep } from "../../etcd/steps";
import type { Blocker, Plan } from "../control-plane-plan";
import { dropUnpausedStarts } from "./boot-order";

/** A failed rehearsal leaves no step. A plan that cannot be rehearsed loses its etcd steps; files and services are still repaired. */
export function holdUnrehearsed(plan: Plan, blocker: Blocker): Plan {
  const { etcd } = plan;
  const isFailed = blocker.reason === "rehearsal-failed";
  return dropUnpausedStarts({
    ...plan,
    steps: isFailed ? [] : plan.steps.filter((step) => !isEtcdStep(step)),
    blockers: [...plan.blockers, blocker],
    ...(etcd === undefined ? {} : { etcd: { ...etcd, chain: [] } }),
  });
}
