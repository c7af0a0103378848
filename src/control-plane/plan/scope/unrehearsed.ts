// Holds back the steps of a plan whose rehearsal (a trial run in the simulator) failed or could not be run.

import { isEtcdStep } from "../../../etcd/steps";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { Step } from "../../step";
import type { Hold } from "../hold";

/** Holds all steps if the rehearsal failed. If it could not run, holds only the etcd steps, so files and services are still repaired. */
// guard: hold-unrehearsed
export function holdUnrehearsed({ steps }: Plan, blocker: Blocker): Hold {
  const isOfRecovery = (step: Step): boolean => isEtcdStep(step) || step.kind === "deliverPki";
  return { steps: blocker.reason === "rehearsal-failed" ? steps : steps.filter(isOfRecovery), blockers: [blocker] };
}
