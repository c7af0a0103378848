// Orders the steps so that etcd is paused (kept from starting) on a node before any step that could boot it there. This applies to the
// nodes listed in the BootGuard. Otherwise a kubelet that starts with a wiped etcd data directory would boot an empty cluster.

import { isEtcdStep } from "../../../etcd/steps";
import type { BootGuard, Plan } from "../../control-plane-plan";
import { isForecast, isWait, type Step } from "../../step";
import type { Hold } from "../holds/hold";
import { mayBootMember } from "./condition";

/** Checks whether the step could boot a member that must be paused first. */
export function awaitsPause(step: Step, guard: BootGuard | undefined): boolean {
  return guard?.pauses[step.node] !== undefined && !isEtcdStep(step) && mayBootMember(step, guard.runner);
}

/** Inserts the step that pauses etcd on a node right before the first step that could boot etcd there. Call this after sorting. */
export function insertPauses(steps: readonly Step[], guard: BootGuard): readonly Step[] {
  const paused = new Set<string>();
  return steps.flatMap((step) => {
    const pause = guard.pauses[step.node];
    if (pause === undefined || paused.has(step.node) || !awaitsPause(step, guard)) return [step];
    paused.add(step.node);
    return [pause, step];
  });
}

/**
 * Holds back a step that could boot etcd, if the plan no longer contains the step that pauses etcd first. The later wait steps on that
 * node are held back too, except for etcd waits.
 */
// guard: hold-unpaused-starts
export function holdUnpausedStarts(plan: Plan): Hold {
  const guard = plan.etcd?.boot;
  const paused = new Set<string>();
  // A forecast is planned again before it runs, so any earlier step that keeps the member down is enough to show it.
  const stopped = new Set<string>();
  const held: Step[] = [];
  for (const step of plan.steps) {
    if (step === guard?.pauses[step.node]) paused.add(step.node);
    if (step.kind === "etcdStopMember" || step.kind === guard?.pauses[step.node]?.kind) stopped.add(step.node);
    const isUnpaused = !(isForecast(step) ? stopped : paused).has(step.node) && awaitsPause(step, guard);
    const waitsForHeld = isWait(step) && !isEtcdStep(step) && held.some(({ node }) => node === step.node);
    if (isUnpaused || waitsForHeld) held.push(step);
  }
  return { steps: held };
}
