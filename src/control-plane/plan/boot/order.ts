// Orders the steps so that etcd is paused (kept from starting) on a node before any step that could boot it there. This applies to the
// nodes listed in the BootGuard. Otherwise a kubelet that starts with a wiped etcd data directory would boot an empty cluster.

import { isEtcdStep } from "../../../etcd/steps";
import type { BootGuard, Plan } from "../../control-plane-plan";
import { isForecast, isWait, type Step } from "../../step";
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
 * Returns the steps that could boot etcd although no step pauses it first, and the later waits on their nodes, except for etcd's own.
 */
// guard: hold-unpaused-starts
export function findUnpausedStarts(plan: Plan): readonly Step[] {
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
  return held;
}
